package reads

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// marker is part of every text that a member or a guest must not see.
const marker = "MARKER"

const ticketsYAML = `
view: tickets
from: public.support_requests
fields:
  id: {as: keyword}
  tenant: {as: keyword}
  owner: {as: keyword}
  status: {as: keyword}
  note:
  secret: {as: keyword}
  revision:
version: revision
search: {}
cache: {lookups: [status, [tenant, status], secret, batch]}
`

const ticketRules = `access:
  - {rule: manager, when: "user.role == 'manager'", rows: {tenant: user.tenant}, fields: all}
  - {rule: member, when: "user.role == 'member'", rows: {tenant: user.tenant, owner: user.id}, fields: [id, tenant, status, note, revision]}
  - {rule: guest, when: "has(user.tenant)", rows: {tenant: user.tenant, owner: user.id}, fields: [id, status]}
`

// compileTickets compiles a view of the table of tickets, and its rules.
func compileTickets(t *testing.T, yaml string) (*views.View, *rules.Set) {
	t.Helper()
	table := &row.Schema{OID: 16500, Namespace: "public", Name: "support_requests", Key: []int{0}, Identity: 'd'}
	for _, name := range []string{"id", "tenant", "owner", "status", "note", "secret", "batch"} {
		table.Columns = append(table.Columns, row.Column{Name: name, Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}, NotNull: true})
	}
	table.Columns = append(table.Columns, row.Column{Name: "revision", Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, NotNull: true})
	table.Columns = append(table.Columns, row.Column{Name: "form", Type: row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}})
	defs, err := views.Parse("tickets.yaml", []byte(yaml))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{table})
	must(t, err)
	return compiled[0], rules.New(defs[0].Rules())
}

// ticketCallers has the principals by their credentials.
type ticketCallers map[string]*access.Principal

func (c ticketCallers) Authenticate(_ context.Context, credential string) (*access.Principal, error) {
	if p := c[credential]; p != nil {
		return p, nil
	}
	return nil, &access.Refusal{Reason: "the key is not known"}
}

var ticketUsers = ticketCallers{
	"manager":   {Name: "manager", Claims: map[string]any{"role": "manager", "tenant": "acme"}},
	"member":    {Name: "member", Claims: map[string]any{"role": "member", "tenant": "acme", "id": "ada"}},
	"guest":     {Name: "guest", Claims: map[string]any{"tenant": "acme", "id": "ada"}},
	"limited":   {Name: "limited", Claims: map[string]any{"tenant": "acme", "id": "ada"}, Limits: access.Limits{Concurrent: 16}},
	"nobody":    {Name: "nobody", Claims: map[string]any{}},
	"reader":    {Name: "reader", Scopes: []access.Scope{access.Read.Of("tickets"), access.Read.Of("removed")}},
	"inspector": {Name: "inspector", Scopes: []access.Scope{access.Inspect}},
	"admin":     {Name: "admin", Scopes: []access.Scope{access.Admin}},
}

// ticket is a document of the view tickets.
type ticket struct {
	ID       string `json:"id"`
	Tenant   string `json:"tenant"`
	Owner    string `json:"owner"`
	Status   string `json:"status"`
	Note     string `json:"note"`
	Secret   string `json:"secret"`
	Revision int    `json:"revision"`

	// Only linkedTickets has these.
	Cost    int            `json:"cost,omitempty"`
	Links   []ticketLink   `json:"links,omitempty"`
	Answers map[string]int `json:"answers,omitempty"`
	Grades  map[string]int `json:"grades,omitempty"`

	failure error // why it cannot be composed
}

// adas returns a ticket that all users of acme may read.
func adas(id string) ticket {
	return ticket{ID: id, Tenant: "acme", Owner: "ada", Status: "open", Note: "note " + id, Secret: marker, Revision: 3}
}

// foreign returns a ticket of another tenant.
func foreign(id string) ticket {
	return ticket{ID: id, Tenant: marker, Owner: "ada", Status: "open", Note: marker, Secret: marker, Revision: 3}
}

// tickets has the rows of the source by id.
type tickets map[string]ticket

func ticketsOf(list ...ticket) tickets {
	all := tickets{}
	for _, t := range list {
		all[t.ID] = t
	}
	return all
}

func (t ticket) document(v *views.View) views.Document {
	body, _ := json.Marshal(t) // texts and numbers
	doc := views.Document{ID: t.ID, Body: body}
	if settings := v.Embedding(); settings != nil && t.Revision == 1 {
		doc.Vector.Pending = true
	} else if settings != nil {
		doc.Vector.Values = embedtest.Vector(settings.Template().Text(body), settings.Dimensions)
	}
	values := map[string]string{"tenant": t.Tenant, "status": t.Status, "secret": t.Secret, "batch": "b1"}
	for _, l := range v.Cache().Lookups {
		var parts []string
		for _, field := range l.Fields {
			parts = append(parts, values[field])
		}
		doc.Lookups = append(doc.Lookups, l.Value(parts...))
	}
	return doc
}

func (all tickets) compose(v *views.View, ids []string) ([]views.Document, error) {
	docs := make([]views.Document, len(ids))
	for i, id := range ids {
		if t, ok := all[id]; t.failure != nil {
			return nil, t.failure
		} else if ok {
			docs[i] = t.document(v)
		}
	}
	return docs, nil
}

// stored returns the documents that a sink has, ordered by id.
func (all tickets) stored(v *views.View) (docs []views.Document) {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if all[id].failure == nil {
			docs = append(docs, all[id].document(v))
		}
	}
	return docs
}

