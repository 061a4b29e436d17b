package plan

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestPlanOfObjects(t *testing.T) {
	const at = "events.consumers.partner.to."
	partner := func(secret string, more ...Setting) Object {
		return Object{Name: "relay.partner", Settings: append([]Setting{{at + "secret", "***"}}, more...), Secrets: map[string]string{at + "secret": secret}}
	}
	same := Object{Name: "relay.same", Settings: []Setting{{"events.consumers.same.mode", "state"}}}
	deployed := &Deployment{
		Objects: []Object{
			partner("digest one"), same, {Name: "relay.unknown"}, {Name: "relay.back", Kept: true}, {Name: "relay.gone", Kept: true},
			{Name: "queue.mail", Backlog: Backlog{Events: 3, Messages: 12, Letters: 1}},
			{Name: "queue.turns", Backlog: Backlog{Events: 3, Messages: 5, Letters: 2}},
		},
		Consumers: []Consumer{{Projector: "queue.mail", Messages: 12}, {Projector: "queue.turns"}, {Projector: "relay.gone"}},
		Settings:  []Setting{{"http.listen", ":1"}, {at + "secret", "***"}},
	}
	override := Setting{"projectors.overrides.relay.partner.max_attempts", "5"}
	wanted := &Deployment{
		Objects: []Object{
			{Name: "relay.back"}, {Name: "relay.crm", Succeeds: "queue.crm"}, partner("digest two", override), same,
			{Name: "relay.turns", Succeeds: "queue.turns"}, {Name: "relay.unknown", Settings: same.Settings},
		},
		Settings: []Setting{{"http.listen", ":1"}, {"events.consumers.crm.mode", "state"}, override, {"projectors.overrides.audit.max_attempts", "5"}},
	}
	const want = `Consumers and processes
  + relay.back     added; it continues with the data that was kept
  + relay.crm      added
  + relay.turns    added; it continues the work of queue.turns
  ~ relay.partner  changed; it continues where it is
      ~ events.consumers.partner.to.secret: a hidden part has changed
      + projectors.overrides.relay.partner.max_attempts: 5
  - queue.mail     removed; deleted: at least 3 unread events, 12 unacknowledged messages; its dead letters (1) stay until you run: lanternist deadletters discard --projector queue.mail
  - queue.turns    replaced by relay.turns; messages that the relay cannot send are kept; its dead letters (2) stay until you run: lanternist deadletters discard --projector queue.turns

Settings that need a restart
  ! projectors.overrides.audit.max_attempts  5 (now: nothing)

Data is kept of relay.gone. To delete it, run: lanternist apply --delete-backlog relay.gone

Warning: queue mail is not configured any more, so it is removed: its unacknowledged messages (12) are deleted, and the events after offset 0.0 are not delivered
`
	p := New(deployed, wanted, Options{DeleteBacklogs: "queue.mail"})
	if got := p.Text(); got != want || p.Empty() {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if text, err := json.Marshal([]any{deployed, p}); err != nil || strings.Contains(string(text), "digest") {
		t.Errorf("JSON has a digest of a secret: %s, %v", text, err)
	}
	if got := New(deployed, wanted, Options{}).Text(); strings.Contains(got, "deleted") || !strings.Contains(got, "(12) and its position are kept") {
		t.Errorf("without options:\n%s", got)
	}
	if p := New(deployed, wanted, Options{DeleteBacklogs: "relay.gone"}); len(p.Kept) > 0 || !strings.Contains(p.Text(), "deleted: its kept position") {
		t.Errorf("with a deletion of kept data:\n%s", p.Text())
	}
	if p := New(deployed, deployed, Options{}); !p.Empty() {
		t.Errorf("without a change:\n%s", p.Text())
	}
	if got := New(deployed, wanted, Options{KeepData: true}).Text(); strings.Contains(got, "unacknowledged") ||
		!strings.Contains(got, "removed; its data is kept\n") || !strings.Contains(got, "replaced by relay.turns;") {
		t.Errorf("with KeepData:\n%s", got)
	}
}

func TestPlanOfASuccessor(t *testing.T) {
	wanted := &Deployment{Objects: []Object{{Name: "relay.z", Succeeds: "queue.z"}}, Consumers: []Consumer{{Projector: "relay.z"}}}
	for name, c := range map[string]struct {
		deployed []Object
		want     string
	}{
		"of kept data": {
			[]Object{{Name: "queue.z", Kept: true}},
			"  + relay.z  added; it continues from the kept position of queue.z\n  - queue.z  replaced by relay.z; messages that the relay cannot send are kept\n",
		},
		"after a crash": {[]Object{{Name: "queue.z", Backlog: Backlog{Messages: 7}}, {Name: "relay.z"}}, "  - queue.z  replaced by relay.z\n"},
	} {
		deployed := &Deployment{Objects: c.deployed, Consumers: []Consumer{{Projector: "queue.z", Messages: 7}}}
		if got := New(deployed, wanted, Options{}).Text(); got != "Consumers and processes\n"+c.want {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

func TestPlanOfChangedTypes(t *testing.T) {
	with := func(s Setting) *Deployment {
		return &Deployment{Objects: []Object{{Name: "queue.m", Settings: []Setting{s}}}}
	}
	const at = "events.consumers.m.types."
	got := New(with(Setting{at + "order.paid", "2"}), with(Setting{at + "big.*", "0"}), Options{}).Text()
	if !strings.Contains(got, "+ "+at+"big.*: any version\n") || !strings.Contains(got, "- "+at+"order.paid: version 2\n") {
		t.Error(got)
	}
}
