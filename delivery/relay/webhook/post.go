package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// answerBytes is the largest size that is read of an answer's body.
const answerBytes = 16 << 10

// post sends a message once.
func (t *target) post(ctx context.Context, m *relay.Message) error {
	header, err := t.header(m, time.Now())
	if err != nil {
		return err
	}
	status, answer, body, err := t.request(ctx, http.MethodPost, header, m.Body)
	if err != nil {
		return err
	}
	return t.refusal(status, answer, body)
}

// header returns the headers of a request that is sent at the given time.
func (t *target) header(m *relay.Message, now time.Time) (http.Header, error) {
	header := http.Header{}
	for _, h := range m.Headers {
		if hasControl(h.Value) {
			return nil, sink.Permanentf("webhook: header %s has a control character", h.Name)
		}
		header.Set(h.Name, h.Value)
	}
	id := messageID(m.ID)
	seconds := strconv.FormatInt(now.Unix(), 10)
	header.Set("Content-Type", m.ContentType)
	header.Set("Webhook-Id", id)
	header.Set("Webhook-Timestamp", seconds)
	if len(t.keys) > 0 {
		header.Set("Webhook-Signature", signatures(t.keys, id, seconds, m.Body))
	}
	return header, nil
}

// messageID returns the id as the header has it. A dot separates the parts that are signed, so the id must have none.
func messageID(id string) string { return strings.ReplaceAll(url.PathEscape(id), ".", "%2E") }

// signatures returns the signature by each key, separated by spaces.
func signatures(keys [][]byte, id, seconds string, body []byte) string {
	var all []string
	for _, key := range keys {
		hash := hmac.New(sha256.New, key)
		hash.Write([]byte(id + "." + seconds + "."))
		hash.Write(body)
		all = append(all, "v1,"+base64.StdEncoding.EncodeToString(hash.Sum(nil)))
	}
	return strings.Join(all, " ")
}

// hasControl reports whether a value has a character that a header must not have.
func hasControl(value string) bool {
	return strings.ContainsFunc(value, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f })
}

// request sends a request and reads the answer. An error means that the receiver has not answered.
func (t *target) request(ctx context.Context, method string, header http.Header, body []byte) (status int, answer http.Header, text []byte, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, t.timeout, t.noAnswer)
	defer cancel()
	var connecting atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { connecting.Store(true) }, GotConn: func(httptrace.GotConnInfo) { connecting.Store(false) },
	})
	r, err := http.NewRequestWithContext(ctx, method, t.url.String(), bytes.NewReader(body))
	if err != nil {
		return 0, nil, nil, sink.Fatalf("", "%s: the URL cannot be used for a request", t.name)
	}
	if header != nil {
		r.Header = header
	}
	r.Header.Set("User-Agent", "lanternist")
	for name, value := range t.secretHeaders {
		r.Header.Set(name, value)
	}
	response, err := t.client.HTTP.Do(r)
	if err == nil {
		defer response.Body.Close()
		text, _ = io.ReadAll(io.LimitReader(response.Body, answerBytes)) // the status is what counts
		return response.StatusCode, response.Header, text, nil
	}
	err = outgoing.WithoutURL(err)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	switch err = fmt.Errorf("%s: %w", t.name, err); {
	case connecting.Load():
		err = marked{err, relay.ErrBusy}
	case ctx.Err() == nil: // the connection broke, as it does when a server behind a balancer ends
		err = marked{err, relay.ErrUnavailable}
	}
	return 0, nil, nil, err
}
