package reads

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// pastTicketsYAML has a hidden field that fails for the revision 0.
var pastTicketsYAML = strings.Replace(ticketsYAML, "  revision:\n", "  revision:\n  share: {cel: \"100 / row.revision\"}\n", 1)

const pastTicketRules = `access:
  - {rule: member, when: "user.role == 'member'", rows: {tenant: user.tenant, owner: user.id}, fields: [id, status, note], history: true}
  - {rule: manager, when: "user.role == 'manager'", rows: {tenant: user.tenant}, fields: all}
`

// pastWorld is a ruledWorld with a journal of tickets. Its n-th transaction commits at n*0x100, in the n-th second.
type pastWorld struct {
	*ruledWorld
	table   *row.Schema
	commits int
}

func newPastWorld(t *testing.T, bounds history.Config) *pastWorld {
	w := &pastWorld{ruledWorld: &ruledWorld{Projector: apitest.NewProjector("tickets.cache"), rows: tickets{}}}
	w.Reported.View = "tickets"
	w.setRules(t, pastTicketRules)
	w.view, _ = compileTickets(t, pastTicketsYAML)
	w.world = newWorld(t, func(cfg *route.Config, p *ServerParts) {
		cfg.Access, cfg.Rules, w.mirror = ticketUsers, w.rulesOf, p.Mirror
		p.AsOf = asof.New(asof.Config{Epoch: epoch}, asof.Parts{Journal: p.Journal, Mirror: p.Mirror, Source: quietSource{}}, quiet)
		p.History = history.New(bounds, p.AsOf, p.Journal, p.Mirror)
	})
	var err error
	w.table, err = w.registry.Register(t.Context(), w.view.Root())
	must(t, err)
	must(t, w.mirror.StartLoad(w.table, nil))
	must(t, w.mirror.FinishLoad(t.Context(), w.table.OID))
	return w
}

// write commits a transaction that stores a ticket. A ticket without a tenant is deleted.
func (w *pastWorld) write(t ticket) {
	values := map[string]string{
		"id": t.ID, "tenant": t.Tenant, "owner": t.Owner, "status": t.Status, "note": t.Note, "secret": t.Secret, "revision": strconv.Itoa(t.Revision),
	}
	var columns []*string
	for _, c := range w.table.Columns {
		columns = append(columns, new(values[c.Name]))
	}
	ev := event.Event{Op: event.Insert, After: row.Of(columns...)}
	if _, exists := w.rows[t.ID]; exists {
		ev.Op = event.Update
	}
	if w.rows[t.ID] = t; t.Tenant == "" {
		ev = event.Event{Op: event.Delete, Before: ev.After}
		delete(w.rows, t.ID)
	}
	w.commit(ev)
}

// commit appends a transaction with one event of the table. Its id and its context differ in every world.
func (w *pastWorld) commit(ev event.Event) {
	w.commits++
	lsn := pglogrepl.LSN(w.commits * 0x100)
	tx := event.Transaction{XID: 1 + rand.Uint32N(1e9), CommitLSN: lsn, EndLSN: lsn + 0x30, CommitTime: commitTime.Add(time.Duration(w.commits) * time.Second)}
	said := event.Event{Transaction: &tx, Op: event.Message, Prefix: event.ContextPrefix}
	said.Content = fmt.Appendf(nil, `{"correlation_id":%[1]q,"causation_id":%[1]q,"user":%[1]q}`, marker)
	ev.Schema, ev.Transaction, ev.Ordinal = w.table, &tx, 1
	b := w.mirror.Begin()
	must(w.t, b.Apply(&ev))
	offset, err := w.journal.Append(w.t.Context(), []journal.Part{{Transaction: tx, Complete: true, Events: []event.Event{said, ev}}})
	must(w.t, err)
	must(w.t, b.Commit(offset, tx.EndLSN, true))
}

// serve gives the sink the present tickets.
func (w *pastWorld) serve() {
	w.mirror.Advance(0x9000)
	w.Advance(0x9000, sinkOffset)
	must(w.t, w.server.views.Put(inMemory(w.ruledWorld)))
}

// pastIDs bounds the ids of random tickets, and pastCommits is the number of their transactions.
const pastIDs, pastCommits = 6, 100

// pastStep is what Ada sees of a transaction. Without an id she sees nothing, and without a status the ticket goes.
type pastStep struct{ id, status string }

