package projectors

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/tracing"
	"github.com/lanternist/lanternist/views"
)

// spanRecorder is a Tracer that describes each span in a line.
type spanRecorder chan string

func (r spanRecorder) Projected(p *tracing.Projection) {
	if p.Truncated {
		r <- fmt.Sprint(len(p.Documents), " and more")
		return
	}
	r <- fmt.Sprint(p.Documents, " parked ", p.Parked)
}

func (r spanRecorder) Drop() { r <- "dropped" }

// traced returns a transaction with a traceparent.
func traced(changes ...change) []change {
	content := `{"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}`
	return append(changes, change{op: event.Message, prefix: event.ContextPrefix, content: []byte(content)})
}

func TestSpansNameTheDocumentsOfTheirTransaction(t *testing.T) {
	var many []change
	for i := range 2 * spanDocumentsMax {
		many = append(many, insert(orders, fmt.Sprint(100+i), "1", "new"))
	}
	rename := func(name string) []change { return traced(update(customers, "1", name)) }
	mixed := [][]change{traced(update(orders, "10", "1", "paid")), {insert(orders, "12", "1", "new")}, traced(remove(orders, "11"))}
	for name, c := range map[string]struct {
		view  string
		round [][]change
		want  []string
	}{
		"from a snapshot": {orderView, mixed, []string{"[10] parked []", "[11] parked []"}},
		"from rows":       {plainOrderView, mixed, []string{"[10] parked []", "[11] parked []"}},
		"same join twice": {orderView, [][]change{rename("A"), rename("B")}, []string{"[10 11] parked []", "[10 11] parked []"}},
		"no document":     {orderView, [][]change{traced(insert(customers, "2", "Bob"), insert(unrelated, "1"))}, nil},
		"many documents":  {orderView, [][]change{traced(many...)}, []string{"16 and more"}},
		"truncate":        {orderView, [][]change{traced(truncate(orders))}, []string{"0 and more"}},
		"truncate joined": {orderView, [][]change{traced(truncate(customers))}, []string{"0 and more"}},
		"dead letter":     {orderView, [][]change{traced(insert(orders, "13", "1", "new"), remove(orders, "10"))}, []string{"[13 10] parked [13]"}},
	} {
		t.Run(name, func(t *testing.T) {
			view := compile(t, c.view)
			s, store, spans := newSource(t, view), newMemory(), make(spanRecorder, 100)
			store.script(nil, func(d views.Document) error {
				if d.ID == "13" {
					return sink.Permanentf("refused")
				}
				return nil
			})
			s.commit(traced(insert(customers, "1", "Ada"), insert(orders, "10", "1", "new"), insert(orders, "11", "1", "new"))...)
			r := s.runner(view, store, func(c *Config) { c.Tracer = spans })
			s.run(r)
			following(t, r)
			s.reach(r, s.commitBatch(c.round...))
			var got []string
			for len(spans) > 0 {
				got = append(got, <-spans)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("spans %q, want %q", got, c.want)
			}
		})
	}
}
