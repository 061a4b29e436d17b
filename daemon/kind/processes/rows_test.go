package processes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

type onlyTable struct{ schema *row.Schema }

func (o onlyTable) Schema(id uint32) (*row.Schema, bool) { return o.schema, id == o.schema.ID }

func TestProcessRows(t *testing.T) {
	const id = "0b0e7a52-5f0c-4c5e-9d3b-1f2a3b4c5d6e"
	stored := &row.Schema{ID: 1, OID: 7, Namespace: "public", Name: "people", Key: []int{0, 1}, Identity: 'd', Width: 4, Columns: []row.Column{
		{Name: "shop", Number: 1, Type: row.Type{Class: row.Int}}, {Name: "id", Number: 2, Type: row.Type{Class: row.UUID}},
		{Name: "mail", Number: 3, Type: row.Type{Class: row.String}}, {Name: "phone", Number: 4, Type: row.Type{Class: row.String}},
	}}
	current := *stored // a column was renamed, and one was added
	current.Columns = append(slices.Clone(stored.Columns), row.Column{Name: "points", Number: 5, Type: row.Type{Class: row.Int}, Missing: new("3")})
	current.Columns[2].Name, current.Width = "email", 5
	m, err := mirror.Open(mirror.Config{Dir: t.TempDir()}, onlyTable{stored}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	var head event.Offset
	rows := processRows{mirror: m, head: func() event.Offset { return head }, tables: func() []*row.Schema { return []*row.Schema{&current} }}
	read := func(ctx context.Context, key, column string) (string, error) {
		columns, err := rows.read(ctx, []process.RowValue{{Table: "public.people", Key: json.RawMessage(key), Column: column}})
		return fmt.Sprintf("%s %v", columns, err), err
	}
	key := `[1, "` + id + `"]`
	if got, _ := read(t.Context(), key, "email"); got != "[] public.people is not loaded yet" {
		t.Errorf("before the load: %s", got)
	}
	text := func(s string) row.Value { return row.Value{Kind: row.Text, Text: []byte(s)} }
	person := row.New(text("1"), text(id), text("a@example.com"), row.Value{Kind: row.Erased})
	m.Advance(1) // FinishLoad waits for the position of the load
	if err := errors.Join(m.StartLoad(stored, nil), m.Load(stored.OID, stored, 1, []row.Row{person}), m.FinishLoad(t.Context(), stored.OID)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ key, column, want string }{
		{key, "email", `["a@example.com"]`}, {key, "phone", "[null]"}, {key, "points", "[3]"},
		{`["1", "` + strings.ToUpper(id) + `"]`, "shop", "[1]"},
		{key, "mail", `has no column "mail"`}, {"1", "email", "the key of public.people is [shop id]"},
		{`[1, "x"]`, "email", "has no row"}, {`[1, null]`, "email", "has no row"}, {"null", "email", "has no row"},
	} {
		if got, err := read(t.Context(), c.key, c.column); !strings.Contains(got, c.want) || errors.Is(err, process.ErrNoRow) != (c.want == "has no row") {
			t.Errorf("%s of %s: %s, want %s", c.column, c.key, got, c.want)
		}
	}
	head = 1
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if got, err := read(over, key, "email"); !errors.Is(err, context.Canceled) {
		t.Errorf("while the mirror is behind the journal: %s", got)
	}
}

func TestCheckProcessDefinitions(t *testing.T) {
	file := filepath.Join(t.TempDir(), "p.yaml")
	text := `process: p
start: begun
key: data.id
columns: {email: text, customer_id: bigint}
rows: {customer: {public.customers: state.customer_id}}
steps: [{one: {emit: {noted: , to: "'q-' + key"}, undo: none}}]
---
{process: q, start: begun, key: data.id, steps: [{one: {emit: {noted: , to: "'order-' + key"}, undo: none}}]}
`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg := &config.Config{Privacy: &config.Privacy{Subjects: map[string]map[string]config.Personal{
		"customer": {"public.people": {ID: "customer_id", Columns: []string{"name", "email"}}},
	}}}
	cfg.Events.Processes = []string{file}
	if _, err := events.DeclaredProcesses(cfg); len(kind.Flatten(err)) != 1 || !strings.Contains(err.Error(), "p.yaml:6: noted: the streams q-* belong to the process q") {
		t.Errorf("targets: %v", err)
	}
	got := CheckTables(cfg, []*row.Schema{{Namespace: "public", Name: "people"}})
	if len(got) != 2 || got[0].Warning || !strings.Contains(got[0].What, "p.yaml:5: rows.customer: the table public.customers is not captured") ||
		!got[1].Warning || !strings.Contains(got[1].What, "p has a column email, which is personal in public.people") {
		t.Errorf("%+v", got)
	}
}
