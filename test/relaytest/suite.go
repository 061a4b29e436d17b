// Package relaytest has the suite that every target of relays passes, on a real server where one starts without Docker.
// Elsewhere a fake enforces the documented rules of the provider.
package relaytest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// Service is a server with an empty topic, queue or stream.
type Service struct {
	// Kind is the name of the target in the settings. It is "" for a run that the table in the docs does not have.
	Kind   string
	Name   string // of the server, with its version, for the table. It says if the server is an emulator
	Target relay.Target
	// Received returns all messages that consumers have got so far, those with the same key in the order in which they
	// got them. ID, Key, Headers, ContentType and Body are set, as far as the service has them.
	Received func(ctx context.Context) ([]relay.Message, error)
	// TooLarge is the size of a body that the service or the relay refuses.
	TooLarge int
	// Reason is a part of the error about it.
	Reason string
	// Accept makes the service accept a body of that size. Nil if that is not possible.
	Accept func(t *testing.T)
	// Interrupt breaks the connection, or restarts the server, while messages are being sent.
	Interrupt func(t *testing.T)
}

// Run runs the suite. open starts or clears the service for each test.
func Run(t *testing.T, open func(t *testing.T) Service) {
	t.Helper()
	const dropsDuplicates = "drops duplicates"
	report := Report{Tests: map[string]Outcome{}}
	for _, test := range []struct {
		name string
		run  func(*testing.T, Service)
	}{
		{"delivers", delivers}, {"keeps the order of each key", ordered}, {"rejects one message alone", rejects},
		{"holds only the key of a rejected event", holds}, {dropsDuplicates, deduplicates}, {"continues after an interruption", interrupted},
	} {
		passed := t.Run(test.name, func(t *testing.T) {
			s := open(t)
			t.Cleanup(func() {
				if err := s.Target.Close(); err != nil {
					t.Error(err)
				}
			})
			report.Target, report.Server, report.Capabilities = s.Kind, s.Name, s.Target.Capabilities()
			report.Tests[test.name] = Passed
			if test.name == dropsDuplicates && !report.Capabilities.Deduplicate {
				report.Tests[test.name] = Skipped
				return // the target does not promise it, so no test is left out
			}
			test.run(t, s)
		})
		if !passed {
			report.Tests[test.name] = Failed
		}
	}
	report.write(t)
}

// Message returns a message as a relay makes it for a target.
func Message(target relay.Target, key string, number int) relay.Message {
	m := relay.Message{
		ID: fmt.Sprintf("66053d1c2b7a0001-0000000016b37480-%d", number), Key: key, Type: "order.placed", Subject: key, ContentType: "application/json",
		Time: time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC), Body: fmt.Appendf(nil, `{"number":%d,"text":"Grüße\u0001 & <b>"}`, number),
	}
	b := target.Capabilities().Binding
	if b.Prefix == "" {
		m.ContentType = "application/cloudevents+json; charset=UTF-8"
		m.Body = fmt.Appendf(nil, `{"specversion":"1.0","id":%q,"source":"urn:test","type":%q,"subject":%q,"time":"2026-12-24T12:00:00Z","data":%s}`, m.ID, m.Type, m.Subject, m.Body)
		return m
	}
	m.Headers = []relay.Header{{Name: b.Prefix + "specversion", Value: "1.0"}, {Name: b.Prefix + "id", Value: m.ID}, {Name: b.Prefix + "type", Value: m.Type}}
	if b.ContentType != "" {
		m.Headers = append(m.Headers, relay.Header{Name: b.ContentType, Value: m.ContentType})
	}
	return m
}

// send sends messages until all are stored, and fails if one is rejected.
func send(t *testing.T, s Service, messages ...relay.Message) {
	t.Helper()
	waits := backoff.New(backoff.Config{})
	for len(messages) > 0 {
		rejected, err := s.Target.Send(t.Context(), messages)
		if err != nil && sink.Class(err) != sink.Transient {
			t.Fatal(err)
		}
		if err != nil {
			if err := waits.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
			continue
		}
		var again []relay.Message
		for _, r := range rejected {
			if sink.Class(r.Err) != sink.Transient {
				t.Fatal(r.Err)
			}
			again = append(again, messages[r.Index])
		}
		messages = again
	}
}

// received waits until the service has at least the given number of different messages, and returns all.
func received(t *testing.T, s Service, want int) (all []relay.Message) {
	t.Helper()
	devstack.Eventually(t, time.Minute, func() (err error) {
		if all, err = s.Received(t.Context()); err != nil {
			return err
		}
		different := map[string]bool{}
		for _, m := range all {
			different[string(m.Body)] = true
		}
		if len(different) < want {
			return fmt.Errorf("%d different messages have arrived, want %d", len(different), want)
		}
		return nil
	})
	return all
}

