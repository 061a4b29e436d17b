package vectors

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/views/embedding"
)

const (
	// requestTimeout limits one request.
	requestTimeout = 2 * time.Minute
	// retryAfterMax limits how long Retry-After holds back requests for documents.
	retryAfterMax = 5 * time.Minute
	// answerBytes limits an answer, for each text. It has room for 8,192 numbers, each on an indented line.
	answerBytes = 320 << 10
	// messageBytes is how much of the service's message an error repeats.
	messageBytes = 300
)

// errBusy is wrapped by the error of a request that the service has asked to send later.
var errBusy = errors.New("it is busy")

// passingError is a failure that usually does not depend on the request: 408, a status above 500, or no whole answer.
type passingError struct{ error }

func (e passingError) Unwrap() error { return e.error }

func isPassing(err error) bool { return errors.As(err, new(passingError)) }

// invalidError is the answer 400 or 422.
type invalidError struct{ error }

// client sends the requests of one embedder. It is safe for concurrent use.
type client struct {
	name      string
	cfg       Config
	http      *http.Client
	limits    *limits
	size      *batchSize
	abandoned chan struct{} // has a value for each open request that no search waits for
	dialects  sync.Map      // of dialect, by sized
}

func newClient(name string, cfg Config) *client {
	options := outgoing.Options{ConnectTimeout: requestTimeout, IdleConnections: 16, IdleTimeout: time.Minute}
	return &client{
		name: name, cfg: cfg, http: options.ClientTrusting(cfg.CAFile), limits: newLimits(cfg),
		size: &batchSize{configured: cfg.Batch, size: cfg.Batch}, abandoned: make(chan struct{}, abandonedMax),
	}
}

type request struct {
	Model string   `json:"model"`
	Input []string `json:"input"`
	dialect
}

// lengthError means that a vector has another length than the configured one.
type lengthError struct{ got, want int }

func (e *lengthError) Error() string {
	return fmt.Sprintf("its vectors have %d dimensions, not %d", e.got, e.want)
}

// embed returns the vectors of some texts, in their order.
func (c caller) embed(ctx context.Context, texts []string) ([][]float32, error) {
	vectors, err := c.negotiate(ctx, texts)
	if err != nil {
		return nil, fmt.Errorf("embedder %s: %w", c.name, err)
	}
	return vectors, nil
}

// send repeats a request once after a passing failure, because a balancer then chooses another replica.
func (c caller) send(ctx context.Context, body request) ([][]float32, error) {
	vectors, err := c.sendOnce(ctx, body)
	if isPassing(err) && !c.once && ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
		return c.sendOnce(ctx, body)
	}
	return vectors, err
}

func (c caller) sendOnce(ctx context.Context, body request) ([][]float32, error) {
	leave, err := c.limits.enter(ctx, c.query)
	if err != nil {
		return nil, err
	}
	defer leave()
	if c.query {
		return c.exchangeDetached(ctx, body)
	}
	return c.exchange(ctx, body)
}

// exchange sends a request, and reads its answer.
func (c caller) exchange(ctx context.Context, body request) ([][]float32, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var login outgoing.Login
	var key string
	response, err := login.Send(func() (*http.Response, error) {
		key = login.Header(c.cfg.Key, c.secrets.Key)
		return c.post(ctx, login.URL(c.cfg.URL, c.secrets.URL), key, body)
	})
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = passingError{withURL.Err}
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	limit := len(body.Input) * answerBytes
	answer, err := io.ReadAll(io.LimitReader(response.Body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, passingError{fmt.Errorf("read its answer: %w", err)}
	case response.StatusCode != http.StatusOK:
		quote := !c.cfg.Personal || isProbe(body.Input)
		return nil, login.Explain(c.failure(response, messageOf(answer, key), quote))
	case len(answer) > limit:
		return nil, fmt.Errorf("its answer has more than %d bytes", limit)
	}
	return parseVectors(answer, len(body.Input), c.settings.Dimensions)
}

func (c *client) post(ctx context.Context, address, key string, body request) (*http.Response, error) {
	base, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, base.JoinPath("embeddings").String(), bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
	}
	return c.http.Do(r)
}