// visibleSteps returns the changes of Ada's tickets, which are the same in both worlds. Ticket 0 is hers in the end, and
// ticket 1 is not.
func visibleSteps(random *rand.Rand) (steps []pastStep) {
	now := map[string]string{}
	add := func(step pastStep) {
		if now[step.id] == step.status {
			step = pastStep{}
		}
		now[step.id], steps = step.status, append(steps, step)
	}
	for range pastCommits - 2 {
		if random.IntN(2) == 0 {
			add(pastStep{})
		} else {
			add(pastStep{strconv.Itoa(random.IntN(pastIDs)), oneOf(random, "", "open", "done", "late")})
		}
	}
	add(pastStep{"0", "open"})
	add(pastStep{"1", ""})
	return steps
}

// replay commits the steps with random hidden data: secrets, and where a ticket is while Ada does not see it.
func (w *pastWorld) replay(random *rand.Rand, steps []pastStep) {
	status := map[string]string{}
	for _, step := range steps {
		if step.id == "" {
			step.id = strconv.Itoa(random.IntN(pastIDs + 1))
			step.status = status[step.id]
		}
		status[step.id] = step.status
		t := adas(step.id)
		t.Owner = oneOf(random, "ada", "bob")
		t.Status, t.Secret, t.Revision = step.status, marker+strings.Repeat("!", random.IntN(200)), 1+random.IntN(3)
		if step.status == "" {
			t.Status, t.Note = oneOf(random, "open", marker), marker
			switch _, exists := w.rows[t.ID]; {
			case exists && random.IntN(4) == 0:
				t.Tenant = ""
			case random.IntN(3) == 0:
				t = failed(t, views.ErrEvaluate)
				t.Revision = 0
			case random.IntN(2) == 0:
				t.Owner = marker
			default:
				t.Tenant = marker
			}
		}
		w.write(t)
	}
	w.serve()
}

// randomPastRead returns the path of a request for earlier states.
func randomPastRead(random *rand.Rand) string {
	moment := func() string {
		n := random.IntN(pastCommits + 2)
		return oneOf(random, pglogrepl.LSN(n*0x100+1).String(), commitTime.Add(time.Duration(n)*time.Second).Format(time.RFC3339Nano))
	}
	query, path := url.Values{}, "/"+strconv.Itoa(random.IntN(pastIDs+1))
	sometimes := func(name, value string) {
		if random.IntN(3) == 0 {
			query.Set(name, value)
		}
	}
	switch random.IntN(4) {
	case 0:
		query.Set("as_of", moment())
		sometimes("fields", oneOf(random, "id,note", "secret"))
	case 1:
		path += "/diff"
		query.Set("from", moment())
		sometimes("to", moment())
	default:
		path += "/history"
		query.Set("limit", strconv.Itoa(random.IntN(4)))
		sometimes("from", moment())
		sometimes("to", moment())
		sometimes("documents", "true")
		sometimes("cursor", strconv.Itoa(random.IntN(pastCommits)<<16+random.IntN(3)))
	}
	return path + "?" + query.Encode()
}

// TestNonInterferenceOfThePast sends the same requests to two servers whose journals differ only in what Ada may not see.
func TestNonInterferenceOfThePast(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	steps, bounds := visibleSteps(random), history.Config{Page: 200, Time: time.Hour} // so that bytes end pages too
	one, two := newPastWorld(t, bounds), newPastWorld(t, bounds)
	one.setRules(t, withAlternatives(pastTicketRules))
	two.rules.Store(one.rules.Load())
	one.replay(random, steps)
	two.replay(random, steps)
	statuses := map[int]int{}
	for range 400 {
		path := randomPastRead(random)
		a, b := one.as("member", path), two.as("member", path)
		if a.observed() != b.observed() || strings.Contains(a.observed(), marker) || strings.Contains(a.observed(), one.table.Name) {
			t.Fatalf("%s:\none %s\ntwo %s", path, a.observed(), b.observed())
		}
		statuses[a.StatusCode]++
	}
	if statuses[200] == 0 || statuses[404] == 0 || statuses[200]+statuses[404]+statuses[422] != 400 {
		t.Errorf("the answers by status: %v", statuses)
	}
	for _, limit := range []int{1, 2, 50} {
		wantSame(t, "all pages", fmt.Sprint(one.changesOf("0", limit)), fmt.Sprint(changesIn(steps, "0")))
	}
}

// changesIn returns the changes of a ticket that Ada must see, the newest first.
func changesIn(steps []pastStep, id string) (changes []string) {
	before := ""
	for i, step := range steps {
		if step.id != id {
			continue
		}
		change, document := "updated", fmt.Sprintf(`{"id":%q,"status":%q,"note":"note %s"}`, id, step.status, id)
		if before == "" {
			change = "created"
		} else if step.status == "" {
			change, document = "deleted", "null"
		}
		changes, before = append(changes, fmt.Sprintf("%s@%s %s %s", pglogrepl.LSN((i+1)*0x100+0x30), epoch, change, document)), step.status
	}
	slices.Reverse(changes)
	return changes
}