func delivers(t *testing.T, s Service) {
	// Keys that services restrict: with spaces, letters beyond ASCII, and longer than 128 characters.
	keys := []string{"order-1", "Bestellung 2 für Zoë", strings.Repeat("long-", 60), "a/b,c*d>e"}
	var messages []relay.Message
	for i, key := range keys {
		messages = append(messages, Message(s.Target, key, i))
	}
	if s.Target.Capabilities().MaxHeaders != relay.NoHeaders {
		messages[0].Headers = append(messages[0].Headers, relay.Header{Name: "x-region", Value: "north west"})
	}
	send(t, s, messages...)
	got := map[string]relay.Message{}
	for _, m := range received(t, s, len(messages)) {
		got[normal(t, m.Body)] = m
	}
	for _, want := range messages {
		m, ok := got[normal(t, want.Body)]
		if !ok {
			t.Errorf("the body of %q has not arrived as it was sent", want.Key)
			continue
		}
		for _, h := range want.Headers {
			if !hasHeader(m.Headers, h) {
				t.Errorf("message %q has headers %v, want %v among them", want.Key, m.Headers, h)
			}
		}
	}
}

// normal returns JSON in a form that does not depend on escapes, blanks and the order of members: EventBridge changes
// them.
func normal(t *testing.T, text []byte) string {
	t.Helper()
	var value any
	must(t, json.Unmarshal(text, &value))
	same, err := json.Marshal(value)
	must(t, err)
	return string(same)
}

func hasHeader(headers []relay.Header, want relay.Header) bool {
	return slices.ContainsFunc(headers, func(h relay.Header) bool {
		return strings.EqualFold(h.Name, want.Name) && h.Value == want.Value
	})
}

// ordered sends as a relay does: no call has two messages with the same key.
func ordered(t *testing.T, s Service) {
	const keys, rounds = 5, 12
	for round := range rounds {
		var messages []relay.Message
		for key := range keys {
			messages = append(messages, Message(s.Target, fmt.Sprintf("order-%d", key), round*keys+key))
		}
		send(t, s, messages...)
	}
	checkOrder(t, s, received(t, s, keys*rounds), keys*rounds)
}

// checkOrder fails if a message is missing, or if a key's messages are out of order. Repeated messages are allowed.
func checkOrder(t *testing.T, s Service, got []relay.Message, want int) {
	t.Helper()
	seen, last := map[string]bool{}, map[string]int{}
	for _, m := range got {
		number := numberOf(t, m)
		key := fmt.Sprint(number % 5)
		if before, ok := last[key]; ok && number < before && !seen[fmt.Sprint(number)] && s.Target.Capabilities().Order {
			t.Errorf("message %d of a key arrived after %d", number, before)
		}
		seen[fmt.Sprint(number)], last[key] = true, max(last[key], number)
	}
	if len(seen) != want {
		t.Errorf("%d different messages have arrived, want %d", len(seen), want)
	}
}

func numberOf(t *testing.T, m relay.Message) (number int) {
	t.Helper()
	_, text, _ := strings.Cut(string(m.Body), `"number":`)
	if _, err := fmt.Sscanf(text, "%d", &number); err != nil {
		t.Fatalf("body %s: %v", m.Body, err)
	}
	return number
}

func rejects(t *testing.T, s Service) {
	messages := []relay.Message{Message(s.Target, "a", 0), Message(s.Target, "b", 1), Message(s.Target, "c", 2)}
	text := strings.Repeat("x", s.TooLarge)
	messages[1].Body = []byte(strings.Replace(string(messages[1].Body), "Grüße", text, 1))
	if limit := s.Target.Capabilities().MaxBytes; limit > 0 && messages[1].Size() > limit {
		messages[1] = Message(s.Target, "b", 1) // the relay refuses a larger one before it is sent
		messages[1].Topic = "missing"
	}
	rejected, err := s.Target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 1 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Fatalf("rejected %v (error %v), want only message 1, permanently", rejected, err)
	}
	if got := received(t, s, 2); len(got) != 2 {
		t.Errorf("%d messages have arrived, want those that were accepted", len(got))
	}
}

func deduplicates(t *testing.T, s Service) {
	first, second := Message(s.Target, "a", 1), Message(s.Target, "a", 2)
	send(t, s, first)
	send(t, s, first)
	send(t, s, second)
	if got := received(t, s, 2); len(got) != 2 {
		t.Errorf("%d messages have arrived, want 2", len(got))
	}
}

func interrupted(t *testing.T, s Service) {
	const keys, rounds = 5, 40
	for round := range rounds {
		if round == rounds/2 {
			s.Interrupt(t)
		}
		var messages []relay.Message
		for key := range keys {
			messages = append(messages, Message(s.Target, fmt.Sprintf("order-%d", key), round*keys+key))
		}
		send(t, s, messages...)
	}
	checkOrder(t, s, received(t, s, keys*rounds), keys*rounds)
}