// The offsets of a ruledWorld. The sink is at 0/10, and the mirror at 0/20.
const (
	sinkOffset   event.Offset = 10
	mirrorOffset event.Offset = 20
)

// ruledWorld is a world that also has the view tickets, with rules.
type ruledWorld struct {
	*world
	*apitest.Projector
	view   *views.View
	rows   tickets
	mirror *mirror.Mirror
	rules  atomic.Pointer[rules.Set]
	down   atomic.Pointer[error] // the error of every read of the sink in memory
}

// ticketSink stores the documents of a world, and returns the view that reads them.
type ticketSink func(w *ruledWorld) *View

func newRuledWorld(t *testing.T, sink ticketSink, rows tickets) *ruledWorld {
	t.Helper()
	w := &ruledWorld{Projector: apitest.NewProjector("tickets.cache"), rows: rows}
	w.Reported.View = "tickets"
	w.setRules(t, ticketRules)
	w.view, _ = compileTickets(t, ticketsYAML+ticketRules)
	w.world = newWorld(t, func(cfg *route.Config, parts *ServerParts) {
		cfg.Access, cfg.Rules, w.mirror = ticketUsers, w.rulesOf, parts.Mirror
	})
	w.server.mirrorReads.sinkReads.patience = time.Hour // so that a busy machine does not change where answers come from
	w.Advance(0x10, sinkOffset)
	must(t, w.mirror.Begin().Commit(mirrorOffset, 0x20, true))
	must(t, w.server.views.Put(sink(w)))
	for _, one := range rows {
		if one.failure != nil {
			w.park(one.ID)
		}
	}
	return w
}

// withAlternatives lets members also read the first three revisions of Bob's tickets. Guests read all of his, by a
// rule without alternatives.
func withAlternatives(section string) string {
	section = strings.Replace(section, "owner: user.id}",
		`any: [{owner: user.id}, {owner: "'bob'", any: [{revision: "[1, 2]"}, {revision: 3}]}, {secret: user.absent}]}`, 1)
	return strings.Replace(section, "owner: user.id}, fields", `owner: "[user.id, 'bob']"}, fields`, 1)
}

func (w *ruledWorld) setRules(t *testing.T, section string) {
	_, set := compileTickets(t, ticketsYAML+section)
	w.rules.Store(set)
}

func (w *ruledWorld) rulesOf(view string) *rules.Set {
	if view != "tickets" {
		return nil
	}
	return w.rules.Load()
}

// park adds a dead letter that is newer than the document in the sink.
func (w *ruledWorld) park(id string) {
	letter := deadletter.Letter{Projector: "tickets.cache", View: "tickets", DocumentID: id, Offset: mirrorOffset, Reason: marker}
	must(w.t, w.letters.Park(w.t.Context(), letter))
}

func (w *ruledWorld) Compose(_ context.Context, ids []string) (projectors.Composed, error) {
	docs, err := w.rows.compose(w.view, ids)
	at, _ := w.mirror.Progress()
	return projectors.Composed{Documents: docs, Progress: at, Hash: w.view.Hash()}, err
}

// inMemory is a sink that behaves like Redis: it composes the documents that it lacks.
func inMemory(w *ruledWorld) *View {
	stored := w.rows.stored(w.view)
	get := func(id string) (query.Document, error) {
		if err := w.down.Load(); err != nil {
			return query.Document{}, *err
		}
		docs, err := w.rows.compose(w.view, []string{id})
		if err != nil {
			return query.Document{}, err
		}
		if docs[0].Body == nil {
			return query.Document{ID: id}, query.ErrNotFound
		}
		return query.Document{ID: id, Body: docs[0].Body, Version: sinkOffset}, nil
	}
	lookup := func(lookup, value, after string, limit int) (page query.Page, _ error) {
		if err := w.down.Load(); err != nil {
			return page, *err
		}
		index := slices.IndexFunc(w.view.Cache().Lookups, func(l views.Lookup) bool { return l.Name() == lookup })
		for _, d := range stored {
			if d.ID <= after || d.Lookups[index] != value {
				continue
			}
			if len(page.Documents) == limit {
				page.Next = page.Documents[limit-1].ID
				break
			}
			page.Documents = append(page.Documents, query.Document{ID: d.ID, Body: d.Body, Version: sinkOffset})
		}
		return page, nil
	}
	return &View{Definition: w.view, Cache: &CacheSink{Documents: &apitest.Documents{OnGet: get, OnLookup: lookup}, Projector: w}}
}

// as sends a GET with the credential of a caller. A path that does not begin with /v1/ continues that of tickets.
func (w *ruledWorld) as(caller, path string, headers ...string) reply {
	w.t.Helper()
	if !strings.HasPrefix(path, "/v1/") {
		path = "/v1/views/tickets" + path
	}
	return w.get(path, append(headers, "Authorization", "Bearer "+caller)...)
}

// syncAs sends the body of a sync.
func (w *ruledWorld) syncAs(caller, body string) reply {
	w.t.Helper()
	return w.send(http.MethodPost, "/v1/views/tickets/sync", body, "Authorization", "Bearer "+caller, "Content-Type", "application/json")
}

// observed returns all that a caller can see of an answer, except for times.
func observed(status int, header http.Header, body []byte) string {
	header = header.Clone()
	header.Del("Date")
	if header.Get("Lanternist-Staleness-Ms") != "" {
		header.Set("Lanternist-Staleness-Ms", "some")
	}
	return fmt.Sprintf("%d %v %s", status, header, body)
}

func (r reply) observed() string { return observed(r.StatusCode, r.Header, r.body) }
