package projectors

import (
	"fmt"
	"testing"
)

const unionView = `
view: site
union:
  customer: {from: customers, fields: {name: }}
  order: {from: orders, fields: {status: %s}}
search: {}
`

// A TRUNCATE writes no document of another branch, and the changes after it still reach these branches.
func TestTruncateOfOneBranch(t *testing.T) {
	for name, more := range map[string]string{"by row": "", "joined": ", items: {many: items, on: {order_id: id}, value: sku}"} {
		t.Run(name, func(t *testing.T) {
			view := compile(t, fmt.Sprintf(unionView, more))
			s, sink := newSource(t, view), newMemory()
			r := s.runner(view, sink)
			s.run(r)
			s.reach(r, s.commit(insert(unrelated, "1")))
			s.reach(r, s.commit(insert(customers, "1", "Ada"), insert(customers, "2", "Grace"), insert(orders, "1", "1", "new"),
				insert(orders, "2", "1", "new"), insert(items, "1", "1", "lamp")))
			wantDocuments(t, sink, s.documents(view))
			version := func() any {
				live, _ := sink.held()
				sink.mu.Lock()
				defer sink.mu.Unlock()
				return live.documents["customer:1"].version
			}
			before := version()

			s.reach(r, s.commit(truncate(items)))
			wantDocuments(t, sink, s.documents(view))
			s.reach(r, s.commit(insert(orders, "3", "1", "new"), truncate(orders), remove(customers, "2"), insert(customers, "3", "Edsger"), insert(orders, "2", "1", "again")))
			want := s.documents(view)
			wantDocuments(t, sink, want)
			if len(want) != 3 || version() != before {
				t.Errorf("%d documents, want 3; customer 1 has version %v, and had %v", len(want), version(), before)
			}

			s.reach(r, s.commit(truncate(orders), truncate(customers)))
			wantDocuments(t, sink, nil)
		})
	}
}
