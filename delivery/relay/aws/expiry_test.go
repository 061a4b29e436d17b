package aws

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/awstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

// TestExpiredCredentials sends to a service whose clock is ahead, so that the first credentials have expired.
func TestExpiredCredentials(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if awstest.KeyOf(r) != "temporary2" {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, `{"__type":"ExpiredToken","message":"The security token included in the request is expired"}`)
			return
		}
		fmt.Fprint(w, `{"Successful":[{"Id":"0"}]}`)
	}))
	defer server.Close()
	send := func(target *target) error {
		_, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)})
		return err
	}
	for name, options := range map[string]string{"web identity": "", "role": "?role=arn:aws:iam::123456789012:role/relay"} {
		if awstest.Temporary(t, time.Hour); options != "" {
			awstest.Static(t)
		}
		target := openAt(t, OpenSQS, sqsKind.example+options, server.URL)
		if err := send(target); err == nil || sink.Class(err) != sink.Transient {
			t.Errorf("%s: %v is %s, want a transient error", name, err, sink.Class(err))
		}
		if err := send(target); err != nil {
			t.Errorf("%s: the second attempt: %v", name, err)
		}
	}
	awstest.Static(t)
	if err := send(openAt(t, OpenSQS, sqsKind.example, server.URL)); sink.Class(err) != sink.Fatal {
		t.Errorf("credentials that cannot be renewed: %v is %s, want a fatal error", err, sink.Class(err))
	}
}

func TestLongFieldsOfEventBridge(t *testing.T) {
	awstest.Static(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Entries []eventBridgeEntry }
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			t.Error(err)
		}
		for _, e := range request.Entries {
			if utf8.RuneCountInString(e.DetailType) > 128 || len(strings.Join(e.Resources, "")) > 2048 {
				w.WriteHeader(http.StatusBadRequest)
			}
		}
		fmt.Fprint(w, `{"Entries":[{"EventId":"1"}]}`)
	}))
	defer server.Close()
	target := openAt(t, OpenEventBridge, eventBridgeKind.example, server.URL)
	m := relaytest.Message(target, strings.Repeat("k", 2049), 0)
	m.Type = strings.Repeat("ä", 129)
	if rejected, err := target.Send(t.Context(), []relay.Message{m}); err != nil || len(rejected) > 0 {
		t.Errorf("rejected %v, %v", rejected, err)
	}
}