// failure returns the error of an answer with another status than 200. quote adds the service's message.
func (c *client) failure(response *http.Response, message string, quote bool) error {
	status := response.StatusCode
	wait := backoff.RetryAfter(response.Header, time.Now(), retryAfterMax)
	c.limits.pause(wait)
	text := fmt.Sprintf("answered %d", status)
	switch {
	case status == http.StatusUnauthorized || status == http.StatusForbidden: // the message may have a part of the key
		text += fmt.Sprintf("; check embedders.%s.key", c.name)
	case quote && message != "":
		text += ": " + message
	case status == http.StatusNotFound || status/100 == 3:
		text += fmt.Sprintf("; check embedders.%s.url, which usually ends in /v1", c.name)
	}
	if status == http.StatusTooManyRequests || wait > 0 {
		return fmt.Errorf("%w: %s", errBusy, text)
	}
	if status == http.StatusRequestTimeout || status > http.StatusInternalServerError {
		return passingError{errors.New(text)}
	}
	if status == http.StatusBadRequest || status == http.StatusUnprocessableEntity {
		return invalidError{errors.New(text)}
	}
	return errors.New(text)
}

// messageOf returns the beginning of the message in an answer, without the key. It returns "" for an answer that is not
// JSON, such as the page of a proxy, which may repeat the URL.
func messageOf(answer []byte, key string) string {
	var body struct {
		Error   any    `json:"error"`
		Message string `json:"message"`
		Detail  any    `json:"detail"`
	}
	if json.Unmarshal(answer, &body) != nil {
		return ""
	}
	body.Message = cmp.Or(textOf(body.Error), body.Message, textOf(body.Detail))
	if key != "" {
		body.Message = strings.ReplaceAll(body.Message, key, "****")
	}
	return embedding.Cut(strings.Join(strings.Fields(body.Message), " "), messageBytes)
}

// textOf returns the message in a member of an answer: a text, an object with one, or the first of a list.
func textOf(member any) string {
	switch member := member.(type) {
	case string:
		return member
	case map[string]any:
		return cmp.Or(textOf(member["message"]), textOf(member["msg"]))
	case []any:
		if len(member) > 0 {
			return textOf(member[0])
		}
	}
	return ""
}

// parseVectors reads and checks the vectors of an answer.
func parseVectors(answer []byte, texts, dimensions int) ([][]float32, error) {
	var body struct {
		Data []struct {
			Index     *int     `json:"index"`
			Embedding []number `json:"embedding"`
		} `json:"data"`
	}
	if err := json.Unmarshal(answer, &body); err != nil {
		return nil, fmt.Errorf("its answer is not in OpenAI's format: %w", err)
	}
	if len(body.Data) != texts {
		return nil, fmt.Errorf("its answer has %d vectors for %d texts", len(body.Data), texts)
	}
	vectors := make([][]float32, texts)
	for at, item := range body.Data {
		if item.Index != nil {
			at = *item.Index
		}
		if at < 0 || at >= texts || vectors[at] != nil {
			return nil, fmt.Errorf("its answer has the index %d twice, or for no text", at)
		}
		if len(item.Embedding) != dimensions {
			return nil, &lengthError{len(item.Embedding), dimensions}
		}
		squares := float32(0) // as the engines compute it
		vectors[at] = make([]float32, dimensions)
		for i, value := range item.Embedding {
			vectors[at][i] = float32(value)
			squares += float32(value * value)
		}
		if squares == 0 || math.IsInf(float64(squares), 0) {
			return nil, errors.New("its answer has a vector whose length is zero or infinite")
		}
	}
	return vectors, nil
}

// number is a finite float32. It refuses null, which services write for NaN.
type number float32

// UnmarshalJSON implements json.Unmarshaler.
func (n *number) UnmarshalJSON(text []byte) error {
	value, err := strconv.ParseFloat(string(text), 32)
	if err != nil {
		return errors.New("a vector has a value that is not a finite number")
	}
	*n = number(value)
	return nil
}
