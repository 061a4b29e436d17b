package views

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// newSummarizedWorld returns a world whose tables are loaded, so that they can have summaries.
func newSummarizedWorld(t testing.TB, cfg mirror.Config, list ...*View) *world {
	t.Helper()
	w := &world{t: t, schemas: map[uint32]*row.Schema{}, tables: map[string]map[string]record{}}
	cfg.Dir = t.TempDir()
	var err error
	w.mirror, err = mirror.Open(cfg, w, slog.New(slog.DiscardHandler))
	w.succeeds(err)
	t.Cleanup(func() { w.succeeds(w.mirror.Close()) })
	for _, s := range []*row.Schema{customers, orders, orderItems, products, categories} {
		w.schemas[s.ID], w.tables[s.Name] = s, map[string]record{}
		w.succeeds(errors.Join(w.mirror.StartLoad(s, nil), w.mirror.FinishLoad(t.Context(), s.OID)))
	}
	var indexes []mirror.Index
	for _, v := range list {
		indexes = append(indexes, v.Indexes()...)
	}
	w.succeeds(w.mirror.EnsureIndexes(t.Context(), indexes))
	return w
}

func (w *world) succeeds(err error) {
	if err != nil {
		w.t.Helper()
		w.t.Fatal(err)
	}
}

// fillSummaries fills at most the given number of chunks. A negative number fills all chunks.
func (w *world) fillSummaries(chunks int) {
	for more := true; more && chunks != 0; chunks-- {
		var err error
		more, err = w.mirror.FillSummary()
		w.succeeds(err)
	}
}

// sameAsScanned compares a document, or its error, with that of a composer that ignores summaries.
func (w *world) sameAsScanned(v *View, id string) {
	w.t.Helper()
	key, err := v.Key(id)
	w.succeeds(err)
	s := w.snapshot()
	defer s.Close()
	scanner := v.Composer()
	scanner.IgnoreSummaries()
	before := w.mirror.SummaryStats()
	want, wantErr := scanner.Compose(s, key)
	if after := w.mirror.SummaryStats(); after != before {
		w.t.Fatalf("a composer that ignores summaries changed %+v to %+v", before, after)
	}
	got, err := v.Composer().Compose(s, key)
	if string(got.Body) != string(want.Body) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
		w.t.Fatalf("%s %s is\n%s, %v; the scan gives\n%s, %v", v.Name(), id, got.Body, err, want.Body, wantErr)
	}
}

func TestSummariesGiveTheDocumentsOfScans(t *testing.T) {
	for name, c := range map[string]struct {
		view string
		ids  []string
	}{
		"by key": {`
from: orders
fields:
  items: {many: order_items, on: {order_id: id}, where: "row.qty != 2", order_by: [-discount, price], limit: 2,
    fields: {line_no: , amount: {cel: "row.qty * row.price"}}}
  n: {count: items}
  priced: {count: items.price}
  kinds: {count: items.discount, distinct: true}
  discount: {sum: items.discount}
  mean: {avg: items.discount}
  least: {min: items.discount}
  most: {max: items.discount}
  amount: {sum: items.amount}
  dearest: {max: items.amount}`, []string{"1", "2"}},
		"with failing rows": {`
from: orders
fields:
  items: {many: order_items, on: {order_id: id}, where: "row.line_no > 1 || 6 / row.qty > 0", hidden: true, value: qty}
  qty: {sum: items}`, []string{"1", "2"}},
		"by index": {`
from: customers
fields:
  latest: {one: orders, on: {customer_id: id}, order_by: -created_at, fields: {id: , status: }}`, []string{"1", "2"}},
		"floats": {`
from: categories
fields:
  products: {many: products, on: {category_id: id}, hidden: true, value: weight}
  weight: {sum: products}
  mean: {avg: products}
  lightest: {min: products}`, []string{"1", "2"}},
		"by each element": {`
from: customers
fields:
  tagged: {many: orders, on: {"each(tags)": name}, order_by: total, limit: 2, value: id}
  total: {sum: tagged.total}`, []string{"1", "2"}},
		"groups": {`
from: orders
group_by: {day: "day(created_at)", customer_id: }
rows: {where: "row.status != 'draft'"}
fields: {day: , n: {count: rows}, revenue: {sum: rows.total}}`, []string{"%N:%N", "%N:1", "2026-01-01:2", "2026-01-01:%N"}},
	} {
		t.Run(name, func(t *testing.T) {
			v := compileView(t, "view: v\nsearch:"+c.view)
			w := newSummarizedWorld(t, mirror.Config{SummaryFrom: 1, SummaryChunk: 2}, v)
			for _, j := range v.root.joins {
				j.reduction.held = 12 // so that floats are added in both ways
			}
			r := rand.New(rand.NewPCG(1, 2))
			for range 300 {
				w.commit(w.changeShop(r)...)
				w.fillSummaries(r.IntN(8))
				for _, id := range c.ids {
					w.sameAsScanned(v, id)
				}
			}
			if stats := w.mirror.SummaryStats(); stats.Reads < 200 {
				t.Errorf("few summaries were read: %+v", stats)
			}
		})
	}
}

