package events

import (
	"log/slog"
	"slices"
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

// oneTable is a state in which one table is captured.
type oneTable struct {
	kind.State
	table *row.Schema
}

func (s oneTable) CapturedTables() []*row.Schema { return []*row.Schema{s.table} }

func TestStartWithoutBindingsAfterASwap(t *testing.T) {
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
		s, err := registry.Register(ctx, &row.Schema{OID: 9, Name: "t", Width: 2, Columns: []row.Column{{Name: first, Number: 1}, {Name: second, Number: 2}}})
		must(err)
		return s
	}
	ab, ba := register("a", "b"), register("b", "a")
	must(store.Put(ctx, kind.StreamCheckpoints+"relay.old", []byte("{}")))
	h := &kind.Host{Stores: &stores.Stores{Control: store, Registry: registry}, State: func() kind.State { return oneTable{table: ba} }}
	for name, c := range map[string]struct {
		object string
		atStop *row.Schema
		want   []int16 // nil is the first column that had the name
	}{
		"a swap during the downtime": {"relay.old", ab, nil},
		"a swap before the stop":     {"relay.old", ba, []int16{2}},
		"a new consumer":             {"relay.new", ab, []int16{2}},
	} {
		must(jsonrecord.Write(ctx, store, "ingest/shape/9", cdc.Shape{Definition: c.atStop}))
		def := &kind.Definition{Name: c.object}
		tables, err := BindColumns(ctx, h, kind.Target{Config: &config.Config{}, Now: oneTable{table: ba}}, def, []string{"a"})
		must(err)
		if got := tables.Bindings.Numbers["1/a"]; !slices.Equal(got, c.want) {
			t.Errorf("%s: the name means the columns %v, want %v", name, got, c.want)
		}
	}
}
