package views

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// groupViews join from the second of two keys, from the only key, and from a form of a key.
const groupViews = `
view: daily
from: orders
group_by: {day: "day(created_at, Europe/Berlin)", customer_id: }
rows: {where: "!has(row.status) || row.status != 'draft'"}
fields:
  day:
  customer: {one: customers, on: {id: customer_id}, value: name}
  orders: {count: rows}
  revenue: {sum: rows.total}
where: "doc.orders != 3"
cache: {}
---
view: per_customer
from: orders
group_by: {buyer: customer_id}
fields:
  customer: {one: customers, on: {id: buyer}, value: name}
  orders: {count: rows}
  revenue: {sum: rows.total}
cache: {}
---
view: per_status
from: orders
group_by: {status: }
fields:
  namesakes: {many: customers, on: {name: "lower(status)"}, value: id}
  orders: {count: rows}
  revenue: {sum: rows.total}
cache: {}
`

// berlinDays has the first and the last moments of the days on which the clocks changed, which have 23 and 25 hours.
var berlinDays = map[string]string{
	"2026-03-28 22:59:59.999999+00": "2026-03-28",
	"2026-03-28 23:00:00+00":        "2026-03-29",
	"2026-03-29 21:59:59+00":        "2026-03-29",
	"2026-03-29 22:00:00+00":        "2026-03-30",
	"2026-10-24 21:59:59+00":        "2026-10-24",
	"2026-10-24 22:00:00+00":        "2026-10-25",
	"2026-10-25 22:59:59+00":        "2026-10-25",
	"2026-10-25 23:00:00+00":        "2026-10-26",
}

// statusIDs has the id of the group of each status.
var statusIDs = map[string]string{"draft": "draft", "paid": "paid", "PAID": "PAID", "": "%E", "%N": "%25N", "a:b": "a%3Ab", "7": "7"}

// expectedGroups returns the documents of one of groupViews by id. It uses the plain maps of the world only.
func expectedGroups(w *world, view string) map[string]string {
	groups := map[string][]record{}
	for _, r := range w.tables["orders"] {
		status, hasStatus := r["status"]
		id := cmp.Or(r["customer_id"], "%N")
		switch {
		case view == "daily" && status == "draft":
			continue
		case view == "daily":
			id = cmp.Or(berlinDays[r["created_at"]], "%N") + ":" + id
		case view == "per_status" && hasStatus:
			id = statusIDs[status]
		case view == "per_status":
			id = "%N"
		}
		groups[id] = append(groups[id], r)
	}
	quoted := func(text string, ok bool) string {
		if !ok {
			return "null"
		}
		return strconv.Quote(text)
	}
	docs := map[string]string{}
	for id, rows := range groups {
		cents, revenue := 0, "null"
		for _, r := range rows {
			if n, err := strconv.Atoi(strings.Replace(r["total"], ".", "", 1)); err == nil {
				cents += n
				revenue = fmt.Sprintf("%d.%02d", cents/100, cents%100)
			}
		}
		totals := fmt.Sprintf(`"orders":%d,"revenue":%s}`, len(rows), revenue)
		name, named := w.tables["customers"][textKey(rows[0]["customer_id"])]["name"]
		switch view {
		case "daily":
			if day, ok := berlinDays[rows[0]["created_at"]]; len(rows) != 3 {
				docs[id] = `{"day":` + quoted(day, ok) + `,"customer":` + quoted(name, named) + "," + totals
			}
		case "per_customer":
			docs[id] = `{"customer":` + quoted(name, named) + "," + totals
		default:
			var namesakes []string
			for _, c := range w.tables["customers"] {
				name, named := c["name"]
				if status, ok := rows[0]["status"]; ok && named && name == strings.ToLower(status) {
					namesakes = append(namesakes, c["id"])
				}
			}
			slices.Sort(namesakes)
			docs[id] = `{"namesakes":[` + strings.Join(namesakes, ",") + "]," + totals
		}
	}
	return docs
}

// drawGroupChange changes one row of orders or customers, or truncates one of them.
func drawGroupChange(t *rapid.T, w *world) *event.Event {
	name, domains := "orders", map[string][]string{
		"id":          {"1", "2", "3", "4", "5", "6", "7", "8"},
		"customer_id": {"1", "2", "NULL"},
		"status":      append(slices.Sorted(maps.Keys(statusIDs)), "NULL"),
		"total":       {"0.00", "1.50", "20.25", "NULL"},
		"created_at":  append(slices.Sorted(maps.Keys(berlinDays)), "NULL"),
	}
	if rapid.IntRange(0, 3).Draw(t, "table") == 3 {
		name, domains = "customers", map[string][]string{"id": {"1", "2", "3"}, "name": {"paid", "", "Ada", "NULL"}}
	}
	columns := slices.Sorted(maps.Keys(domains))
	draw := func(column string) string { return rapid.SampledFrom(domains[column]).Draw(t, column) }
	switch op := rapid.IntRange(0, 39).Draw(t, "operation"); {
	case op < 16:
		r := record{}
		for _, column := range columns {
			if text := draw(column); text != "NULL" {
				r[column] = text
			}
		}
		return w.insert(name, r)
	case op == 20:
		return w.truncate(name)
	case op < 32:
		column := rapid.SampledFrom(columns).Draw(t, "column")
		return w.update(name, textKey(draw("id")), record{column: draw(column)})
	}
	return w.remove(name, textKey(draw("id")))
}