// changeShop returns random changes of few parents with many rows.
func (w *world) changeShop(r *rand.Rand) (events []*event.Event) {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	for range 1 + r.IntN(12) {
		parent, id := pick("1", "2"), strconv.Itoa(1+r.IntN(50))
		rows := map[string]record{
			"customers":  {"id": parent, "name": "t" + parent},
			"categories": {"id": parent},
			"orders": {"id": id, "customer_id": pick("1", "2", "NULL"), "status": pick("draft", "paid", "sent"), "total": pick("1.00", "-2.50", "10.10", "NULL"),
				"created_at": pick("2026-01-01 10:00:00+00", "2026-01-01 11:00:00+00", "NULL"), "tags": pick("{t1}", "{t2,t1,t2}", "{}", "NULL")},
			"order_items": {"order_id": parent, "line_no": id, "qty": pick("0", "1", "2", "3"), "price": pick("1.00", "2.50", "NULL"),
				"discount": pick("1", "1.0", "1.00", "-0.125", "-0.1250", "0.5", "NULL")},
			"products": {"id": id, "category_id": pick("1", "2", "NULL"), "weight": pick("0.1", "0.2", "1e+16", "-1e+16", "0", "-0", "NULL")},
		}
		for _, name := range []string{"customers", "categories", "orders", "order_items", "products"} {
			key := keyOf(w.tableNamed(name), rows[name])
			switch n := r.IntN(1000); {
			case n == 0:
				events = append(events, w.truncate(name))
			case n < 250 && name != "customers" && name != "categories":
				events = append(events, w.remove(name, key))
			default:
				empty := record{}
				for _, i := range w.tableNamed(name).Key {
					column := w.tableNamed(name).Columns[i].Name
					empty[column] = rows[name][column]
				}
				events = append(events, w.insert(name, empty), w.update(name, key, rows[name]))
			}
		}
	}
	return events
}

const largeCustomer = `
view: customer
from: customers
search:
fields:
  name:
  latest: {many: orders, on: {customer_id: id}, order_by: -id, limit: 5, fields: {id: , total: }}
  orders: {count: latest}
  revenue: {sum: latest.total}
  cheapest: {min: latest.total}
`

// orderOf returns the insert of an order of customer 1. It leaves the world's maps as they are.
func orderOf(id int) *event.Event {
	text := strconv.Itoa(id)
	return &event.Event{Op: event.Insert, Schema: orders, After: encode(orders, record{"id": text, "customer_id": "1", "total": text + ".00"})}
}

// newLargeCustomer returns a world in which customer 1 has the given number of orders, and their summary.
func newLargeCustomer(t testing.TB, v *View, n int) *world {
	w := newSummarizedWorld(t, mirror.Config{}, v)
	events := []*event.Event{w.insert("customers", record{"id": "1"})}
	for id := 1; id <= n; id++ {
		if events = append(events, orderOf(id)); id%10_000 == 0 || id == n {
			w.commit(events...)
			events = nil
		}
	}
	w.compose(v, "1")
	w.fillSummaries(-1)
	return w
}

