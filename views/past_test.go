package views

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// moment has all documents as they were after a transaction.
type moment struct {
	events []*event.Event
	bodies []map[string]string // by view and root key
}

// TestPast undoes transactions, one after the other. After each, the documents must be as they were before it, and
// Reads must have reported each document that differs as touched.
func TestPast(t *testing.T) {
	list := compileViews(t, modelViews)
	w := newWorld(t, list...)
	for name := range columnDomains {
		s := w.tableNamed(name)
		if err := w.mirror.StartLoad(s, nil); err != nil {
			t.Fatal(err)
		}
		if err := w.mirror.FinishLoad(t.Context(), s.OID); err != nil {
			t.Fatal(err)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		for name := range columnDomains {
			w.commit(w.truncate(name))
		}
		var history []moment
		keys := make([]map[string]bool, len(list))
		remember := func(events []*event.Event) {
			s := w.snapshot()
			m := moment{events: events}
			for i, v := range list {
				if keys[i] == nil {
					keys[i] = map[string]bool{}
				}
				for key := range w.tables[v.Root().Name] {
					keys[i][key] = true
				}
				m.bodies = append(m.bodies, bodies(t, v, s, keys[i], nil))
			}
			history = append(history, m)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
		remember(w.commit(drawRows(t, w)...))
		for range rapid.IntRange(1, 12).Draw(t, "transactions") {
			remember(w.commit(drawEvents(t, w)...))
		}
		s := w.snapshot()
		defer s.Close()
		past, err := s.Past(tablesOfAll(list))
		if err != nil {
			t.Fatal(err)
		}
		reads := make([]map[string]*Reads, len(list))
		for i, v := range list {
			reads[i] = map[string]*Reads{}
			bodies(t, v, s, keys[i], reads[i])
		}
		for n, m := range slices.Backward(history) {
			if n == 0 {
				break
			}
			if len(m.events) > 0 {
				past.Before(m.events[0].Transaction.CommitLSN)
			}
			touched := make([]map[string]bool, len(list))
			for i := range list {
				touched[i] = map[string]bool{}
			}
			for _, ev := range slices.Backward(m.events) {
				for i := range list {
					for key, r := range reads[i] {
						touched[i][key] = touched[i][key] || r.Touched(ev)
					}
				}
				if err := past.Undo(ev); err != nil {
					t.Fatal(err)
				}
				if ev.Op == event.Truncate {
					return // nothing is known of what was before
				}
			}
			for i, v := range list {
				got := bodies(t, v, s, keys[i], reads[i])
				for key := range keys[i] {
					if got[key] != history[n-1].bodies[i][key] {
						t.Fatalf("view %s, document %q before transaction %d is\n%s\nand was\n%s", v.Name(), key, n, got[key], history[n-1].bodies[i][key])
					}
					if got[key] != m.bodies[i][key] && !touched[i][key] {
						t.Fatalf("view %s, document %q: transaction %d is not among what it read:\n%s\n%s", v.Name(), key, n, got[key], m.bodies[i][key])
					}
				}
			}
		}
	})
}

func tablesOfAll(list []*View) (oids []uint32) {
	for _, v := range list {
		oids = append(oids, v.Tables()...)
	}
	slices.Sort(oids)
	return slices.Compact(oids)
}

// bodies returns the documents of these root keys. If reads is not nil, it stores there what each document was read
// from.
func bodies(t *rapid.T, v *View, s *mirror.Snapshot, keys map[string]bool, reads map[string]*Reads) map[string]string {
	all := map[string]string{}
	c := v.Composer()
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if reads != nil {
			reads[key] = v.Reads()
			c.Note(reads[key])
		}
		doc, err := c.Compose(s, []byte(key))
		if err != nil {
			t.Fatalf("compose: %v", err)
		}
		all[key] = string(doc.Body)
	}
	return all
}

// TestPastThatIsNotKnown checks that unknown rows cause an error only for documents that read them.
func TestPastThatIsNotKnown(t *testing.T) {
	list := compileViews(t, modelViews)
	v := list[0]
	w := newWorld(t, v)
	for _, name := range []string{"orders", "customers", "order_items", "products", "categories", "payments"} {
		s := w.tableNamed(name)
		if err := w.mirror.StartLoad(s, nil); err != nil {
			t.Fatal(err)
		}
		if err := w.mirror.FinishLoad(t.Context(), s.OID); err != nil {
			t.Fatal(err)
		}
	}
	w.commit(w.insert("customers", record{"id": "1", "name": "a"}), w.insert("orders", record{"id": "1", "status": "paid", "customer_id": "1"}),
		w.insert("orders", record{"id": "2", "status": "paid"}))
	truncated := w.commit(w.truncate("customers"))
	s := w.snapshot()
	defer s.Close()
	past, err := s.Past(v.Tables())
	if err != nil {
		t.Fatal(err)
	}
	if err := past.Undo(truncated[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := v.Composer().Compose(s, []byte(textKey("1"))); !errors.Is(err, mirror.ErrNotKnown) {
		t.Errorf("with a customer of a truncated table: %v", err)
	}
	if doc, err := v.Composer().Compose(s, []byte(textKey("2"))); err != nil || doc.Body == nil {
		t.Errorf("without a customer: %s, %v", doc.Body, err)
	}
}
