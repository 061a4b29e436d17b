package reads

import (
	"context"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const (
	// membersYAML takes each order for a member, and its status for the member's tenant.
	membersYAML = "view: members\nfrom: public.orders\nfields: {tenant: {column: status}, visits: {column: customer_id}}\ncache: {}\n"
	memberRules = `access: [{rule: member, when: "has(user.tenant)", rows: {tenant: user.tenant}, fields: [id, status, note]}]`
)

// claimsWorld is a liveWorld in which ada and bob have claims from the mirror. Ada begins as a member of acme.
type claimsWorld struct {
	*liveWorld
	table   *row.Schema
	callers ticketCallers
	paused  atomic.Bool
}

func newClaimsWorld(t *testing.T, change ...func(*route.Config)) *claimsWorld {
	w := &claimsWorld{liveWorld: newLiveWorld(t, followedInMemory, change...)}
	s := w.server
	var err error
	w.table, err = w.world.registry.Register(t.Context(), apitest.OrdersSchema)
	must(t, err)
	must(t, s.parts.Mirror.StartLoad(w.table, nil))
	must(t, s.parts.Mirror.FinishLoad(t.Context(), w.table.OID))
	defs, err := views.Parse("members.yaml", []byte(membersYAML))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{w.table})
	must(t, err)
	s.views.wait, s.views.claims = s.wait, rules.NewClaimsStore(s.parts.Mirror, s.parts.Journal, func(string) (rules.ClaimsSource, error) {
		if w.paused.Load() {
			return rules.ClaimsSource{}, errors.New(marker)
		}
		return rules.ClaimsSource{View: compiled[0], Declared: defs[0]}, nil
	}, quiet)
	from, _ := access.NewClaimsFrom("members", "user.id", []string{"tenant"})
	w.apply(t, memberRules, func(callers ticketCallers) {
		for _, name := range []string{"ada", "bob"} {
			callers[name] = &access.Principal{Name: name, Claims: map[string]any{"id": name}, ClaimsFrom: from}
		}
		w.callers = callers
	})
	w.member(event.Insert, "ada", "acme", "0")
	w.write(adas("1"))
	return w
}

// member commits a change of a member. The transactions end at 0/100, 0/200, …
func (w *claimsWorld) member(op event.Op, id, tenant, visits string) {
	at, _ := w.server.parts.Mirror.Progress()
	tx := event.Transaction{XID: uint32(at.LSN + 1), CommitLSN: at.LSN + 0x80, EndLSN: at.LSN + 0x100, CommitTime: commitTime}
	ev := event.Event{Transaction: &tx, Op: op, Schema: w.table, After: row.Of(&id, &visits, &tenant)}
	batch := w.server.parts.Mirror.Begin()
	must(w.t, batch.Apply(&ev))
	offset, err := w.journal.Append(w.t.Context(), []journal.Part{{Transaction: tx, Complete: true, Events: []event.Event{ev}}})
	must(w.t, err)
	w.passTo(offset)
	must(w.t, batch.Commit(offset, tx.EndLSN, true))
}

// passTo lets the view pass changes that do not concern it.
func (w *claimsWorld) passTo(offset event.Offset) {
	at, _ := w.Watermark()
	w.Advance(at.LSN, offset)
}

func (w *claimsWorld) read(caller, query string) reply {
	return w.ask(http.MethodGet, caller, "/v1/views/tickets/1"+query)
}

func (w *claimsWorld) documentOf(caller string) *rules.ClaimsDocument {
	d, err := w.server.views.claims.Get(w.t.Context(), w.callers[caller])
	must(w.t, err)
	return d
}

func TestClaimsChangeDuringRead(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	w.read("ada", "").want(t, 200)
	sink := w.served.Cache.Documents.(*apitest.Documents)
	get, remove := sink.OnGet, sync.OnceFunc(func() { w.member(event.Update, "ada", "other", "0") })
	sink.OnGet = func(id string) (query.Document, error) {
		remove()
		return get(id)
	}
	w.read("ada", "").want(t, 404)
}

func TestClaimsWaitForToken(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]func(w *claimsWorld){
		"id":     func(w *claimsWorld) { w.read("bob", "?after=0/200&wait=20s").want(w.t, 200) },
		"ticket": func(w *claimsWorld) { w.ticketFor("bob", "?after=0/200&wait=20s") },
		"stream": func(w *claimsWorld) { w.follow("bob", "?after=0/200&wait=20s").want("start [1]; put 1") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newClaimsWorld(t)
			w.Advance(0x200, w.journal.Head().Offset)
			w.read("bob", "").want(t, 404)
			w.read("bob", "?after=0/200&wait=0s").want(t, 504)
			w.source.OnRequest = sync.OnceFunc(func() { w.member(event.Insert, "bob", "acme", "0") })
			read(w)
		})
	}
}

// Without Store.Run nothing wakes the stream, so only its check before each write keeps the later change back.
func TestClaimsAreCheckedBeforeEachBatch(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	stream := w.follow("ada", "?status=open").want("start [1]; put 1")
	w.member(event.Update, "ada", "acme", "1")
	w.write(adas("2"))
	stream.want("put 2")
	w.member(event.Update, "ada", "other", "1")
	w.write(adas("3"))
	stream.want("start []")
}

