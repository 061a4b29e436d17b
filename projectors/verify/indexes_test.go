package verify

import (
	"reflect"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

func TestWrongSummaryIsReportedAndRepaired(t *testing.T) {
	c, s := world(t)
	defs, err := views.Parse("test.yaml", []byte("view: states\nfrom: public.orders\ngroup_by: {status: }\nfields: {n: {count: rows}}\nsearch: {}\n"))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{orders})
	must(t, err)
	c.View, s.bodies = compiled[0], map[string]string{"new": `{"n":200}`}
	m := c.Truth.(Mirror).Mirror
	must(t, m.EnsureIndexes(t.Context(), c.View.Indexes()))

	wrong := *c.View.Summaries()[0]
	wrong.NewEvaluator = func() func(mirror.Record) mirror.Share {
		return func(mirror.Record) mirror.Share { return mirror.Share{Verdict: mirror.RowRejected} }
	}
	snapshot, err := m.Snapshot(t.Context())
	must(t, err)
	snapshot.NoteScan(&wrong, row.KeyOf("new"), 1_000_000)
	must(t, snapshot.Close())
	_, err = m.FillSummary()
	must(t, err)

	for _, repair := range []bool{false, true} {
		result, err := Run(t.Context(), c, Options{Repair: repair}, nil)
		must(t, err)
		want := []WrongIndex{{Table: "public.orders", Columns: []string{"status or null"}, Summary: true, Repaired: repair}}
		if !reflect.DeepEqual(result.Indexes, want) || result.Equal() != repair || result.Sinks[0].Compared != 1 {
			t.Errorf("repair %t: %+v", repair, result)
		}
	}
	if m.SummaryStats().Groups > 0 {
		t.Error("the wrong summary is still there")
	}
}
