package daemon

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// A rollback needs the stored definition to have the hash of its generation.
func TestStoredFoldedExpressionKeepsItsHash(t *testing.T) {
	table := &row.Schema{
		OID: 16400, Namespace: "public", Name: "t", Key: []int{0}, Identity: 'd',
		Columns: []row.Column{{Name: "id", Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, NotNull: true}},
	}
	const head, tail = "view: t\nfrom: public.t\nfields:\n  big:\n    cel: >\n      row.id > 1\n", "        ? 1 : 0\nsearch: {}\n"
	defs, err := views.Parse("t.yaml", []byte(head+tail))
	if err != nil {
		t.Fatal(err)
	}
	built, err := views.Compile(defs, []*row.Schema{table})
	if err != nil {
		t.Fatal(err)
	}
	d := &definitions{state: &stateStore{}}
	d.state.update(func(next *state) { next.tables.latest = map[uint32]*row.Schema{table.OID: table} })
	for by, stored := range map[string]string{"this version": built[0].Source(), "release 5451cac": head + "\n" + tail} {
		v, err := d.compileStored(sink.Info{Hash: built[0].Hash(), Definition: stored})
		if err != nil || v.Hash() != built[0].Hash() {
			t.Errorf("the text that %s stores has another hash (%v):\n%s", by, err, stored)
		}
	}
}