// builtGroups returns the documents by id, as a build composes them.
func builtGroups(t rapid.TB, v *View, s *mirror.Snapshot) map[string]string {
	docs, c := map[string]string{}, v.Composer()
	var last string
	err := v.Keys(s, func(key []byte, rec mirror.Record) error {
		if string(key) <= last {
			t.Fatalf("view %s: key %q follows %q", v.Name(), key, last)
		}
		last = string(key)
		doc, err := c.ComposeRow(s, key, rec)
		if doc.Body != nil {
			docs[doc.ID] = string(doc.Body)
		}
		return err
	})
	if err != nil {
		t.Fatalf("view %s: %v", v.Name(), err)
	}
	return docs
}

// loadedWorld returns a world in which orders and customers are loaded, as a Past needs.
func loadedWorld(t *testing.T, list ...*View) *world {
	w := newWorld(t, list...)
	for _, name := range []string{"orders", "customers"} {
		if err := w.mirror.StartLoad(w.tableNamed(name), nil); err != nil {
			t.Fatal(err)
		}
		if err := w.mirror.FinishLoad(t.Context(), w.tableNamed(name).OID); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// TestGroupsModel makes random changes. After each transaction, a build and a copy that only Affected updates must both
// equal the model. Then it undoes the transactions: a Past must have the earlier documents, and Reads must have reported
// each document that differs.
func TestGroupsModel(t *testing.T) {
	list := compileViews(t, groupViews)
	w := loadedWorld(t, list...)
	rapid.Check(t, func(t *rapid.T) {
		v := list[rapid.IntRange(0, len(list)-1).Draw(t, "view")]
		w.commit(w.truncate("orders"), w.truncate("customers"))
		kept := map[string]string{}
		var transactions [][]*event.Event
		var before []map[string]string
		for range rapid.IntRange(5, 25).Draw(t, "transactions") {
			before = append(before, maps.Clone(kept))
			var events []*event.Event
			for range rapid.IntRange(1, 5).Draw(t, "changes") {
				events = append(events, drawGroupChange(t, w))
			}
			events = w.commit(events...)
			transactions = append(transactions, events)
			followGroups(t, w, v, events, kept)
		}
		undoGroups(t, w, v, transactions, append(before, kept))
	})
}

// followGroups updates kept as a projector does, and compares it and a build with the model.
func followGroups(t *rapid.T, w *world, v *View, events []*event.Event, kept map[string]string) {
	s := w.snapshot()
	defer s.Close()
	want, built := expectedGroups(w, v.Name()), builtGroups(t, v, s)
	if !maps.Equal(built, want) {
		t.Fatalf("a build of %s has\n%v\nwant\n%v", v.Name(), built, want)
	}
	ids, all := w.affected(v, events)
	if all != slices.ContainsFunc(events, func(ev *event.Event) bool { return ev.Op == event.Truncate }) {
		t.Fatalf("all documents are affected: %t", all)
	}
	if all {
		ids = slices.AppendSeq(slices.Collect(maps.Keys(kept)), maps.Keys(built))
	}
	for _, id := range ids {
		if kept[id] = w.compose(v, id); kept[id] == "" {
			delete(kept, id)
		}
	}
	if !maps.Equal(kept, want) {
		t.Fatalf("after changes to %q, the copy of %s has\n%v\nwant\n%v", ids, v.Name(), kept, want)
	}
}

// undoGroups undoes transactions. states has the documents before each of them, and after the last.
func undoGroups(t *rapid.T, w *world, v *View, transactions [][]*event.Event, states []map[string]string) {
	s := w.snapshot()
	defer s.Close()
	past, err := s.Past(v.Tables())
	if err != nil {
		t.Fatal(err)
	}
	for n, events := range slices.Backward(transactions) {
		if slices.ContainsFunc(events, func(ev *event.Event) bool { return ev.Op == event.Truncate }) {
			return // nothing is known of what was before
		}
		before, after := states[n], states[n+1]
		for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after)) {
			key, err := v.Key(id)
			if err != nil {
				t.Fatal(err)
			}
			c, reads := v.Composer(), v.Reads()
			c.Note(reads)
			if _, err := c.Compose(s, key); err != nil {
				t.Fatal(err)
			}
			if before[id] != after[id] && !slices.ContainsFunc(events, reads.Touched) {
				t.Fatalf("transaction %d is not among what %s has read:\n%s\n%s", n, id, before[id], after[id])
			}
		}
		for _, ev := range slices.Backward(events) {
			if err := past.Undo(ev); err != nil {
				t.Fatal(err)
			}
		}
		if got := builtGroups(t, v, s); !maps.Equal(got, before) {
			t.Fatalf("before transaction %d, %s has\n%v\nand had\n%v", n, v.Name(), got, before)
		}
	}
}
