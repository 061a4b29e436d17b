package reads

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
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
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

// quietSource is a source at which nothing happens any more.
type quietSource struct{}

func (quietSource) Now(context.Context) (time.Time, pglogrepl.LSN, error) {
	return commitTime.Add(time.Hour), 0x9000, nil
}

func (quietSource) RequestKeepalive() {}

// TestHistoryOfNothing asks what changed a document that never existed, and one that exists and has not changed.
func TestHistoryOfNothing(t *testing.T) {
	w := remembering(t)
	w.docs.OnGet = func(id string) (query.Document, error) {
		if id == "8" {
			return query.Document{ID: id, Body: []byte(`{}`)}, nil
		}
		return query.Document{}, query.ErrNotFound
	}
	if got := string(w.get("/v1/views/orders/nonsense/history").want(t, 404).body); !strings.Contains(got, "or a where excludes it") {
		t.Errorf("no likely cause: %s", got)
	}
	w.get("/v1/views/orders/8/history").want(t, 200)
	w.get("/v1/views/orders/7/history").want(t, 200) // it was deleted
}

// remembering returns a server whose journal has the insert, the update and the delete of order 7: at 0/1000, 0/2000
// and 0/3000, a minute apart.
func remembering(t *testing.T) *world {
	t.Helper()
	var m *mirror.Mirror
	w := newWorld(t, func(_ *route.Config, p *ServerParts) {
		m = p.Mirror
		p.AsOf = asof.New(asof.Config{Epoch: epoch}, asof.Parts{Journal: p.Journal, Mirror: m, Source: quietSource{}}, quiet)
		p.History = history.New(history.Config{}, p.AsOf, p.Journal, m)
	})
	schema, err := w.registry.Register(t.Context(), apitest.OrdersSchema)
	must(t, err)
	must(t, m.StartLoad(schema, nil))
	must(t, m.FinishLoad(t.Context(), schema.OID))
	id, customer, paid, shipped := "7", "3", "paid", "shipped"
	for n, ev := range []event.Event{
		{Op: event.Insert, After: row.Of(&id, &customer, &paid)},
		{Op: event.Update, After: row.Of(&id, &customer, &shipped)},
		{Op: event.Delete, Before: row.Of(&id, nil, nil)},
	} {
		lsn := pglogrepl.LSN((n + 1) * 0x1000)
		tx := event.Transaction{XID: uint32(701 + n), CommitLSN: lsn, EndLSN: lsn + 0x30, CommitTime: commitTime.Add(time.Duration(n+1) * time.Minute)}
		said := event.Event{Transaction: &tx, Op: event.Message, Prefix: event.ContextPrefix, Content: fmt.Appendf(nil, `{"correlation_id":"c%d","user_id":5}`, n)}
		ev.Schema, ev.Transaction, ev.Ordinal = schema, &tx, 1
		b := m.Begin()
		must(t, b.Apply(&ev))
		offset, err := w.journal.Append(t.Context(), []journal.Part{{Transaction: tx, Complete: true, Events: []event.Event{said, ev}}})
		must(t, err)
		must(t, b.Commit(offset, tx.EndLSN, true))
	}
	m.Advance(0x9000)
	return w
}

