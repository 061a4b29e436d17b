package asof

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/views"
)

var (
	billsA       = bills(5, 105, "t_a", row.Timestamp)
	billsB       = bills(6, 106, "t_b", row.Timestamp)
	billsRetyped = bills(7, 105, "t_a", row.TimestampTZ, "added")
	billsAgain   = bills(8, 108, "t_b", row.Timestamp)
)

func bills(id, oid uint32, tenant string, class row.Class, more ...string) *row.Schema {
	s := table(id, oid, "bills", append([]string{"id", "at"}, more...)...)
	s.Namespace, s.Columns[1].Type.Class = tenant, class
	return s
}

func (w *world) declare(text string, tables ...*row.Schema) {
	w.t.Helper()
	var err error
	w.view, err = views.Fixed("bills", "view: bills\nsearch: {}\n"+text, tables)
	check(w.t, err)
}

// moments commits changes, and returns the moment after them as a position and as a time.
func (w *world) moments(changes ...event.Event) []Moment {
	w.clock = w.clock.Add(time.Second)
	w.commit(9, changes...)
	w.flush()
	return []Moment{{LSN: w.lsn}, {Time: w.clock}}
}

// note begins or ends a doubt.
func (w *world) note(note mirror.DoubtNote) []Moment {
	text, err := json.Marshal(note)
	check(w.t, err)
	w.lsn, w.clock, w.batch = w.lsn+16, w.clock.Add(time.Second), w.Mirror.Begin()
	w.batch.Note(note)
	tx := event.Transaction{CommitLSN: w.lsn - 8, EndLSN: w.lsn, CommitTime: w.clock, Recovered: true, Context: text}
	w.parts = []journal.Part{{Transaction: tx, Complete: true}}
	w.flush()
	return []Moment{{LSN: w.lsn}, {Time: w.clock}}
}

func (w *world) wantAt(moments []Moment, want map[string]string) {
	w.t.Helper()
	for _, at := range moments {
		if _, got := w.made(at); !maps.Equal(got, want) {
			w.t.Errorf("as of %s: got %v, want %v", at, got, want)
		}
	}
}

// copyEarly copies the mirror while billsRetyped is not known yet.
func (w *world) copyEarly() {
	cfg := copies.KeeperConfig{Dir: filepath.Join(w.dir, "early"), Every: time.Hour, Epoch: "e"}
	w.keeper = copies.NewKeeper(cfg, w.Checkpoints, w.Mirror, w.Journal, catalog[:billsRetyped.ID-1], w.log)
	w.copy()
}

func TestBeforeANewTenant(t *testing.T) {
	const text = "schemas: {like: t_*}\nfrom: bills\nfields: [id]"
	w := newWorld(t, journal.Retention{})
	w.load(billsA)
	w.copyEarly()
	before := w.moments(insert(billsA, "1"))
	since := map[uint32]pglogrepl.LSN{billsA.OID: 1, billsB.OID: w.lsn, billsAgain.OID: w.lsn}
	w.Since = func(context.Context) (map[uint32]pglogrepl.LSN, error) { return since, nil }
	w.load(billsB)
	after := w.moments(insert(billsB, "1"))
	w.declare(text, billsA, billsB)
	w.wantAt(before, map[string]string{"t_a:1": `{"id":"1"}`})
	for _, at := range after {
		w.refused(at, ErrUnavailable, "t_b.bills")
	}
	w.declare(text, billsA, billsAgain) // the tenant may have had documents of the other table
	w.refused(before[0], ErrUnavailable, "t_b.bills")
}

func TestAroundAChangedType(t *testing.T) {
	w := newWorld(t, journal.Retention{})
	w.load(billsA)
	w.copyEarly()
	before := w.moments(insert(billsA, "1", "2026-01-01 12:00:00"))
	right := w.moments(insert(stray, "1"))[0]
	inside := w.moments(insert(stray, "2"))
	inside = append(inside, w.note(mirror.DoubtNote{Tables: []uint32{billsA.OID}, Open: true, Why: "rewritten", Right: right.LSN})...)
	w.declare("from: t_a.bills\nfields: [at, added]", billsRetyped)
	w.refused(inside[0], ErrUnavailable, "still running")
	w.moments(update(billsRetyped, "1", "2026-01-01 11:00:00+00", "new"))
	after := w.note(mirror.DoubtNote{Tables: []uint32{billsA.OID}, Differed: true})

	w.wantAt(append(before, right), map[string]string{"1": `{"at":"2026-01-01T12:00:00","added":null}`})
	w.wantAt(after, map[string]string{"1": `{"at":"2026-01-01T11:00:00+00:00","added":"new"}`})
	for _, at := range inside {
		w.refused(at, ErrUnavailable, "rewritten", "up to "+right.String(), "from "+after[0].String())
	}
	v, _ := w.made(right)
	if opened, err := v.compile(catalog, views.Fixed); err != nil || opened.Hash() != v.Definition.Hash() {
		t.Errorf("the record gives another view: %v", err)
	}
}

func TestBeforeADroppedColumn(t *testing.T) {
	w := newWorld(t, journal.Retention{})
	w.load(billsA)
	w.copyEarly()
	before := w.moments(insert(billsA, "1", "2026-01-01 12:00:00"))
	after := w.moments(insert(stray, "1"))
	stored := fmt.Appendf(nil, `{"time": %q, "lsn": %d}`, w.clock.Format(time.RFC3339), uint64(w.lsn))
	check(t, w.Control.Put(t.Context(), ingest.DropKey(billsA.OID, "old"), stored))
	defs, err := views.Parse("bills.yaml", []byte("{view: bills, search: {}, from: t_a.bills, fields: [old]}"))
	check(t, err)
	old := map[string]views.NamedColumn{"old": {Number: 9, Last: "old", Type: billsA.Columns[0].Type}}
	defs[0] = defs[0].After(views.Precedent{Names: views.Names{"t_a.bills": {OID: billsA.OID, Last: "t_a.bills", Columns: old}}})
	list, err := views.Compile(defs, []*row.Schema{billsA})
	check(t, err)
	w.view = list[0]
	for _, at := range before {
		w.refused(at, ErrUnavailable, "t_a.bills.old, which was dropped", "from "+after[0].String())
	}
	w.wantAt(after, map[string]string{"1": `{"old":null}`})
}
