package check

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func sampleTable() *row.Schema {
	return &row.Schema{Namespace: "public", Name: "sample", Key: []int{0}, Columns: []row.Column{
		{Name: "i", Type: row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}},
		{Name: "j", Type: row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}},
	}}
}

// Each place divides a number from JSON by 2, and a number of a known type by 3.
func TestWarningOfADivision(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"lanternist.yaml": `events:
  rules: [rule.yaml]
  folds: [fold.yaml]
  contracts: {dir: events}
  consumers:
    jobs: {when: "data.n / 2 > event_version / 3", queue: {}}
    hook: {to: {url: "redis://localhost/0", topic: "t{data.n / 2}"}}
`,
		"rule.yaml":                     "event: order.placed\non: public.sample\ndata: {a: after.j.i / 2, b: after.i / 3}\n",
		"fold.yaml":                     "fold: orders\ncategory: order\ncolumns: {n: numeric}\non: {order.placed: {version: 1, n: data.n / 2 + state.n / 3}}\n",
		"events/order.placed/v1.json":   `{"type": "object", "properties": {"any": {}, "n": {"type": "number"}}}`,
		"events/order.placed/v2.json":   `{"type": "object", "properties": {"any": {}, "n": {"type": "number"}}}`,
		"events/order.placed/type.yaml": "casts: [{from: 1, to: 2, set: {n: data.any / 2 + data.n / 3}}]\n",
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := config.Load(filepath.Join(dir, "lanternist.yaml"))
	if cfg == nil {
		t.Fatal(err)
	}
	tables := []*row.Schema{sampleTable()}
	defs, err := views.Parse("v.yaml", []byte("view: v\nfrom: sample\nsearch:\nfields: {a: {cel: row.j.i / 2}, b: {cel: row.i / 3}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(defs, tables)
	if err != nil {
		t.Fatal(err)
	}
	problems := append(events.Warnings(cfg, tables), viewWarnings(compiled)...)
	var places []string
	for _, p := range problems {
		if !p.Warning || !strings.Contains(p.What, "write / 2.0") {
			t.Errorf("%+v", p)
		}
		place, _, _ := strings.Cut(p.What, ": CEL")
		places = append(places, p.Where+" "+filepath.Base(place))
	}
	want := []string{
		"contracts type.yaml:1: n", "events rule.yaml:3: data.a", "folds fold.yaml:4: on.order.placed.n",
		"consumers events.consumers.hook.topic", "consumers events.consumers.jobs.when", "views v.yaml:4",
	}
	if !slices.Equal(places, want) {
		t.Errorf("warnings in\n%q, want\n%q", places, want)
	}
}