// changesOf reads all pages of a ticket's history as Ada.
func (w *pastWorld) changesOf(id string, limit int) (changes []string) {
	for cursor := ""; ; {
		page := into[wire.DocumentHistory](w.t, w.as("member", fmt.Sprintf("/%s/history?documents=true&limit=%d%s", id, limit, cursor)).want(w.t, 200))
		if len(page.Changes) == 0 || len(page.Changes) > limit {
			w.t.Fatalf("a page has %d changes", len(page.Changes))
		}
		for _, c := range page.Changes {
			changes = append(changes, fmt.Sprintf("%s %s %s", c.Position, c.Change, c.Document))
		}
		if cursor = "&cursor=" + page.Cursor; page.Cursor == "" {
			return changes
		}
	}
}

var pastReads = []string{"/history", "/diff?from=0/101", "?as_of=0/201"}

func TestPastNeedsPermission(t *testing.T) {
	w := newPastWorld(t, history.Config{Time: time.Hour})
	for _, one := range []ticket{adas("1"), adas("2"), foreign("2")} {
		w.write(one)
	}
	w.serve()
	w.freeze("january", "tickets")
	for _, read := range pastReads {
		own := w.as("member", "/1"+read).want(t, 200)
		wantSame(t, "Cache-Control", own.Header.Get("Cache-Control"), "private, no-cache")
		w.as("manager", "/1"+read).want(t, 403)
		w.as("manager", "/9"+read).want(t, 403)
		w.as("nobody", "/1"+read).want(t, 404)
		w.as("member", "/v1/views/january/1"+read).want(t, 403)
		w.as("reader", "/2"+read).want(t, 200)

		// Ticket 2 was Ada's.
		forbidden, missing := w.as("member", "/2"+read).want(t, 404), w.as("member", "/9"+read)
		wantSame(t, read, forbidden.observed(), strings.Replace(missing.observed(), `\"9\"`, `\"2\"`, 1))
		wantSame(t, read, string(forbidden.body), string(w.as("member", "/2").body))
	}
	w.down.Store(new(query.ErrUnavailable)) // as on a node that does not hold the view
	w.as("member", "/1/history").want(t, 200)
	w.as("member", "/2/history").want(t, 404)
	w.as("member", "/1/sources").want(t, 403)

	const path = "/1?as_of=0/201"
	tag := w.as("member", path).Header.Get("ETag")
	w.as("member", path, "If-None-Match", tag).want(t, 304)
	wantSame(t, "fields", strings.TrimSpace(string(w.as("member", path+"&fields=id", "If-None-Match", tag).want(t, 200).body)), `{"id":"1"}`)
	w.setRules(t, strings.Replace(pastTicketRules, "status, note", "status", 1))
	w.as("member", path, "If-None-Match", tag).want(t, 200)
	w.setRules(t, strings.Replace(pastTicketRules, "history: true", "history: false", 1))
	w.as("member", path, "If-None-Match", "*").want(t, 403)
}

func TestRestrictedPastHasFixedTexts(t *testing.T) {
	truncated, bounded := newPastWorld(t, history.Config{Time: time.Hour}), newPastWorld(t, history.Config{Events: 1, Time: time.Hour})
	for _, w := range []*pastWorld{truncated, bounded} {
		w.write(foreign("2"))
		w.write(foreign("3"))
		w.commit(event.Event{Op: event.Truncate})
		w.write(adas("1"))
		w.serve()
		page := into[wire.DocumentHistory](t, w.as("member", "/1/history").want(t, 200))
		wantSame(t, "the end", page.End+"; "+page.EndSummary, "older changes are not known; Older changes are not known.")
		for path, want := range map[string]string{
			"/1?as_of=0/101":                 `"status":410,"detail":"that moment is not available","code":"history_unavailable"}`,
			"/1/diff?from=0/101":             `"status":410,"detail":"that moment is not available","code":"history_unavailable"}`,
			"/1?as_of=0/401@1-1":             `"status":410,"detail":"that moment is not available","code":"history_unavailable"}`,
			"/1?as_of=2999-01-01T00:00:00Z":  `"message":"that moment has not been reached"`,
			"/1/history?from=0/401&to=0/101": `"message":"the range ends before it begins"`,
		} {
			if got := string(w.as("member", path).body); !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %s", path, got, want)
			}
		}
	}
}
