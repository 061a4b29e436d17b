package daemon

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// oneTable is a registry with one definition.
type oneTable struct{ schema *row.Schema }

func (o oneTable) Schema(id uint32) (*row.Schema, bool) { return o.schema, id == o.schema.ID }

// TestNothingIsComposedOfHalfATable: a document that is missing in the cache is not composed while its table is being
// loaded.
func TestNothingIsComposedOfHalfATable(t *testing.T) {
	orders := &row.Schema{ID: 1, OID: 7, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Columns: []row.Column{{Name: "id", Type: row.Type{Class: row.Int}}}}
	m, err := mirror.Open(mirror.Config{Dir: t.TempDir()}, oneTable{orders}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	definitions, err := views.Parse("orders.yaml", []byte("view: orders\nfrom: public.orders\nfields: {id: }\ncache: {ttl: 1h}\n"))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(definitions, []*row.Schema{orders})
	if err != nil {
		t.Fatal(err)
	}
	compose := composeFor(m, compiled[0])
	if err := m.StartLoad(orders, nil); err != nil {
		t.Fatal(err)
	}
	if _, _, err := compose(t.Context(), []string{"1"}); !errors.Is(err, query.ErrUnavailable) {
		t.Errorf("while the table is loaded: %v", err)
	}
	if err := m.FinishLoad(t.Context(), orders.OID); err != nil {
		t.Fatal(err)
	}
	if docs, _, err := compose(t.Context(), []string{"1"}); err != nil || len(docs) != 1 || docs[0].Body != nil {
		t.Errorf("of an empty table: %+v, %v", docs, err)
	}
}
