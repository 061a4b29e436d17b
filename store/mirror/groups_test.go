package mirror

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// groupsOf returns the groups of an index, each as its values joined with "/".
func groupsOf(t *testing.T, s *Snapshot, ix Index, prefix []byte) (groups []string) {
	t.Helper()
	must(t, s.Groups(ix, prefix, func(values []byte) error {
		var texts []string
		for len(values) > 0 {
			text, rest, _ := row.CutPart(values)
			if row.IsNullPart(values) {
				text = []byte("NULL")
			}
			texts, values = append(texts, string(text)), rest
		}
		groups = append(groups, strings.Join(texts, "/"))
		return nil
	}))
	return groups
}

func TestGroups(t *testing.T) {
	r := &registry{}
	sales := r.define(1, "sales", "id", "shop", "day")
	m := open(t, r)
	ix := Index{OID: 1, Columns: []string{"shop", "day"}, Nulls: true}
	must(t, m.EnsureIndexes(t.Context(), []Index{ix}))
	loadAll(t, m, sales)
	var events []*event.Event
	add := func(shop, day string, rows int) {
		for range rows {
			events = append(events, insert(sales, 10, strconv.Itoa(len(events)), shop, day))
		}
	}
	add("", "mon", 1)
	add("7", "mon", stepsBeforeSeek)
	add("7", "tue", stepsBeforeSeek+1)
	add(null, null, 100)
	add("a", "mon", 10_000)
	add("a", "mon2", 1)
	add("ab", null, 10_000)
	commit(t, m, 1, events...)

	s := snapshot(t, m)
	defer s.Close()
	want := []string{"/mon", "7/mon", "7/tue", "NULL/NULL", "a/mon", "a/mon2", "ab/NULL"}
	if got := groupsOf(t, s, ix, nil); !slices.Equal(got, want) {
		t.Errorf("all groups: %q, want %q", got, want)
	}
	steps := 0
	for _, c := range s.cursors {
		stats := c.it.Stats()
		steps += stats.ForwardStepCount[0] + stats.ForwardSeekCount[0]
	}
	if most := len(want) * (stepsBeforeSeek + 2); steps == 0 || steps > most {
		t.Errorf("%d steps and seeks for %d rows, want 1 to %d", steps, len(events), most)
	}
	for prefix, want := range map[string][]string{"a": {"a/mon", "a/mon2"}, "": {"/mon"}, "b": nil} {
		if got := groupsOf(t, s, ix, keyOf(prefix)); !slices.Equal(got, want) {
			t.Errorf("groups of shop %q: %q, want %q", prefix, got, want)
		}
	}
	visits := 0
	must(t, s.Groups(ix, nil, func([]byte) error { visits++; return ErrStop }))
	if visits != 1 {
		t.Errorf("%d visits after ErrStop, want 1", visits)
	}
	err := s.Groups(Index{OID: 1, Columns: []string{"day"}, Nulls: true}, nil, func([]byte) error { return nil })
	if !errors.Is(err, ErrNoIndex) {
		t.Errorf("without an index: %v", err)
	}
}

// A Past has the groups that were emptied since, and not those that are new.
func TestGroupsInThePast(t *testing.T) {
	r := &registry{}
	sales := r.define(1, "sales", "id", "shop")
	m := open(t, r)
	ix := Index{OID: 1, Columns: []string{"shop"}, Nulls: true}
	must(t, m.EnsureIndexes(t.Context(), []Index{ix}))
	loadAll(t, m, sales)
	var first, second []*event.Event
	for n := range 50 {
		id := strconv.Itoa(n)
		first = append(first, insert(sales, 10, "1"+id, null), insert(sales, 10, "2"+id, "b"), insert(sales, 10, "3"+id, "d"))
		second = append(second, update(sales, 20, "1"+id, "a"), remove(sales, 20, "2"+id), insert(sales, 20, "4"+id, "c"))
	}
	commit(t, m, 1, first...)
	commit(t, m, 2, second...)

	s := snapshot(t, m)
	defer s.Close()
	past, err := s.Past([]uint32{1})
	must(t, err)
	if got, want := groupsOf(t, s, ix, nil), []string{"a", "c", "d"}; !slices.Equal(got, want) {
		t.Errorf("now: %q, want %q", got, want)
	}
	for _, ev := range slices.Backward(second) {
		must(t, past.Undo(ev))
	}
	if got, want := groupsOf(t, s, ix, nil), []string{"NULL", "b", "d"}; !slices.Equal(got, want) {
		t.Errorf("before: %q, want %q", got, want)
	}
}