func TestPastDocument(t *testing.T) {
	w := remembering(t)
	for at, want := range map[string]string{
		"0/1001":                  `{"id":"7","customer_id":3,"status":"paid"}`,
		"0/2000@" + epoch:         `{"id":"7","customer_id":3,"status":"paid"}`,
		"0/3000":                  `{"id":"7","customer_id":3,"status":"shipped"}`,
		"2026-11-20T23:06:59.99Z": `{"id":"7","customer_id":3,"status":"shipped"}`,
	} {
		r := w.get("/v1/views/orders/7?as_of="+url.QueryEscape(at)).want(t, http.StatusOK)
		if string(r.body) != want || r.Header.Get("Lanternist-As-Of") == "" || r.Header.Get("Lanternist-Position") == "" {
			t.Errorf("as of %s: %s %v", at, r.body, r.Header)
		}
		w.get("/v1/views/orders/7?as_of="+url.QueryEscape(at), "If-None-Match", r.Header.Get("ETag")).want(t, http.StatusNotModified)
	}
	for path, status := range map[string]int{
		"orders/7?as_of=0/1000":                       http.StatusNotFound, // before it came
		"orders/7?as_of=0/3001":                       http.StatusNotFound, // after it went
		"orders/8?as_of=0/2000":                       http.StatusNotFound,
		"orders/7?as_of=0/2000@1-1":                   http.StatusGone,
		"orders/7?as_of=yesterday":                    http.StatusUnprocessableEntity,
		"orders/7?as_of=2999-01-01T00:00:00Z":         http.StatusUnprocessableEntity,
		"orders/7?as_of=0/2000&after=0/1000":          http.StatusUnprocessableEntity,
		"orders/7/history?from=0/3000&to=0/1000":      http.StatusUnprocessableEntity,
		"orders/7/history?cursor=x":                   http.StatusUnprocessableEntity,
		"orders/7/diff":                               http.StatusUnprocessableEntity,
		"orders/7/diff?from=":                         http.StatusUnprocessableEntity,
		"orders/7/diff?from=0/2000&to=0/1000":         http.StatusUnprocessableEntity,
		"none/7/diff?from=0/2000":                     http.StatusNotFound,
		"orders/7/diff?from=0/2000&to=0/3000&limit=1": http.StatusUnprocessableEntity,
	} {
		w.get("/v1/views/"+path).want(t, status)
	}
	newWorld(t, nil).get("/v1/views/orders/7?as_of=0/2000").want(t, http.StatusNotImplemented)
}

func TestHistory(t *testing.T) {
	w := remembering(t)
	var told []string
	for cursor := ""; ; {
		page := into[wire.DocumentHistory](t, w.get("/v1/views/orders/7/history?documents=true&limit=2"+cursor).want(t, http.StatusOK))
		for _, c := range page.Changes {
			fields, err := json.Marshal(c.Fields)
			must(t, err)
			if c.CorrelationID != fmt.Sprint("c", c.XID-701) || string(c.Metadata) != `{"user_id":5}` {
				t.Errorf("transaction %d is said to have said %q, %s", c.XID, c.CorrelationID, c.Metadata)
			}
			told = append(told, strings.Join([]string{c.Change, c.Position, c.Events[0], string(fields), string(c.Document)}, " "))
		}
		if page.Cursor == "" {
			if page.End == "" {
				t.Error("it is not said why there is nothing older")
			}
			break
		}
		cursor = "&cursor=" + page.Cursor
	}
	want := []string{
		`deleted 0/3030@` + epoch + ` orders.deleted [{"path":"customer_id","was":3},{"path":"id","was":"7"},{"path":"status","was":"shipped"}] null`,
		`updated 0/2030@` + epoch + ` orders.updated [{"path":"status","was":"paid","is":"shipped"}] {"id":"7","customer_id":3,"status":"shipped"}`,
		`created 0/1030@` + epoch + ` orders.created [{"path":"customer_id","is":3},{"path":"id","is":"7"},{"path":"status","is":"paid"}] {"id":"7","customer_id":3,"status":"paid"}`,
	}
	if strings.Join(told, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(told, "\n"), strings.Join(want, "\n"))
	}
	if page := into[wire.DocumentHistory](t, w.get("/v1/views/orders/7/history?from=0/1001&to=0/3000").want(t, http.StatusOK)); len(page.Changes) != 1 || page.End != "" {
		t.Errorf("a part of it: %+v", page)
	}
	diff := into[wire.DocumentDiff](t, w.get("/v1/views/orders/7/diff?from=0/2000&to=0/3000").want(t, http.StatusOK))
	if len(diff.Fields) != 1 || diff.Fields[0].Path != "status" || string(diff.Fields[0].Was) != `"paid"` || string(diff.Fields[0].Is) != `"shipped"` {
		t.Errorf("diff: %+v", diff)
	}
	if diff = into[wire.DocumentDiff](t, w.get("/v1/views/orders/7/diff?from=0/2000").want(t, http.StatusOK)); string(diff.Is) != "null" || len(diff.Fields) != 3 {
		t.Errorf("diff up to now: %+v", diff)
	}
}
