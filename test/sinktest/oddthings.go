package sinktest

import (
	"cmp"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

const thingsCount = 100

// oddThings has random documents of the view things.
type oddThings struct {
	random  *rand.Rand
	rounds  int
	columns []oddColumn
	view    *views.View
	docs    []views.Document // ordered by id
}

// newOddThings composes documents from random rows. LANTERNIST_SEED repeats them, and LANTERNIST_AGREEMENT_ROUNDS sets the
// number of queries.
func newOddThings(t *testing.T) *oddThings {
	o := &oddThings{random: rand.New(rand.NewPCG(testplan.Seed(t), 0)), columns: oddColumns()}
	var err error
	o.rounds, err = strconv.Atoi(cmp.Or(os.Getenv("LANTERNIST_AGREEMENT_ROUNDS"), "250"))
	must(t, err)

	m, table := o.openMirror(t)
	o.view = Compile(t, things, table)
	must(t, m.EnsureIndexes(t.Context(), o.view.Indexes()))
	must(t, m.StartLoad(table, nil))
	must(t, m.FinishLoad(t.Context(), table.OID))
	batch := m.Begin()
	for i := range thingsCount {
		must(t, batch.Apply(&event.Event{Transaction: &event.Transaction{CommitLSN: 1}, Op: event.Insert, Schema: table, After: o.row(i)}))
	}
	must(t, batch.Commit(1, 2, true))
	snapshot, err := m.Snapshot(t.Context())
	must(t, err)
	defer func() { must(t, snapshot.Close()) }()
	composer := o.view.Composer()
	for i := range thingsCount {
		key, err := o.view.Key(thingID(i))
		must(t, err)
		doc, err := composer.Compose(snapshot, key)
		must(t, err)
		o.docs = append(o.docs, views.Document{ID: thingID(i), Body: slices.Clone(doc.Body), Lookups: slices.Clone(doc.Lookups)})
	}
	return o
}

// thingID returns ids of equal length, whose order is the same as numbers and as texts.
func thingID(i int) string { return strconv.Itoa(1000 + i) }

// openMirror returns an empty mirror that knows the table things.
func (o *oddThings) openMirror(t *testing.T) (*mirror.Mirror, *row.Schema) {
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	store, err := control.OpenPebble(filepath.Join(dir, "control"), log)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	registry, err := schemas.Open(t.Context(), store)
	must(t, err)
	table := &row.Schema{OID: 105, Namespace: "public", Name: "things", Key: []int{0}, Identity: 'd'}
	table.Columns = []row.Column{Column("id", "integer", row.Int), Column("parent_id", "integer", row.Int)}
	for _, c := range o.columns {
		table.Columns = append(table.Columns, row.Column{Name: c.name, Type: c.typ})
	}
	table, err = registry.Register(t.Context(), table)
	must(t, err)
	m, err := mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror"), CacheSize: 8 << 20, MemTableSize: 4 << 20}, registry, log)
	must(t, err)
	t.Cleanup(func() { must(t, m.Close()) })
	return m, table
}

// row returns a row with some nulls. Its parent may not exist.
func (o *oddThings) row(i int) row.Row {
	values := []*string{new(thingID(i)), new(thingID(o.random.IntN(thingsCount * 5 / 4)))}
	for _, c := range o.columns {
		var value *string
		if o.random.IntN(8) > 0 {
			value = new(pick(o.random, c.stored))
		}
		values = append(values, value)
	}
	return row.Of(values...)
}

func pick[T any](random *rand.Rand, choices []T) T { return choices[random.IntN(len(choices))] }

// asked returns the values of filters for a field.
func (o *oddThings) asked(path string) []string {
	name := cmp.Or(oddPaths[path], path)
	return o.columns[slices.IndexFunc(o.columns, func(c oddColumn) bool { return c.name == name })].asked
}

// fill makes the documents the live generation of a store, and returns it.
func fill(t *testing.T, store sink.Store, hash string, docs []views.Document) sink.Generation {
	g, err := store.Create(t.Context(), sink.Info{Number: 1, Hash: hash, Epoch: "7-1"})
	must(t, err)
	put(t, g, 5, docs...)
	must(t, store.Promote(t.Context(), 1))
	return g
}
