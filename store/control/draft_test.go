package control_test

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/store/control"
)

func TestDraftLeavesItsBaseUnchanged(t *testing.T) {
	ctx := t.Context()
	base, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer base.Close()
	put := func(key, value string) control.Op { return control.Op{Key: key, Value: []byte(value)} }
	draft := control.NewDraft(base)
	err = errors.Join(
		control.Apply(ctx, base, put("k/b", "old"), put("k/d", "old"), put("k/f", "old")),
		control.Apply(ctx, draft, put("j", "new"), put("k/a", "new"), put("k/b", "new"), control.Op{Key: "k/d", Delete: true}, put("k/g", "new")))
	if err != nil {
		t.Fatal(err)
	}
	draft.Freeze()
	if draft.Put(ctx, "k/h", nil) == nil || draft.Delete(ctx, "k/f") == nil {
		t.Error("a frozen draft accepts a change")
	}
	for key, want := range map[string]string{"k/b": "new", "k/d": "", "k/f": "old"} {
		if value, found, err := draft.Get(ctx, key); err != nil || found != (want != "") || string(value) != want {
			t.Errorf("%s is %q, found %t, %v; want %q", key, value, found, err, want)
		}
	}
	var got string
	visit := func(key string, value []byte) error {
		got += key[2:] + string(value) + " "
		return nil
	}
	for want, list := range map[string]func() error{
		"bold dold fold ":      func() error { return base.List(ctx, "k/", visit) },
		"anew bnew fold gnew ": func() error { return draft.List(ctx, "k/", visit) },
		"fold gnew ":           func() error { return control.ListAfter(ctx, draft, "k/", "k/b", visit) },
		"a b f g ": func() error {
			return control.ListKeys(ctx, draft, "k/", func(key string) error { return visit(key, nil) })
		},
	} {
		got = ""
		if err := list(); err != nil || got != want {
			t.Errorf("listed %q, %v; want %q", got, err, want)
		}
	}
}
