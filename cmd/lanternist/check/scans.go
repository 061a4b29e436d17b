package check

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/views"
)

// scanNotes returns a note for each join whose cost grows with its rows, although the document does not.
func scanNotes(compiled []*views.View) (notes []kind.Problem) {
	for _, v := range compiled {
		for _, join := range v.ScannedJoins() {
			notes = append(notes, kind.Problem{Where: "views", What: join.Error(), Fix: "this matters only if one document has many thousands of these rows"})
		}
	}
	return notes
}

// joinNotes returns a note for each join that does not fit the source's foreign keys.
func joinNotes(ctx context.Context, cfg *config.Config, compiled []*views.View) (notes []kind.Problem) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	var tables []uint32
	for _, v := range compiled {
		tables = append(tables, v.Tables()...)
	}
	var keys []cdc.ForeignKey
	conn, err := cdc.Connect(ctx, capture.SourceConfig(cfg))
	if err == nil {
		defer capture.CloseQuietly(conn)
		keys, err = cdc.ForeignKeysOf(ctx, conn, tables)
	}
	for _, v := range compiled {
		v.EachJoin(func(on views.ForeignKey, at views.Problem, takesAny bool) {
			if doubt := doubtOfJoin(keys, on, takesAny); doubt != "" {
				notes = append(notes, kind.Problem{Where: "views", What: at.Error() + doubt, Fix: "correct the join, unless this is intended"})
			}
		})
	}
	return append(notes, problemsOf("source", err)...)
}

// doubtOfJoin returns the end of a note, or "". A join contradicts the foreign keys between its tables if it equates all
// columns that one of them references with others than those of any such key.
func doubtOfJoin(keys []cdc.ForeignKey, on views.ForeignKey, takesAny bool) (doubt string) {
	for _, k := range keys {
		for _, j := range []views.ForeignKey{on, {Table: on.RefTable, Columns: on.RefColumns, RefTable: on.Table, RefColumns: on.Columns}} {
			switch {
			case k.Table != j.Table || k.References != j.RefTable || !sameNames(k.ReferencedColumns, j.RefColumns):
			case j.Table == j.RefTable && slices.Equal(j.Columns, j.RefColumns): // the row itself
			case !sameNames(k.Columns, j.Columns):
				doubt = " is not on the columns of the foreign key " + k.Name
			case takesAny && !k.Unique && k.Table == on.Table && sameNames(k.Columns, on.Columns):
				return " can find several rows, and shows the one with the lowest key: add order_by, or use many"
			default:
				return ""
			}
		}
	}
	return doubt
}

func sameNames(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
