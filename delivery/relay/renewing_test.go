package relay

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/projectors/sink"
)

// scriptedTarget rejects the messages whose ids it has, and records its calls.
type scriptedTarget struct {
	name  string
	errs  map[string]error
	calls *[]string
}

func (scriptedTarget) Capabilities() Capabilities { return Capabilities{} }

func (s scriptedTarget) Close() error {
	*s.calls = append(*s.calls, "close-"+s.name)
	return nil
}

func (s scriptedTarget) Send(_ context.Context, messages []Message) (rejected []Rejected, _ error) {
	call := s.name + ":"
	for i, m := range messages {
		if call += m.ID; s.errs[m.ID] != nil {
			rejected = append(rejected, Rejected{i, s.errs[m.ID]})
		}
	}
	*s.calls = append(*s.calls, call)
	return rejected, nil
}

func TestRenewing(t *testing.T) {
	type errs = map[string]error
	fatal, permanent, transient := sink.Fatalf("", "fatal"), sink.Permanentf("permanent"), errors.New("transient")
	for name, c := range map[string]struct {
		old, next     errs
		stateless     bool
		read, lease   error
		calls, result string
	}{
		"the old secret works": {calls: "old:abc close-old", result: "[] <nil>"},
		"refused login": {
			old: errs{"b": fatal, "c": fatal}, next: errs{"c": permanent}, calls: "old:abc close-old new:bc close-new", result: "[{2 permanent}] <nil>",
		},
		"only the new secret works": {old: errs{"b": permanent}, calls: "old:abc new:b close-old close-new", result: "[] <nil>"},
		"the new secret is not valid yet": {
			old: errs{"b": transient}, next: errs{"b": permanent}, stateless: true, calls: "old:abc new:b close-new close-old", result: "[{1 transient}] <nil>",
		},
		"the second request fails": {
			old: errs{"b": permanent}, next: errs{"b": transient}, calls: "old:abc new:b close-new close-old", result: "[{1 transient}] <nil>",
		},
		"unconfirmed messages": {old: errs{"b": transient}, calls: "old:abc close-old", result: "[{1 transient}] <nil>"},
		"busy receiver":        {old: errs{"b": ErrBusy}, stateless: true, calls: "old:abc close-old", result: "[{1 " + ErrBusy.Error() + "}] <nil>"},
		"missing file":         {old: errs{"b": fatal}, read: errors.New("missing"), calls: "old:abc close-old", result: "[{1 fatal; missing}] <nil>"},
		"replaced leader":      {old: errs{"b": fatal}, lease: errors.New("fenced"), calls: "old:abc close-old close-new", result: "[] fenced"},
	} {
		var calls []string
		target, err := OpenRenewing(t.Context(), Address{Secret: "old"}, Renewal{
			Open: func(_ context.Context, a Address) (Target, error) {
				return scriptedTarget{a.Secret, map[string]errs{"old": c.old, "new": c.next}[a.Secret], &calls}, nil
			},
			Read: func() (Address, error) { return Address{Secret: "new"}, c.read }, Stateless: c.stateless,
		})
		if err != nil {
			t.Fatal(err)
		}
		New(Config{Route: &Route{}}, target).Configure(&stream.Config{Confirm: func(context.Context) error { return c.lease }})
		result := fmt.Sprint(target.Send(t.Context(), []Message{{ID: "a"}, {ID: "b"}, {ID: "c"}}))
		if err := target.Close(); err != nil || result != c.result || strings.Join(calls, " ") != c.calls {
			t.Errorf("%s: %s after %v, %v; want %s after %s", name, result, calls, err, c.result, c.calls)
		}
	}
}
