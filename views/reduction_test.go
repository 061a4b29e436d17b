package views

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/testplan"
)

// reducingAfter returns a view that reduces a join above the given number of rows. A negative number turns this off.
func reducingAfter(v *View, held int) *View {
	for _, o := range v.objects {
		for _, j := range o.joins {
			if held < 0 {
				j.reduction = nil
			} else if j.reduction != nil {
				j.reduction.held = held
			}
		}
	}
	return v
}

// scanning returns a composer that uses no summaries.
func scanning(v *View) *Composer {
	c := v.Composer()
	c.scans = true
	return c
}

// scanned composes a document without summaries.
func (w *world) scanned(c *Composer, id string) (string, error) {
	s := w.snapshot()
	defer s.Close()
	doc, err := c.Compose(s, row.KeyOf(id))
	return string(doc.Body), err
}

// orderView returns a view of orders with the given fields. ITEMS stands for the join to order_items.
func orderView(fields string) string {
	return "view: v\nfrom: orders\nfields: {id: , " + strings.ReplaceAll(fields, "ITEMS", "many: order_items, on: {order_id: id}") + "}\nsearch: {}\n"
}

func TestReducibleJoins(t *testing.T) {
	const all = -1
	for fields, want := range map[string]int{
		`j: {ITEMS, value: qty}`:                                           all,
		`j: {ITEMS, value: qty, limit: 5}`:                                 5,
		`j: {ITEMS, hidden: true}, n: {count: j}`:                          0,
		`j: {ITEMS, hidden: true}, n: {count: j}, x: {cel: "doc.n"}`:       0,
		`j: {ITEMS, hidden: true, value: qty}, x: {cel: "doc.j"}`:          all,
		`j: {ITEMS, hidden: true, value: qty, limit: 3}, x: {cel: doc.j}`:  3,
		`j: {one: order_items, on: {order_id: id}, value: qty}`:            1,
		`j: {ITEMS, value: qty, limit: 5}, m: {merge: j.qty, by: set}`:     all,
		`j: {one: customers, on: {id: customer_id}, fields: {country: } }`: all,
	} {
		got := all
		if r := compileView(t, orderView(fields)).root.joins[0].reduction; r != nil {
			got = r.first
		}
		if got != want {
			t.Errorf("%s: %d first rows, want %d", fields, got, want)
		}
	}
}

const reducedOrders = `
view: v
from: customers
fields:
  latest:
    many: orders
    on: {customer_id: id}
    order_by: [-status, total]
    limit: 3
    fields:
      id:
      items: {many: order_items, on: {order_id: id}, order_by: -qty, limit: 2, where: "row.qty != 2", fields: {line_no: , discount: }}
      least: {min: items.discount}
      most: {max: items.discount}
      given: {sum: items.discount}
      n: {count: items.discount}
      dearest: {one: products, through: order_items, on: {order_id: id}, to: {id: product_id}, order_by: -weight, value: sku}
  first: {one: orders, on: {customer_id: id}, order_by: total, fields: {id: , status: }}
  orders: {count: latest}
  spent: {sum: latest.total}
  mean: {avg: latest.total}
  statuses: {count: latest.status, distinct: true}
  least: {min: latest.items.discount}
  lines: {sum: latest.n}
  busy:
    many: orders
    on: {customer_id: id}
    hidden: true
    where: "doc.n > 2"
    fields: {items: {many: order_items, on: {order_id: id}, hidden: true}, n: {count: items}}
  busy_orders: {count: busy}
  text: {cel: "doc.latest.map(o, string(o.id)).join('-') + '/' + string(doc.busy_orders)"}
cache: {lookups: [spent, first.status]}
`

// randomShop has four customers with up to 40 orders in all. Many values are null, or equal to others.
func randomShop(t *testing.T, random *rand.Rand, v *View) *world {
	w := newWorld(t, v)
	var events []*event.Event
	add := func(table string, r record, choices map[string]string) {
		for _, c := range w.tableNamed(table).Columns {
			values := strings.Fields(choices[c.Name])
			if i := random.IntN(len(values) + 1); i < len(values) {
				r[c.Name] = values[i]
			}
		}
		events = append(events, w.insert(table, r))
	}
	for i := range 4 {
		id := strconv.Itoa(i)
		add("customers", record{"id": id}, nil)
		add("products", record{"id": id, "sku": "sku" + id}, map[string]string{"weight": "0.5 2 2"})
	}
	for i := range random.IntN(40) {
		id := strconv.Itoa(i)
		add("orders", record{"id": id}, map[string]string{"customer_id": "0 0 0 1 1 2", "status": "new paid sent", "total": "1.50 -3.00 20.25"})
		for line := range random.IntN(12) {
			add("order_items", record{"order_id": id, "line_no": strconv.Itoa(line)},
				map[string]string{"qty": "1 2 3 10", "discount": "1 1.0 1.00 2.5 2.500", "product_id": "0 1 2 3 9"})
		}
	}
	w.commit(events...)
	return w
}

