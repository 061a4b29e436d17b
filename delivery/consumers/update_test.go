package consumers_test

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/control"
)

func TestUpdate(t *testing.T) {
	ctx, types := t.Context(), registry(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	must(err)
	defer store.Close()
	newSet := func(configs map[string]consumers.Config) *consumers.Set {
		s, err := consumers.New(configs, types)
		must(err)
		return s
	}
	all := map[string]consumers.Config{"same": {}, "changed": {}, "removed": {}}
	s, before := newSet(all), map[string]*consumers.Consumer{}
	for name := range all {
		before[name], err = s.Get(name)
		must(err)
		before[name].Give(event.Envelope{Type: "a.b"})
	}
	must(s.Save(ctx, store))
	replaced := make(chan struct{})
	defer before["changed"].OnReplaced(func() { close(replaced) })()
	stop := before["same"].OnReplaced(func() {})

	s.Update(newSet(map[string]consumers.Config{"same": {}, "changed": {Mode: consumers.Notification}, "added": {}}))
	<-replaced
	if c, err := s.Get("same"); err != nil || c != before["same"] || !stop() {
		t.Errorf("an unchanged consumer was replaced: %v", err)
	}
	if c, err := s.Get("changed"); err != nil || c.Mode() != consumers.Notification || len(c.Usage().Types) != 1 {
		t.Errorf("the changed consumer is %+v, %v", c, err)
	}
	if _, err := s.Get("removed"); !errors.Is(err, consumers.ErrUnknown) || len(s.Usage()) != 3 {
		t.Errorf("after the removal: %v, %+v", err, s.Usage())
	}
	must(s.Save(ctx, store))

	next := newSet(all)
	must(next.Restore(ctx, store))
	for _, u := range next.Usage() {
		if kept := len(u.Types) > 0; kept == (u.Consumer == "removed") {
			t.Errorf("restored %+v", u)
		}
	}
}
