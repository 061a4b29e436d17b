package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestPast undoes a random history change by change. After each, scans, lookups and single reads must show the earlier
// state.
func TestPast(t *testing.T) {
	r := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	reg := &registry{}
	s := reg.define(1, "t", "id", "owner")
	ix := Index{OID: 1, Columns: []string{"owner"}}
	m := open(t, reg)
	must(t, m.EnsureIndexes(t.Context(), []Index{ix}))
	loadAll(t, m, s)

	now := map[string]string{}
	shown := func() string { // sorted as keys are
		var lines []string
		for _, id := range slices.SortedFunc(maps.Keys(now), func(a, b string) int { return bytes.Compare(keyOf(a), keyOf(b)) }) {
			lines = append(lines, id+"="+now[id])
		}
		return strings.Join(lines, " ")
	}
	var events []*event.Event
	before := []string{}
	for n := range 400 {
		id, owner := fmt.Sprint(r.IntN(30)), fmt.Sprint("o", r.IntN(5))
		_, held := now[id]
		to := fmt.Sprint(r.IntN(30))
		_, taken := now[to]
		before = append(before, shown())
		var ev *event.Event
		switch {
		case !held:
			ev, now[id] = insert(s, lsn(10*n+10), id, owner), owner
		case r.IntN(4) == 0:
			ev = remove(s, lsn(10*n+10), id)
			delete(now, id)
		case r.IntN(3) == 0 && !taken:
			ev = rekey(s, lsn(10*n+10), id, to, owner)
			delete(now, id)
			now[to] = owner
		default:
			ev, now[id] = update(s, lsn(10*n+10), id, owner), owner
		}
		commit(t, m, event.Offset(n+1), ev)
		events = append(events, ev)
	}
	snap := snapshot(t, m)
	defer snap.Close()
	past, err := snap.Past([]uint32{1})
	must(t, err)
	for n, ev := range slices.Backward(events) {
		must(t, past.Undo(ev))
		var lines []string
		owned := map[string][]string{}
		must(t, past.Scan(1, nil, func(key []byte, rec Record) error {
			values := show(rec.Row)
			if got, found, err := past.Get(1, key); err != nil || !found || !slices.Equal(show(got.Row), values) {
				t.Errorf("row %q is read as %q, %t, %v", values, show(got.Row), found, err)
			}
			lines = append(lines, strings.Join(values, "="))
			owned[values[1]] = append(owned[values[1]], values[0])
			return nil
		}))
		if got := strings.Join(lines, " "); got != before[n] {
			t.Fatalf("before change %d: %s, want %s", n, got, before[n])
		}
		for owner := range 5 {
			name := fmt.Sprint("o", owner)
			var ids []string
			must(t, past.Lookup(ix, keyOf(name), func(_ []byte, rec Record) error {
				ids = append(ids, show(rec.Row)[0])
				return nil
			}))
			if !slices.Equal(ids, owned[name]) {
				t.Fatalf("before change %d %s owns %q, want %q", n, name, ids, owned[name])
			}
		}
	}
	if past.Bytes() == 0 || past.Unknown() != 0 {
		t.Errorf("%d bytes, %d unknown", past.Bytes(), past.Unknown())
	}
}

// TestPastIsNotGuessed: after an event that does not have what was there before, its table cannot be read any more, and
// others can.
func TestPastIsNotGuessed(t *testing.T) {
	reg := &registry{}
	s, other := reg.define(1, "t", "id", "owner"), reg.define(2, "other", "id")
	m := open(t, reg)
	must(t, m.EnsureIndexes(t.Context(), []Index{{OID: 1, Columns: []string{"owner"}}}))
	loadAll(t, m, s)
	loadAll(t, m, other)
	commit(t, m, 1, insert(s, 10, "1", "a"), insert(other, 10, "1"))
	erased := change(event.Update, s, 20, rowOf("1", "a"), row.New(row.Value{Kind: row.Text, Text: []byte("1")}, row.Value{Kind: row.Erased}))
	erased.BeforeComplete = true
	for what, ev := range map[string]*event.Event{
		"truncated":       truncate(s, 20),
		"only its key":    remove(s, 20, "1"),
		"unchanged value": update(s, 20, "1", unchanged),
		"erased value":    erased,
	} {
		snap := snapshot(t, m)
		past, err := snap.Past([]uint32{1, 2})
		must(t, err)
		must(t, past.Undo(ev))
		_, _, err = past.Get(1, keyOf("1"))
		if scan := past.Scan(1, nil, nil); !errors.Is(err, ErrNotKnown) || !errors.Is(scan, ErrNotKnown) || past.Unknown() != 1 {
			t.Errorf("%s: %v, %v", what, err, scan)
		}
		if _, found, err := past.Get(2, keyOf("1")); err != nil || !found {
			t.Errorf("%s: the other table: %t, %v", what, found, err)
		}
		must(t, snap.Close())
	}
}
