package servicebus

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/lanternist/lanternist/delivery/relay"
)

const (
	policyName = "relay"
	policyKey  = "c2VjcmV0IGtleQ=="
)

// strictFake is an imitation of an Azure Service Bus namespace of the Standard tier with one queue, orders, which requires
// sessions. It enforces the documented rules of the REST protocol and its limits.
type strictFake struct {
	*httptest.Server
	t *testing.T

	mu       sync.Mutex
	messages []relay.Message
	lose     int  // this many answers are lost after the message was stored
	manage   bool // the policy has the claim Manage
}

func newStrictFake(t *testing.T) *strictFake {
	f := &strictFake{t: t}
	f.Server = httptest.NewTLSServer(f)
	t.Cleanup(f.Close)
	return f
}

func fail(w http.ResponseWriter, status int, detail string) {
	w.Header().Set("Content-Type", "application/xml; charset=utf-8")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%d</Code><Detail>%s</Detail></Error>", status, detail)
}

func (f *strictFake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if problem := signature(r); problem != "" {
		fail(w, http.StatusUnauthorized, problem)
		return
	}
	entity, sends := strings.CutSuffix(r.URL.Path, "/messages")
	switch {
	case r.Method == http.MethodGet && !sends && !f.manage:
		fail(w, http.StatusUnauthorized, "Manage,EntityRead claims required for this operation.")
	case r.Method == http.MethodGet && !sends && entity == "/orders":
		fmt.Fprint(w, `<entry xmlns="http://www.w3.org/2005/Atom"><title>orders</title></entry>`)
	case r.Method == http.MethodGet && !sends:
		fmt.Fprint(w, `<feed xmlns="http://www.w3.org/2005/Atom"><title>Publicly Listed Services</title></feed>`)
	case r.Method == http.MethodPost && sends && entity != "/orders":
		fail(w, http.StatusGone, "The specified queue or topic does not exist.")
	case r.Method == http.MethodPost && sends:
		f.send(w, r)
	default:
		fail(w, http.StatusBadRequest, r.Method)
	}
}

// signature checks a shared access signature as Azure's documentation describes it. It returns what is wrong, or "".
func signature(r *http.Request) string {
	fields, ok := strings.CutPrefix(r.Header.Get("Authorization"), "SharedAccessSignature ")
	values := map[string]string{}
	for field := range strings.SplitSeq(fields, "&") {
		name, value, _ := strings.Cut(field, "=")
		values[name] = value
	}
	resource, err := url.QueryUnescape(values["sr"])
	expires, failed := strconv.ParseInt(values["se"], 10, 64)
	mac := hmac.New(sha256.New, []byte(policyKey))
	mac.Write([]byte(values["sr"] + "\n" + values["se"]))
	switch {
	case !ok || err != nil || failed != nil || values["skn"] != policyName:
		return "MalformedToken"
	case time.Unix(expires, 0).Before(time.Now()):
		return "ExpiredToken"
	case url.QueryEscape(base64.StdEncoding.EncodeToString(mac.Sum(nil))) != values["sig"]:
		return "InvalidSignature: The token has an invalid signature."
	case resource != "https://shop.servicebus.windows.net"+strings.TrimSuffix(r.URL.Path, "/messages"):
		return "InvalidAudience: The authorization header contains a token with an incorrect audience."
	}
	return ""
}

// send stores the messages of a request, or none of them.
func (f *strictFake) send(w http.ResponseWriter, r *http.Request) {
	sent, contentType, err := messagesOf(r)
	if err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	var accepted []relay.Message
	for _, m := range sent {
		p, size, longest := m.BrokerProperties, 0, 0
		got := relay.Message{ID: p.MessageID, Key: p.SessionID, Type: p.Label, ContentType: contentType, Body: []byte(m.Body)}
		for name, value := range m.UserProperties {
			got.Headers = append(got.Headers, relay.Header{Name: name, Value: value})
			size, longest = size+len(name)+len(value), max(longest, len(value))
		}
		switch {
		case p.SessionID == "" || utf8.RuneCountInString(p.SessionID) > 128 || utf8.RuneCountInString(p.MessageID) > 128:
			fail(w, http.StatusBadRequest, "the session id or the message id is invalid")
			return
		case longest > 32<<10 || size > 64<<10 || size+len(m.Body) > 256<<10:
			fail(w, http.StatusForbidden, "the message is too large")
			return
		}
		accepted = append(accepted, got)
	}
	f.messages = append(f.messages, accepted...)
	if f.lose > 0 {
		f.lose--
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(http.StatusCreated)
}

// messagesOf reads a request of the form Send Message Batch, or Send Message. Only the second has a content type.
func messagesOf(r *http.Request) (sent []brokeredMessage, contentType string, err error) {
	if contentType = r.Header.Get("Content-Type"); contentType == "application/vnd.microsoft.servicebus.json" {
		decoder := json.NewDecoder(r.Body)
		decoder.DisallowUnknownFields()
		err = decoder.Decode(&sent)
		return sent, "", err
	}
	body, err := io.ReadAll(r.Body)
	m, size := brokeredMessage{Body: string(body), UserProperties: map[string]string{}}, 0
	err = errors.Join(err, json.Unmarshal([]byte(r.Header.Get("BrokerProperties")), &m.BrokerProperties))
	for name, values := range r.Header {
		size += len(name) + len(values[0])
		if strings.ContainsFunc(values[0], func(r rune) bool { return r > '~' }) {
			err = errors.Join(err, fmt.Errorf("header %s is not ASCII", name))
		}
		var text string
		if !slices.Contains([]string{"Accept", "Authorization", "User-Agent"}, name) && json.Unmarshal([]byte(values[0]), &text) == nil {
			m.UserProperties[name] = text
		}
	}
	if size > 16<<10 {
		err = errors.Join(err, errors.New("the request headers are too long"))
	}
	return []brokeredMessage{m}, contentType, err
}

func (f *strictFake) received(context.Context) ([]relay.Message, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.messages, nil
}

func (f *strictFake) interrupt(*testing.T) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lose = 3
}

// openAt opens a target that can connect only to a server of the test.
func openAt(t *testing.T, address string, server *httptest.Server) *target {
	t.Helper()
	opened, err := Open(t.Context(), relay.Address{URL: address, Secret: policyName + ":" + policyKey, Endpoint: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	only, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	result := opened.(*target)
	transport := result.rest.Transport
	transport.Proxy = nil
	transport.TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != only.Host {
			return nil, fmt.Errorf("the test does not connect to %s", address)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	t.Cleanup(func() { result.Close() })
	return result
}
