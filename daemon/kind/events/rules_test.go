package events

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
)

// Two columns swap names during the downtime of an upgrade. The rule must not be bound to the new owner of its name.
func TestRuleHistoryOfFormat1(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := t.Context()
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	must(err)
	defer store.Close()
	registry, err := schemas.Open(ctx, store)
	must(err)
	register := func(first, second string) *row.Schema {
		s, err := registry.Register(ctx, &row.Schema{
			OID: 9, Namespace: "public", Name: "t", Width: 2, Columns: []row.Column{{Name: first, Number: 1}, {Name: second, Number: 2}},
		})
		must(err)
		return s
	}
	must(jsonrecord.Write(ctx, store, "ingest/shape/9", cdc.Shape{Definition: register("a", "b")}))
	swapped := register("b", "a")
	fixture, err := os.ReadFile("testdata/event-rules-1.json")
	must(err)
	must(store.Put(ctx, keyRules, fixture))

	cfg := &config.Config{}
	cfg.Events.Rules = []string{filepath.Join(t.TempDir(), "rules.yaml")}
	cfg.Events.Outbox = []config.Outbox{{Table: "public.t", Columns: map[string]string{"type": "b"}}}
	must(os.WriteFile(cfg.Events.Rules[0], []byte("{event: t.hit, on: {public.t: insert}, data: after.a}"), 0o600))
	h := &kind.Host{Config: cfg, Stores: &stores.Stores{Control: store, Registry: registry}, State: func() kind.State { return oneTable{table: swapped} }}
	for range 2 {
		rules, err := OpenRules(ctx, h)
		must(err)
		translator, err := rules.NewTranslator(nil)
		must(err)
		if reasons := translator.Unfit([]*row.Schema{swapped}); len(reasons) != 1 || !strings.Contains(reasons[0], "swapped names") {
			t.Errorf("the reasons are %q", reasons)
		}
		stored, _, err := store.Get(ctx, keyRules)
		must(err)
		if text := string(stored); jsonrecord.Format(stored) != 2 || !strings.Contains(text, "after.z") || strings.Contains(text, `"numbers"`) {
			t.Errorf("the history has become %s", stored)
		}
	}
}
