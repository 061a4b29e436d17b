package ingest

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestWhatTheApplicationSays follows what an application writes with the functions and tables of the migrations, from
// Postgres to the events that consumers see. It does so once in a transaction that fits into a batch, and once in one
// that does not.
func TestWhatTheApplicationSays(t *testing.T) {
	db := devstack.Postgres(t)
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	db.Exec("CREATE TABLE orders (id int PRIMARY KEY, status text)", "CREATE TABLE lines (order_id int, no int, sku text, PRIMARY KEY (order_id, no))")
	d := newDeployment(t, db, "public.orders", "public.lines", "lanternist.outbox", "lanternist.events")
	const changes = `
		INSERT INTO orders VALUES (%[1], 'placed');
		SELECT lanternist.emit('order.noted', 'order-%[1]', '{"by": "emit"}');
		INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type, payload) VALUES ('order', '%[1]', 'order.noted', '{"by": "outbox"}');
		DELETE FROM lanternist.outbox;
		SELECT lanternist.append('order-%[1]', 0, '[{"type": "order.noted", "data": {"by": "store"}}]');
		INSERT INTO lines SELECT %[1], n, repeat('x', 100) FROM generate_series(1, %[2]) n;`
	say := func(order, lines string) {
		db.Exec("BEGIN; SELECT lanternist.context('{\"correlation_id\": \"req-" + order + "\", \"user_id\": 7}');" +
			strings.NewReplacer("%[1]", order, "%[2]", lines).Replace(changes) + "COMMIT")
	}
	say("1", "2")
	say("2", "5000")

	d.open()
	defer d.close()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- d.run(ctx) }()
	d.reach(db)
	cancel()
	<-done

	rules, err := envelopes.ParseRules("rules.yaml", []byte(`{event: order.placed, on: public.orders, data: {id: after.id},
		with: {lines: {rows: public.lines, on: {order_id: id}, data: row.no}}}`))
	if err != nil {
		t.Fatal(err)
	}
	translator, err := envelopes.New(envelopes.Config{Rules: rules}, event.Source{SystemID: "1", Database: "shop"}, d.journal)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string][]string{} // by correlation id
	for seq := d.journal.First(); seq <= d.journal.Head().Offset.Sequence(); seq++ {
		b, err := d.journal.Read(t.Context(), seq)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range d.say(translator, b) {
			if !strings.Contains(string(e.Metadata), `"user_id":7`) {
				t.Fatalf("%s has metadata %s", e.Type, e.Metadata)
			}
			if e.Type != "lines.created" {
				got[e.CorrelationID] = append(got[e.CorrelationID], e.Type+" "+e.Subject+" "+string(e.Data[:min(len(e.Data), 40)]))
			}
		}
	}
	for id, lines := range map[string]string{"1": `[1,2]}`, "2": `[1,2,3,4,5,6,7,8,9,1`} {
		want := []string{
			`orders.created public.orders/` + id + ` {"before":null,"after":{"id":` + id + `,"status":`, `order.placed public.orders/` + id + ` {"id":` + id + `,"lines":` + lines,
			`order.noted order-` + id + ` {"by":"emit"}`, `order.noted order-` + id + ` {"by":"outbox"}`, `order.noted order-` + id + ` {"by":"store"}`,
		}
		if !slices.EqualFunc(got["req-"+id], want, func(g, w string) bool { return strings.HasPrefix(g, w) }) {
			t.Errorf("order %s says\n%s\nwant\n%s", id, strings.Join(got["req-"+id], "\n"), strings.Join(want, "\n"))
		}
	}
	if len(got) != 2 {
		t.Errorf("events of %d transactions", len(got))
	}
}

// say returns the envelopes of a batch.
func (d *deployment) say(translator *envelopes.Translator, b *journal.Batch) (said []event.Envelope) {
	d.t.Helper()
	for i := range b.Parts {
		for k := range b.Parts[i].Events {
			var err error
			if said, err = translator.Append(d.t.Context(), said, &b.Parts[i].Events[k]); err != nil {
				d.t.Fatal(err)
			}
		}
	}
	return said
}
