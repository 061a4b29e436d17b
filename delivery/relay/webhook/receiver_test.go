package webhook

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/lanternist/lanternist/delivery/relay"
)

// receiver is an HTTP server that accepts only what Standard Webhooks allows. The library of that project checks the
// signatures.
type receiver struct {
	*httptest.Server
	t         *testing.T
	signature *standardwebhooks.Webhook

	mu       sync.Mutex
	sizeMax  int
	messages []relay.Message
	breaks   int // so many connections are broken after their message was stored
}

func newReceiver(t *testing.T) *receiver {
	signature, err := standardwebhooks.NewWebhook(testSecret)
	if err != nil {
		t.Fatal(err)
	}
	r := &receiver{t: t, signature: signature, sizeMax: 64 << 10}
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return // the client has broken the connection
	}
	r.mu.Lock()
	sizeMax := r.sizeMax
	r.mu.Unlock()
	if len(body) > sizeMax {
		http.Error(w, fmt.Sprintf("%d bytes are too many", len(body)), http.StatusRequestEntityTooLarge)
		return
	}
	if err := r.check(request, body); err != nil {
		r.t.Error(err)
		http.Error(w, err.Error(), http.StatusUnauthorized)
		return
	}
	m := relay.Message{ID: request.Header.Get("webhook-id"), ContentType: request.Header.Get("Content-Type"), Body: body}
	for name, values := range request.Header {
		for _, value := range values {
			m.Headers = append(m.Headers, relay.Header{Name: name, Value: value})
		}
	}
	r.mu.Lock()
	r.messages = append(r.messages, m)
	broken := r.breaks > 0
	r.breaks--
	r.mu.Unlock()
	if broken {
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(http.StatusNoContent)
}

func (r *receiver) check(request *http.Request, body []byte) error {
	id := request.Header.Get("webhook-id")
	switch {
	case request.Method != http.MethodPost:
		return fmt.Errorf("the method is %s", request.Method)
	case strings.Contains(id, "."):
		return fmt.Errorf("webhook-id %s has a dot", id)
	case request.Header.Get("Content-Type") == "":
		return errors.New("the content type is missing")
	}
	return r.signature.Verify(body, request.Header)
}

// open returns a target that sends to the receiver.
func (r *receiver) open() *target { return open(r.t, r.URL+"/hooks") }

func open(t *testing.T, url string) *target {
	t.Helper()
	opened, err := Open(t.Context(), relay.Address{URL: url, Secret: testSecret, Mode: relay.Binary})
	if err != nil {
		t.Fatal(err)
	}
	return opened.(*target)
}
