package e2e

import (
	"net/http"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestOutboxOfAnApplication captures a table with the default layout of Debezium's event router and additional columns.
// This needs three lines of configuration.
func TestOutboxOfAnApplication(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	in := install(t, options{
		tables: []string{"public.orders", "public.outbox"}, more: "snapshot: {workers: 1}\nevents:\n  outbox:\n    table: public.outbox\n",
		views: map[string][]byte{"order": []byte("view: order\nfrom: public.orders\nfields: {id: }\ncache: {}\n")},
	})
	in.database.Exec("CREATE TABLE orders (id bigint PRIMARY KEY)",
		`CREATE TABLE outbox (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL, aggregateid varchar(255) NOT NULL, type varchar(255) NOT NULL,
			payload jsonb, tenant text)`)
	if code, problems := in.check(); code != 0 {
		t.Errorf("check exited with %d: %+v", code, problems)
	}
	d := in.start()
	d.ready()
	const id = "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11"
	in.database.Exec("BEGIN; INSERT INTO orders VALUES (42); INSERT INTO outbox VALUES ('" + id + `', 'order', '42', 'OrderPlaced', '{"total": 12.50}', 'acme');
		DELETE FROM outbox; COMMIT`)
	if a, err := in.readAfter("/v1/views/order/42", in.position(), nil); err != nil || a.status != http.StatusOK {
		t.Fatalf("%d %s %v", a.status, a.body, err)
	}
	var page struct{ Events []lanternist.Event }
	if err := in.get("/v1/events?table=public.outbox", &page); err != nil {
		t.Fatal(err)
	}
	if len(page.Events) != 1 {
		t.Fatalf("%d events: %+v", len(page.Events), page.Events)
	}
	e := page.Events[0]
	if e.ID != id || e.Type != "OrderPlaced" || e.Subject != "order-42" || string(e.Data) != `{"total":12.50}` || string(e.Metadata) != `{"tenant":"acme"}` {
		t.Errorf("%+v, data %s, metadata %s", e, e.Data, e.Metadata)
	}
	d.stop()
}
