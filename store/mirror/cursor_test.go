package mirror

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/testplan"
)

// During the scan of a table, cursors continue from where they stopped. What they read must not depend on that. The
// test reads in the order of the table, with jumps forwards and backwards, over deleted rows, and in many goroutines.
func TestReadsWhileATableIsGoneThrough(t *testing.T) {
	m, _, s := orders(t)
	const rows = 3000
	var events, gone []*event.Event
	var keys []string
	customers := map[string][]string{}
	for i := range rows {
		id, customer := strconv.Itoa(i), strconv.Itoa(i%100)
		events = append(events, insert(s, 10, id, customer, "x"))
		if i%7 == 2 || i > 1500 && i < 1700 {
			gone = append(gone, remove(s, 20, id))
			continue
		}
		keys = append(keys, string(keyOf(id)))
		customers[customer] = append(customers[customer], string(keyOf(id)))
	}
	commit(t, m, 1, events...)
	commit(t, m, 2, gone...)
	slices.Sort(keys)
	for _, ids := range customers {
		slices.Sort(ids)
	}
	snap := snapshot(t, m)
	defer snap.Close()
	seed := testplan.Seed(t)
	check := func(prefix, customer string) {
		from, _ := slices.BinarySearch(keys, prefix)
		to := from
		for to < len(keys) && strings.HasPrefix(keys[to], prefix) {
			to++
		}
		var got []string
		err := snap.Scan(1, []byte(prefix), func(key []byte, _ Record) error {
			got = append(got, string(key))
			return nil
		})
		if err != nil || !slices.Equal(got, keys[from:to]) {
			t.Errorf("scan of %q: %v, want %v: %v", prefix, got, keys[from:to], err)
		}
		got = nil
		err = snap.LookupKeys(byCustomer, keyOf(customer), func(key []byte) error { got = append(got, string(key)); return nil })
		if err != nil || !slices.Equal(got, customers[customer]) {
			t.Errorf("orders of customer %q: %v, want %v: %v", customer, got, customers[customer], err)
		}
	}
	var running sync.WaitGroup
	for n := range 4 {
		running.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(n)))
			err := snap.Scan(1, nil, func(key []byte, _ Record) error {
				prefix := string(key)
				if random.IntN(4) == 0 { // the beginning of a key: up to a hundred others begin with it, too
					prefix = string(keyOf(strconv.Itoa(random.IntN(rows))))
					prefix = prefix[:max(2, len(prefix)-1-random.IntN(3))]
				}
				check(prefix, strconv.Itoa(random.IntN(100)))
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
	if n := len(snap.cursors); n < 4 || n > 2*cursorsMost {
		t.Errorf("%d cursors are kept", n)
	}
}