func TestOneMoreRowCostsTheSameAtTwoSizes(t *testing.T) {
	v := compileView(t, largeCustomer)
	for _, n := range []int{2000, 20_000} {
		w := newLargeCustomer(t, v, n)
		w.commit(orderOf(n + 1))
		s, c := w.snapshot(), v.Composer()
		doc, err := c.Compose(s, row.KeyOf("1"))
		w.succeeds(errors.Join(err, s.Close()))
		want := fmt.Sprintf(`"orders":%d,"revenue":%d.00,"cheapest":1.00}`, n+1, (n+1)*(n+2)/2)
		if !strings.HasSuffix(string(doc.Body), want) {
			t.Errorf("%s does not end with %s", doc.Body, want)
		}
		// The rows are the customer, the cheapest order and the latest five. The one scan has requested the summary.
		if stats := w.mirror.SummaryStats(); len(c.instances) != 7 || stats.LongScans != 1 || stats.Reads != 1 || stats.Passed != 0 {
			t.Errorf("with %d orders: %d rows were read, and %+v", n, len(c.instances), stats)
		}
	}
}

func TestSmallGroupsGetNoSummary(t *testing.T) {
	w := newLargeCustomer(t, compileView(t, largeCustomer), 1000)
	if stats := w.mirror.SummaryStats(); stats != (mirror.SummaryStats{}) {
		t.Errorf("%+v", stats)
	}
}

func TestSummariesOfCostlyExpressionsAreNotRead(t *testing.T) {
	v := compileView(t, `
view: v
from: customers
search:
fields:
  tagged: {many: orders, on: {customer_id: id}, where: "row.tags.all(a, row.tags.all(b, a == b))", hidden: true, value: id}
  n: {count: tagged}`)
	w := newSummarizedWorld(t, mirror.Config{SummaryFrom: 1}, v)
	w.commit(w.insert("customers", record{"id": "1"}), w.insert("orders", record{"id": "1", "customer_id": "1", "tags": "{a}"}))
	w.compose(v, "1")
	w.fillSummaries(-1)
	w.compose(v, "1")
	w.commit(w.insert("orders", record{"id": "2", "customer_id": "1", "tags": "{a" + strings.Repeat(",a", 50) + "}"}))
	if doc, stats := w.compose(v, "1"), w.mirror.SummaryStats(); doc != `{"n":2}` || stats.Reads != 1 || stats.LongScans != 2 {
		t.Errorf("%s, %+v", doc, stats)
	}
}

func TestSummariesOfRowsFromBeforeAColumn(t *testing.T) {
	wider := table(20, orders.OID, "orders", "*id int", "customer_id int", "points int")
	five := "5"
	wider.Version, wider.Width, wider.Columns[2].Missing = 2, 3, &five
	for i := range wider.Columns {
		wider.Columns[i].Number = int16(i + 1)
	}
	narrow := *wider
	narrow.ID, narrow.Version, narrow.Width, narrow.Columns = orders.ID, 1, 2, wider.Columns[:2]
	defs, err := Parse("v.yaml", []byte(`
view: v
from: customers
search:
fields:
  all: {many: orders, on: {customer_id: id}, hidden: true, value: points}
  points: {sum: all}`))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, []*row.Schema{customers, wider})
	if err != nil {
		t.Fatal(err)
	}
	w := newSummarizedWorld(t, mirror.Config{SummaryFrom: 1}, list...)
	w.schemas[narrow.ID] = &narrow
	w.commit(w.insert("customers", record{"id": "1"}),
		w.insert("orders", record{"id": "1", "customer_id": "1"}), w.insert("orders", record{"id": "2", "customer_id": "1"}))
	w.compose(list[0], "1")
	w.fillSummaries(-1)
	w.schemas[wider.ID] = wider
	w.commit(w.update("orders", textKey("1"), record{"points": "100"}))
	if doc, stats := w.compose(list[0], "1"), w.mirror.SummaryStats(); doc != `{"points":105}` || stats.Reads != 1 {
		t.Errorf("%s, %+v", doc, stats)
	}
}

