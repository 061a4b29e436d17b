package mirror

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// VisitColumns must return the rows that the mirror has to several goroutines at once, also if they do not fit into its
// memory.
func TestSharedVisits(t *testing.T) {
	padding := strings.Repeat(".", 900)
	for _, rows := range []int{50, sharedBytes / 900} {
		t.Run(strconv.Itoa(rows), func(t *testing.T) {
			m, _, s := orders(t)
			var events []*event.Event
			for i := range rows {
				if i%10 != 3 { // which are not there
					events = append(events, insert(s, 10, strconv.Itoa(i), "7", fmt.Sprint("note ", i, padding)))
				}
			}
			commit(t, m, 1, events...)
			snap, err := m.Snapshot(t.Context())
			must(t, err)
			var running sync.WaitGroup
			for n := range 4 {
				running.Go(func() {
					for i := range 2 * rows {
						id := (i + n*rows/4) % rows
						note := ""
						err := snap.VisitColumns(1, keyOf(strconv.Itoa(id)), nil, func(_ []byte, rec Record) error {
							note = string(rec.Row.Column(2).Text)
							return nil
						})
						if want := fmt.Sprint("note ", id, padding); err != nil || (id%10 == 3) != (note == "") || note != "" && note != want {
							t.Errorf("row %d is %q, want %q: %v", id, note, want, err)
							return
						}
					}
				})
			}
			running.Wait()
			if held := m.shared.Load(); held == 0 || held > sharedBytes {
				t.Errorf("%d bytes are remembered", held)
			}
			must(t, snap.Close())
			if held := m.shared.Load(); held != 0 {
				t.Errorf("%d bytes are remembered of a snapshot that is closed", held)
			}
		})
	}
}

func TestVisitorsOfDifferentColumnsGetTheirOwn(t *testing.T) {
	m, _, s := orders(t)
	note := strings.Repeat("n", sharedWhole)
	commit(t, m, 1, insert(s, 10, "1", "7", note))
	snap := snapshot(t, m)
	defer snap.Close()
	visit := func(columns ...row.Column) (values []string) {
		must(t, snap.VisitColumns(1, keyOf("1"), columns, func(_ []byte, rec Record) error {
			values = show(rec.Row)
			return nil
		}))
		return values
	}
	for range sharedAfter + 1 {
		visit(row.Column{Name: "customer"})
	}
	want(t, "the excerpt", visit(row.Column{Name: "customer"}), []string{unchanged, "7", unchanged})
	want(t, "another column", visit(row.Column{Name: "note"}), []string{"1", "7", note})
	want(t, "all columns", visit(), []string{"1", "7", note})
}
