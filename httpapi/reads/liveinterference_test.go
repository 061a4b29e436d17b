package reads

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestLiveNonInterference follows the same queries on two servers whose data differ only in what the callers may not
// see. Each batch must be the one that the visible rows alone give, so a hidden change causes none.
func TestLiveNonInterference(t *testing.T) {
	t.Parallel()
	seed := testplan.Seed(t)
	for name, sink := range map[string]liveSink{"memory": followedInMemory, "postgres": followedInPostgres} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			worlds, visible := []*liveWorld{newLiveWorld(t, sink), newLiveWorld(t, sink)}, visibleTickets(random)
			for _, w := range worlds {
				w.apply(t, withAlternatives(ticketRules), nil)
				w.replaceRows(withHidden(random, visible))
			}
			queries := randomLiveQueries(random)
			for round := range 12 {
				for _, q := range queries {
					q.compare(t, worlds, visible, round%4 == 0)
				}
				next := visibleTickets(random)
				for _, w := range worlds {
					w.replaceRows(withHidden(random, visible)) // only hidden changes
					w.replaceRows(withHidden(random, next))
				}
				visible = next
			}
		})
	}
}

// replaceRows runs a round after which the sink has exactly the rows that can be composed.
func (w *liveWorld) replaceRows(rows tickets) {
	changed := make([]ticket, ticketIDs)
	for i := range changed {
		id := strconv.Itoa(i)
		if changed[i].ID = id; rows[id].failure == nil && rows[id].ID != "" {
			changed[i] = rows[id]
		}
	}
	w.write(changed...)
}

// modelQuery is a live query with its meaning, and with a client in each world.
type modelQuery struct {
	caller, path string
	selects      func(ticket) bool
	clients      []*liveClient
	result       map[string]string // what the caller has seen of each ticket
}

func randomLiveQueries(random *rand.Rand) (all []*modelQuery) {
	open := func(t ticket) bool { return t.Status == "open" }
	for _, caller := range []string{"member", "guest"} {
		for path, selects := range map[string]func(ticket) bool{
			"": func(ticket) bool { return true }, "?status=open": open, "?filter=-status:done": open, "?filter=status:op*": open,
			"?status=" + marker: func(ticket) bool { return false },
		} {
			all = append(all, &modelQuery{caller: caller, path: path, selects: selects})
		}
	}
	all = append(all, &modelQuery{caller: "member", path: "?filter=revision>1", selects: func(t ticket) bool { return t.Revision > 1 }})
	for range 6 {
		id := strconv.Itoa(random.IntN(ticketIDs))
		all = append(all, &modelQuery{caller: "member", path: "/" + id, selects: func(t ticket) bool { return t.ID == id }})
	}
	return all
}

// compare reads the batch that the visible rows require, if any. With reopen, it reads a first result instead.
func (q *modelQuery) compare(t *testing.T, worlds []*liveWorld, visible tickets, reopen bool) {
	if reopen {
		for _, c := range q.clients {
			c.Body.Close()
		}
		q.clients, q.result = []*liveClient{worlds[0].follow(q.caller, q.path), worlds[1].follow(q.caller, q.path)}, nil
	}
	want := q.advance(visible)
	if want == "" {
		return
	}
	one, two := q.clients[0].want(want).text.String(), q.clients[1].want(want).text.String()
	if one != two || strings.Contains(one, marker) {
		t.Fatalf("%s as %s:\none %s\ntwo %s", q.path, q.caller, one, two)
	}
}

// advance returns the batch that leads to the result of some rows.
func (q *modelQuery) advance(visible tickets) string {
	next := map[string]string{}
	for id, row := range visible {
		if q.selects(row) {
			next[id] = row.Status + map[string]string{"member": row.Note + strconv.Itoa(row.Revision)}[q.caller]
		}
	}
	var events []string
	ids := slices.Sorted(maps.Keys(next))
	if q.result == nil {
		events = append(events, "start ["+strings.Join(ids, " ")+"]")
	}
	for _, id := range slices.Sorted(maps.Keys(q.result)) {
		if next[id] == "" {
			events = append(events, "remove "+id)
		}
	}
	for _, id := range ids {
		if next[id] != q.result[id] {
			events = append(events, "put "+id)
		}
	}
	q.result = next
	return strings.Join(events, "; ")
}
