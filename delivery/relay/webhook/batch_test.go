package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

// newBatchPartner is newPartner for batches of up to four events.
func newBatchPartner(t *testing.T, status func(ids []string) int) *partner {
	p := &partner{Chain: relaytest.NewChain(t), t: t}
	p.start(relay.Address{Batch: 4, Concurrency: 2}, httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var events []struct{ ID, Subject string }
		body, err := io.ReadAll(r.Body)
		if err := errors.Join(err, json.Unmarshal(body, &events)); err != nil {
			t.Error(err)
		}
		ids, subjects := []string{}, map[string]bool{}
		for _, e := range events {
			ids, subjects[e.Subject] = append(ids, e.ID), true
		}
		if len(subjects) != len(events) {
			t.Errorf("a key is twice in %s", body)
		}
		code := status(ids)
		if code == http.StatusOK {
			p.mu.Lock()
			p.accepted = append(p.accepted, ids...)
			p.mu.Unlock()
		}
		w.WriteHeader(code)
	})))
	return p
}

// The receiver verifies the signature of each body.
func TestBatchLimits(t *testing.T) {
	const half = (batchBytes - len("[,]")) / 2
	for _, c := range []struct{ sizes, want []int }{
		{[]int{1}, []int{1}},
		{[]int{1, 2, 3, 4, 5, 6, 7}, []int{3, 3, 1}},
		{[]int{half, half + 1}, []int{2}},
		{[]int{half, half + 2}, []int{1, 1}},
		{[]int{1, batchBytes, 2}, []int{1, 1, 1}},
	} {
		r := newReceiver(t)
		r.sizeMax = 2 * batchBytes
		target, err := Open(t.Context(), relay.Address{URL: r.URL, Secret: testSecret, Batch: 3, Concurrency: 1})
		if err != nil {
			t.Fatal(err)
		}
		var messages []relay.Message
		for _, size := range c.sizes {
			messages = append(messages, relay.Message{Body: []byte(strings.Repeat("1", size))})
		}
		rejected, err := target.Send(t.Context(), messages)
		if err := errors.Join(err, target.Close()); err != nil || len(rejected) > 0 {
			t.Fatal(rejected, err)
		}
		got, ids := []int{}, map[string]bool{}
		for _, m := range r.messages {
			var events []json.RawMessage
			if err := json.Unmarshal(m.Body, &events); err != nil || !strings.HasPrefix(m.ContentType, "application/cloudevents-batch+json") {
				t.Errorf("a body of the type %s: %v", m.ContentType, err)
			}
			got, ids[m.ID] = append(got, len(events)), true
		}
		if !slices.Equal(got, c.want) || len(ids) != len(got) {
			t.Errorf("sizes %v: batches of %v with %d ids, want %v", c.sizes, got, len(ids), c.want)
		}
	}
}

func TestRejectedBatchParksOnlyItsCauses(t *testing.T) {
	var repaired, shared atomic.Bool
	p := newBatchPartner(t, func(ids []string) int {
		if repaired.Load() || !slices.Contains(ids, "e2") && !slices.Contains(ids, "e7") {
			return http.StatusOK
		}
		shared.CompareAndSwap(false, len(ids) > 1)
		return http.StatusUnprocessableEntity
	})
	p.publish(strings.Split("abacdefgb", "")...)
	p.Finish(p.projector)
	p.await("e1", "e3", "e4", "e5", "e6", "e8")
	refused, waiting := p.Held()
	if len(refused) != 2 || len(waiting) != 1 || !strings.Contains(refused[0].Reason, "422") || !shared.Load() {
		t.Fatalf("the letters are %+v and %+v; a whole batch was rejected: %t", refused, waiting, shared.Load())
	}
	repaired.Store(true)
	if err := p.projector.Redrive(t.Context(), refused); err != nil {
		t.Fatal(err)
	}
	p.await("e1", "e2", "e3", "e4", "e5", "e6", "e7", "e8", "e9")
}

// The outage begins after the first batch.
func TestBatchesOutlastAnOutage(t *testing.T) {
	for _, code := range []int{401, 404, 429, 500, 503} {
		t.Run(fmt.Sprint(code), func(t *testing.T) {
			var begun, repaired atomic.Bool
			p := newBatchPartner(t, func([]string) int {
				if begun.Swap(true) && !repaired.Load() {
					return code
				}
				return http.StatusOK
			})
			p.publish(strings.Split("abacdefgb", "")...)
			p.awaitError(fmt.Sprint(code))
			repaired.Store(true)
			p.Finish(p.projector)
			p.await("e1", "e2", "e3", "e4", "e5", "e6", "e7", "e8", "e9")
			if refused, waiting := p.Held(); len(refused)+len(waiting) > 0 || len(p.accepted) != 9 {
				t.Errorf("the letters are %+v, and %v were accepted", refused, p.accepted)
			}
		})
	}
}

func TestFailingEventOfBatchHoldsOnlyItsKey(t *testing.T) {
	p := newBatchPartner(t, func(ids []string) int {
		if slices.Contains(ids, "e1") {
			return http.StatusInternalServerError
		}
		return http.StatusOK
	})
	p.publish("a")
	p.awaitError("500")
	p.publish("a", "b", "c")
	p.Finish(p.projector)
	p.await("e3", "e4")
	if refused, waiting := p.Held(); len(refused) != 1 || len(waiting) != 1 || refused[0].RetryAt.IsZero() {
		t.Errorf("the letters are %+v and %+v", refused, waiting)
	}
}
