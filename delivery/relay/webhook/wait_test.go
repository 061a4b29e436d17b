package webhook

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

// transport answers requests without a network, so that tests can run in a bubble of synctest.
type transport func(r *http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func answer(status int, header http.Header) *http.Response {
	return &http.Response{StatusCode: status, Header: header, Body: http.NoBody}
}

// TestReceiverAsksToWait checks that nothing is sent before the time that Retry-After names.
func TestReceiverAsksToWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := open(t, "https://partner.example/hooks")
		start, requests := time.Now(), 0
		target.client.HTTP.Transport = transport(func(*http.Request) (*http.Response, error) {
			requests++
			if requests == 1 {
				return answer(http.StatusTooManyRequests, http.Header{"Retry-After": {"90"}}), nil
			}
			if at := time.Since(start); at != 90*time.Second {
				t.Errorf("request %d was sent after %s", requests, at)
			}
			return answer(http.StatusOK, nil), nil
		})
		messages := []relay.Message{relaytest.Message(target, "a", 1)}
		rejected, err := target.Send(t.Context(), messages)
		if err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Transient {
			t.Fatalf("rejected %v, %v", rejected, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := target.Send(ctx, messages); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a call that ended while it waited returned %v", err)
		}
		if rejected, err := target.Send(t.Context(), messages); err != nil || len(rejected) > 0 || requests != 2 {
			t.Errorf("rejected %v, %v after %d requests", rejected, err, requests)
		}
	})
}

func TestReceiverDoesNotAnswer(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{0: 30 * time.Second, 5 * time.Minute: 5 * time.Minute} {
		receiverDoesNotAnswer(t, timeout, want)
	}
}

func receiverDoesNotAnswer(t *testing.T, timeout, want time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		opened, err := Open(t.Context(), relay.Address{URL: "https://partner.example/hooks", Timeout: timeout})
		if err != nil {
			t.Fatal(err)
		}
		target, start := opened.(*target), time.Now()
		target.client.HTTP.Transport = transport(func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		})
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 1)})
		if err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Transient || time.Since(start) != want ||
			!strings.Contains(rejected[0].Err.Error(), "no answer within "+want.String()) {
			t.Errorf("rejected %v, %v", rejected, err)
		}
	})
}

func TestRetryAfterEndsAfterADay(t *testing.T) {
	for seconds, want := range map[string]time.Duration{"86399": 24*time.Hour - time.Second, "86401": 24 * time.Hour, "8640000": 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			target, start := open(t, "https://partner.example/hooks"), time.Now()
			target.client.HTTP.Transport = transport(func(*http.Request) (*http.Response, error) {
				return answer(http.StatusTooManyRequests, http.Header{"Retry-After": {seconds}}), nil
			})
			for range 2 {
				if _, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 1)}); err != nil {
					t.Fatal(err)
				}
			}
			if waited := time.Since(start); waited != want {
				t.Errorf("%s: the second request was sent after %s", seconds, waited)
			}
		})
	}
}