func TestSignaturesOfSummaries(t *testing.T) {
	signature := func(from, to string) string {
		return compileView(t, strings.Replace(largeCustomer, from, to, 1)).Summaries()[0].Signature
	}
	seen := map[string]string{signature("", ""): "the view"}
	if seen[signature("view: customer", "view: other")] == "" {
		t.Error("equal joins of two views do not share summaries")
	}
	for _, change := range [][2]string{
		{"limit: 5", "limit: 6"}, {"-id", "id"}, {"-id", "-total"}, {"min:", "max:"}, {"sum: latest.total", "sum: latest.id"},
		{"count: latest", "count: latest.total"}, {"count: latest", "count: latest.total, distinct: true"},
		{"limit:", `where: "row.id > 1", limit:`}, {"limit:", `where: "row.id > 2", limit:`}, {"customer_id: id", "status: name"},
	} {
		s := signature(change[0], change[1])
		if other := seen[s]; other != "" {
			t.Errorf("%s has the signature of %s", change[1], other)
		}
		seen[s] = change[1]
	}
}

func TestScannedJoins(t *testing.T) {
	for join, want := range map[string]string{
		`{many: orders, on: {customer_id: id}, value: id}`:                                           "",
		`{many: orders, on: {customer_id: id}, value: id, limit: 100}`:                               "",
		`{many: orders, on: {customer_id: id}, value: id, limit: 101}`:                               "its limit is over 100",
		`{one: orders, on: {customer_id: id}, fields: {id: }, where: "doc.id > 1"}`:                  "its where uses doc",
		`{one: order_items, through: orders, on: {customer_id: id}, to: {order_id: id}, value: qty}`: "it has through",
		`{many: orders, on: {customer_id: id}, hidden: true, fields: {i: {many: order_items, on: {order_id: id}, fields: {qty: }}}}` +
			"\n  n: {sum: j.i.qty}": "an aggregate over it uses more than the joined row",
	} {
		notes := compileView(t, "view: v\nfrom: customers\nsearch:\nfields:\n  j: "+join).ScannedJoins()
		if want == "" && len(notes) == 0 {
			continue
		}
		if len(notes) != 1 || notes[0].Line != 5 || !strings.HasSuffix(notes[0].Text, "because "+want) {
			t.Errorf("%s: got %v, want %q", join, notes, want)
		}
	}
}

// benchLargeCustomer measures a change with its commit, the search for its document, and the composition.
func benchLargeCustomer(b *testing.B, change func(n, i int) []*event.Event) {
	v := compileView(b, largeCustomer)
	for _, n := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprint(n, " orders"), func(b *testing.B) {
			w, c := newLargeCustomer(b, v, n), v.Composer()
			b.ReportAllocs()
			for i := 1; b.Loop(); i++ {
				events := w.commit(change(n, i)...)
				s := w.snapshot()
				_, err := v.Affected(s, events[0], firstTimes(), func(key []byte) error {
					_, err := c.Compose(s, key)
					return err
				})
				w.succeeds(errors.Join(err, s.Close()))
				c.Reset()
			}
		})
	}
}

func BenchmarkOneMoreOrder(b *testing.B) {
	benchLargeCustomer(b, func(n, i int) []*event.Event { return []*event.Event{orderOf(n + i)} })
}

// BenchmarkDeleteCheapestOrder also adds an order, so that the group keeps its size.
func BenchmarkDeleteCheapestOrder(b *testing.B) {
	benchLargeCustomer(b, func(n, i int) []*event.Event {
		return []*event.Event{{Op: event.Delete, Schema: orders, Before: keyTuple(orders, record{"id": strconv.Itoa(i)})}, orderOf(n + i)}
	})
}