func TestReducedDocumentsEqualThoseOfAllRows(t *testing.T) {
	whole := reducingAfter(compileView(t, reducedOrders), -1)
	var reducing []*Composer
	for _, held := range []int{0, 1, 4, maxHeldRows} {
		reducing = append(reducing, scanning(reducingAfter(compileView(t, reducedOrders), held)))
	}
	first := testplan.Seed(t)
	for seed := first; seed < first+12; seed++ {
		w := randomShop(t, rand.New(rand.NewPCG(seed, 0)), whole)
		s := w.snapshot()
		for id := range 4 {
			key := row.KeyOf(strconv.Itoa(id))
			want, wantOrigins := describeDocument(t, scanning(whole), s, key)
			for i, c := range reducing {
				if got, origins := describeDocument(t, c, s, key); got != want {
					t.Errorf("seed %d, composer %d:\n%s, want\n%s", seed, i, got, want)
				} else if !slices.Equal(origins, wantOrigins) {
					t.Errorf("seed %d, composer %d: origins\n%q, want\n%q", seed, i, origins, wantOrigins)
				}
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// describeDocument returns a document with its lookups, and its origins in sorted order.
func describeDocument(t *testing.T, c *Composer, s *mirror.Snapshot, key []byte) (text string, origins []string) {
	t.Helper()
	doc, err := c.Compose(s, key)
	if err != nil {
		t.Fatal(err)
	}
	_, found, err := c.Origins(s, key, 1e6)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range found {
		origins = append(origins, fmt.Sprint(o.Table.Name, " ", o.Key, o.Fields))
	}
	slices.Sort(origins)
	return fmt.Sprint(string(doc.Body), doc.Lookups), origins
}

// fill inserts n rows into the mirror alone.
func (w *world) fill(s *row.Schema, n int, of func(i int) record) {
	for chunk := 0; chunk < n; chunk += 10_000 {
		var events []*event.Event
		for i := chunk; i < min(n, chunk+10_000); i++ {
			events = append(events, &event.Event{Op: event.Insert, Schema: s, After: encode(s, of(i))})
		}
		w.commit(events...)
	}
}

func TestFloatSumIsInOrderUpToAThousandRows(t *testing.T) {
	v := compileView(t, `
view: v
from: categories
fields:
  products: {many: products, on: {category_id: id}, hidden: true, where: "row.sku == null"}
  weight: {sum: products.weight}
search: {}`)
	w := newWorld(t, v)
	w.commit(w.insert("categories", record{"id": "1"}))
	w.fill(products, 1500, func(i int) record {
		r := record{"id": strconv.Itoa(i), "category_id": "1", "weight": "1"}
		switch {
		case i == 0:
			r["weight"] = "1e+100"
		case i == 990:
			r["weight"] = "-1e+100"
		case i >= 1000:
			r["sku"] = "rejected"
		}
		return r
	})
	for _, want := range []string{`{"weight":9}`, `{"weight":999}`} {
		if got, err := w.scanned(scanning(v), "1"); err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
		w.commit(w.insert("products", record{"id": "2000", "category_id": "1", "weight": "1"}))
	}
}

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestLargeParentComposesInBoundedMemory(t *testing.T) {
	n := testplan.Size(300_000, 1_000_000)
	if testing.Short() {
		n = 50_000
	}
	v := compileView(t, orderView(`latest: {ITEMS, order_by: -line_no, limit: 2, value: line_no}, n: {count: latest}, sum: {sum: latest.price}, last: {max: latest.line_no}`))
	// Without cgo the cache is in the heap, and a compaction can empty it at any time. So it must be below the limit.
	w := newWorldWith(t, mirror.Config{Dir: t.TempDir(), CacheSize: 6 << 20, MemTableSize: 2 << 20}, v)
	w.commit(w.insert("orders", record{"id": "1"}))
	w.fill(orderItems, n, func(i int) record { return record{"order_id": "1", "line_no": strconv.Itoa(i + 1), "price": "2.00"} })
	want := fmt.Sprintf(`{"id":1,"latest":[%[1]d,%[2]d],"n":%[1]d,"sum":%[3]d.00,"last":%[1]d}`, n, n-1, 2*n)
	c := scanning(v)
	c.Limit(256 << 10)
	if got, err := w.scanned(c, "1"); err != nil || got != want {
		t.Fatalf("%s, %v; want %s", got, err, want)
	}
	c = scanning(v)
	before, read, most := liveHeap(), 0, 0
	c.onRead = func() error {
		if read++; read%(n/4) == 0 {
			most = max(most, liveHeap()-before)
		}
		return nil
	}
	if _, err := w.scanned(c, "1"); err != nil || read != n || most > 16<<20 {
		t.Errorf("%d rows were read in %d bytes: %v", read, most, err)
	}
	t.Logf("%d rows in %d bytes", n, most)
}

func TestManyLinks(t *testing.T) {
	const n = 5000
	unique := table(21, 121, "links", "*order_id int", "*product_id int")
	for link, want := range map[*row.Schema]string{unique: `{"id":1,"j":[4999,4998],"n":5000}`, orderItems: `{"id":1,"j":[2499,2498],"n":2500}`} {
		defs, err := Parse("v.yaml", []byte(orderView("j: {many: products, through: "+link.Name+
			", on: {order_id: id}, to: {id: product_id}, order_by: -id, limit: 2, value: id}, n: {count: j}")))
		if err != nil {
			t.Fatal(err)
		}
		list, err := Compile(defs, []*row.Schema{orders, products, link})
		if err != nil {
			t.Fatal(err)
		}
		w := newWorld(t, list[0])
		w.schemas[link.ID] = link
		w.commit(w.insert("orders", record{"id": "1"}))
		w.fill(products, n, func(i int) record { return record{"id": strconv.Itoa(i)} })
		w.fill(link, n, func(i int) record {
			if link == unique {
				return record{"order_id": "1", "product_id": strconv.Itoa(i)}
			}
			return record{"order_id": "1", "line_no": strconv.Itoa(i), "product_id": strconv.Itoa(i / 2)}
		})
		c := scanning(list[0])
		if got, err := w.scanned(c, "1"); err != nil || got != want || link == unique && cap(c.wanted) > 2*maxHeldRows {
			t.Errorf("through %s: %s, %v, memory for %d links; want %s", link.Name, got, err, cap(c.wanted), want)
		}
	}
}

func TestLongScanEnds(t *testing.T) {
	w := newWorld(t)
	w.commit(w.insert("orders", record{"id": "1"}))
	w.fill(orderItems, 10_000, func(i int) record {
		return record{"order_id": "1", "line_no": strconv.Itoa(i), "qty": strconv.Itoa(9999 - i)}
	})
	for fields, want := range map[string]error{
		`j: {ITEMS, hidden: true}, n: {count: j.qty}`:                                nil,
		`j: {ITEMS, hidden: true}, n: {count: j.qty, distinct: true}`:                ErrTooLarge,
		`j: {ITEMS, hidden: true, value: qty, limit: 9000}, n: {cel: "size(doc.j)"}`: ErrTooLarge,
		`j: {ITEMS, hidden: true, where: "1 / row.qty >= 0"}, n: {count: j}`:         ErrEvaluate,
		`j: {ITEMS, hidden: true, fields: {x: {cel: "1 / row.qty"}}}, n: {sum: j.x}`: ErrEvaluate,
		`j: {ITEMS, limit: 1, fields: {x: {cel: "1 / row.qty"}}}, n: {sum: j.qty}`:   nil,
	} {
		c := scanning(compileView(t, orderView(fields)))
		c.Limit(128 << 10)
		for range 2 { // a failure leaves the composer usable
			if _, err := w.scanned(c, "1"); !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", fields, err, want)
			}
		}
	}
	c, read := scanning(compileView(t, orderView(`j: {ITEMS, hidden: true}, n: {count: j}`))), 0
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.SetContext(ctx)
	c.onRead = func() error {
		if read++; read == 3000 {
			cancel()
		}
		return nil
	}
	if _, err := w.scanned(c, "1"); !errors.Is(err, context.Canceled) || read > 3000+checkEvery {
		t.Errorf("after the end of its context: %d rows, %v", read, err)
	}
}

func TestSmallParentAllocatesNothingForReduction(t *testing.T) {
	allocations := func(held int) float64 {
		v := reducingAfter(compileView(t, orderView(`j: {ITEMS, limit: 1, value: qty}, n: {count: j}, sum: {sum: j.price}, least: {min: j.price}`)), held)
		s, c, key := openShop(t, v).snapshot(), scanning(v), row.KeyOf("10")
		defer s.Close()
		return testing.AllocsPerRun(200, func() {
			c.Reset()
			if _, err := c.Compose(s, key); err != nil {
				t.Fatal(err)
			}
		})
	}
	if got, want := allocations(maxHeldRows), allocations(-1); got > want+1 { // pools can drop their items
		t.Errorf("%v allocations, and %v without a reduction", got, want)
	}
}
