package tracing

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	exportInterval   = time.Second      // how long spans wait for a request to fill
	requestSpans     = 512              // most spans in one request
	requestTimeout   = 10 * time.Second // of one attempt, by default
	requestAttempts  = 5
	retryDelay       = 2 * time.Second  // longest first wait between attempts; it doubles
	retryDelayMax    = 30 * time.Second // most that the collector can ask for
	responseBytesMax = 64 << 10
	stopTimeout      = 2 * time.Second // for sending the last spans
)

// newClient returns a client that follows no redirect, because the headers are credentials for one host.
func newClient(cfg Config) *http.Client {
	timeout := cmp.Or(cfg.Timeout, requestTimeout)
	options := outgoing.Options{Timeout: timeout, ConnectTimeout: timeout, IdleTimeout: time.Minute, NoHTTP2: cfg.TLS != nil}
	return options.ClientOver(options.TransportTrusting(cmp.Or(cfg.TLS, new(outgoing.Trust))))
}

// Run sends spans until ctx ends. Then it sends the queued ones, for at most two seconds. It logs its errors.
func (t *Tracer) Run(ctx context.Context) {
	defer t.client.CloseIdleConnections()
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopTimeout, cancel) })()
	tick := time.NewTicker(exportInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-t.filled:
		case <-ctx.Done():
			t.flush(sending)
			return
		}
		t.flush(sending)
	}
}

// flush sends the spans that are queued at the call.
func (t *Tracer) flush(ctx context.Context) {
	for left := len(t.queue); left > 0; left -= requestSpans {
		spans := make([]span, min(left, requestSpans))
		for i := range spans {
			spans[i] = <-t.queue
		}
		accepted, err := t.export(ctx, spans)
		t.exported.Add(float64(accepted))
		t.dropped.Add(float64(len(spans) - accepted))
		switch {
		case err != nil && !t.failing:
			t.log.Warn("spans dropped; check the collector and telemetry.traces", "error", err)
		case err == nil && t.failing:
			t.log.Info("export of spans resumed")
		}
		t.failing = err != nil
	}
}

// export sends one request, retries it after transient errors, and returns how many spans were accepted.
func (t *Tracer) export(ctx context.Context, spans []span) (accepted int, err error) {
	request, err := encodeRequest(t.cfg, spans)
	if err == nil && t.cfg.Gzip {
		request, err = compress(request)
	}
	if err != nil {
		return 0, fmt.Errorf("encode spans: %w", err)
	}
	response, err := t.post(ctx, request)
	for waits := backoff.New(backoff.Config{Min: retryDelay, Max: retryDelayMax}); waits.Attempts() < requestAttempts-1; {
		transient, ok := errors.AsType[*transientError](err)
		if !ok {
			break
		}
		select {
		case <-time.After(transient.retryAfter + waits.Next()):
		case <-ctx.Done():
			return 0, err
		}
		response, err = t.post(ctx, request)
	}
	if err != nil {
		return 0, err
	}
	if rejected := min(rejectedSpans(response), len(spans)); rejected > 0 {
		return len(spans) - rejected, fmt.Errorf("collector rejected spans: %s", t.reason(response))
	}
	return len(spans), nil
}

func compress(body []byte) ([]byte, error) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(body)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// transientError is the error of a request that OTLP allows to be repeated.
type transientError struct {
	error
	retryAfter time.Duration // that the collector has asked for; may be 0
}

func (e *transientError) Unwrap() error { return e.error }

// send sends one request, with the secrets of a login.
func (t *Tracer) send(ctx context.Context, login *outgoing.Login, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, login.URL(t.cfg.URL, t.cfg.RenewableURL), bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("create request: %w", outgoing.WithoutURL(err))
	}
	login.SetHeaders(req.Header, t.cfg.Headers, t.cfg.RenewableHeaders)
	req.Header.Set("Content-Type", "application/json")
	if t.cfg.Gzip {
		req.Header.Set("Content-Encoding", "gzip")
	}
	res, err := t.client.Do(req)
	if err != nil {
		return nil, &transientError{error: fmt.Errorf("post spans: %w", outgoing.WithoutURL(err))}
	}
	return res, nil
}

// post makes one attempt, and returns the body of the answer.
func (t *Tracer) post(ctx context.Context, body []byte) ([]byte, error) {
	var login outgoing.Login
	res, err := login.Send(func() (*http.Response, error) { return t.send(ctx, &login, body) })
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	response, err := io.ReadAll(io.LimitReader(res.Body, responseBytesMax))
	if err != nil {
		err = fmt.Errorf("read the collector's answer: %w", err)
	}
	if res.StatusCode/100 == 2 {
		return response, err
	}
	err = errors.Join(fmt.Errorf("collector answered %s: %s", res.Status, t.reason(response)), err)
	switch res.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return nil, &transientError{err, backoff.RetryAfter(res.Header, time.Now(), retryDelayMax)}
	}
	return nil, login.Explain(err)
}

// reason returns the beginning of an answer for the log. It hides the request's credentials, which a refusal may repeat.
func (t *Tracer) reason(response []byte) string {
	secrets := slices.Collect(maps.Values(t.cfg.Headers))
	for _, value := range t.cfg.RenewableHeaders {
		secrets = append(secrets, value.Text())
	}
	for _, address := range []string{t.cfg.URL, t.cfg.RenewableURL.Text()} {
		u, err := url.Parse(address)
		if err != nil {
			continue // no request has it
		}
		password, _ := u.User.Password()
		secrets = append(secrets, password)
		for _, values := range u.Query() {
			secrets = append(secrets, values...)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	text := string(response)
	for _, secret := range secrets {
		if words := strings.Fields(secret); len(words) > 0 { // the last word, because of "Bearer KEY"
			text = strings.ReplaceAll(text, words[len(words)-1], "****")
		}
	}
	return fmt.Sprintf("%.300s", cmp.Or(strings.Join(strings.Fields(text), " "), "no reason"))
}