func TestClaimsWakeStream(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { w.server.views.claims.Run(ctx) })
	stream := w.follow("ada", "?status=open").want("start [1]; put 1")
	w.member(event.Update, "ada", "other", "0")
	stream.want("start []")
	w.member(event.Update, "ada", "acme", "0")
	stream.want("start [1]; put 1")
	w.paused.Store(true)
	if answer := w.read("ada", "").want(t, 503); strings.Contains(string(answer.body), marker) {
		t.Errorf("the answer has the reason: %s", answer.body)
	}
	stream.want("problem 503; end")
}

func TestClaimsOfOthersStay(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	ada, bob := w.documentOf("ada"), w.documentOf("bob")
	w.member(event.Insert, "bob", "acme", "0")
	if bob.IsCurrent(t.Context()) || !ada.IsCurrent(t.Context()) || w.documentOf("ada") != ada {
		t.Error("a new member must invalidate only its own document")
	}
	unused := weak.Make(w.documentOf("bob"))
	devstack.Eventually(t, livePatience, func() error {
		if runtime.GC(); unused.Value() != nil {
			return errors.New("the store keeps a document that no caller uses")
		}
		return nil
	})
}

func TestClaimsNeedLoadedAndRecentRows(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t, func(cfg *route.Config) { cfg.MaxStaleness = func() time.Duration { return time.Hour } })
	whoami := func(status int) { w.ask(http.MethodGet, "ada", route.WhoamiPath).want(t, status) }
	clock := w.server.views.clock
	clock.began.Store(new(time.Now().Add(-2 * time.Hour)))
	clock.add(logMark{0x10, time.Now().Add(-2 * time.Hour)})
	whoami(503)
	clock.add(logMark{0x10, time.Now()})
	whoami(200)
	w.read("ada", "").want(t, 200)
	must(t, w.server.parts.Mirror.StartLoad(w.table, nil))
	w.read("ada", "").want(t, 503)
}

// doubt begins or ends the doubt about a table.
func (w *claimsWorld) doubt(oid uint32, open bool, noticed time.Time) {
	at, _ := w.server.parts.Mirror.Progress()
	batch := w.server.parts.Mirror.Begin()
	batch.Note(mirror.DoubtNote{Tables: []uint32{oid}, Open: open, Noticed: noticed})
	tx := event.Transaction{CommitLSN: at.LSN + 0x80, EndLSN: at.LSN + 0x100, CommitTime: commitTime, Recovered: true}
	offset, err := w.journal.Append(w.t.Context(), []journal.Part{{Transaction: tx, Complete: true}})
	must(w.t, err)
	w.passTo(offset)
	must(w.t, batch.Commit(offset, tx.EndLSN, true))
}

func TestClaimsInDoubt(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	stream := w.follow("ada", "?status=open").want("start [1]; put 1")
	earlier := time.Now().Add(-time.Minute)
	w.doubt(w.table.OID+1000, true, earlier)
	w.read("ada", "").want(t, 200)

	w.doubt(w.table.OID, true, earlier)
	w.write(adas("2"))
	stream.want("problem 503; end")
	w.read("ada", "").want(t, 503)
	w.doubt(w.table.OID, false, earlier)
	w.read("ada", "").want(t, 200)
}

func TestClaimsWaitForComparison(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	old := w.documentOf("ada")
	w.doubt(w.table.OID, true, time.Now().Add(time.Hour)) // it stays recent on a slow machine
	var comparing sync.WaitGroup
	comparing.Go(func() {
		select {
		case <-old.Changed(): // the read has found the doubt
			w.member(event.Update, "ada", "other", "0")
			w.doubt(w.table.OID, false, time.Time{})
		case <-t.Context().Done():
		}
	})
	t.Cleanup(comparing.Wait)
	w.read("ada", "").want(t, 404)
}

func TestClaimsAreDecidedOnce(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	decide := func() *decision {
		d, _, err := w.server.views.decide(t.Context(), w.callers["ada"], w.served)
		must(t, err)
		return d
	}
	first := decide()
	if w.member(event.Insert, "bob", "acme", "0"); decide() != first {
		t.Error("the rules were evaluated again")
	}
}

func TestClaimsThatKeepChanging(t *testing.T) {
	t.Parallel()
	for changes, answered := range map[int]bool{8: true, 9: false, 800: false} {
		w, reads := newClaimsWorld(t), 0
		_, err := readView(access.NewContext(t.Context(), w.callers["ada"]), w.server.views, "tickets", func(*viewReader) (*int, error) {
			if reads++; reads <= changes {
				w.member(event.Update, "ada", strings.Repeat("t", reads), "0")
			}
			return &reads, nil
		})
		if p, _ := errors.AsType[*route.Problem](err); reads != 9 || answered != (err == nil) || !answered && (p == nil || p.Status != 503) {
			t.Errorf("after %d changes: %d reads, and %v", changes, reads, err)
		}
	}
}

// An UPDATE gives Ada's tenant the name acme, which the documents of the sink still have for another one.
func TestUpdatedClaimsWaitForDocuments(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	w.member(event.Insert, "bob", "acme", "0")
	w.member(event.Update, "ada", "other", "0")
	w.member(event.Update, "ada", "acme", "0")
	at, _ := w.server.parts.Mirror.Progress()
	w.Advance(at.LSN-1, at.Offset-1)
	w.read("ada", "").want(t, 503)
	w.Advance(at.LSN, at.Offset)
	w.read("ada", "").want(t, 200)
}
