package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// Event streams are root and join of views. The views are compared with a copy of the source while events arrive, and
// after their fold was changed by a restart and by apply.
func TestFoldsAreTablesOfViews(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	database := devstack.Postgres(t)
	conn := database.Conn(t.Context())
	defer conn.Close(t.Context())
	if _, err := migrations.Apply(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	database.Exec(`CREATE TABLE customers (id bigint PRIMARY KEY, name text)`, `INSERT INTO customers VALUES (1, 'Ada'), (2, 'Bo')`,
		`SELECT lanternist.append('order-1', 0, '[{"type": "order.placed", "data": {"customer_id": 1, "total": 10.50}}]')`)
	in := install(t, options{
		database: database, tables: []string{"public.customers", "lanternist.events"}, more: "snapshot: {workers: 1}\nevents: {folds: [folds/*.yaml], store: {url: \"${DATABASE_URL}\"}}\n",
		views: map[string][]byte{
			"orders":    []byte("view: orders\nfrom: folds.orders\ncache:\nfields: {id: , status: , total: , customer: {one: customers, on: {id: customer_id}, fields: {name: }}}\n"),
			"customers": []byte("view: customers\nfrom: customers\ncache:\nfields: {name: , orders: {many: folds.orders, on: {customer_id: id}, order_by: id, fields: {id: , status: }}}\n"),
		},
	})
	fold := `{fold: orders, category: order, columns: {status: text, customer_id: bigint, total: "numeric(12,2)"}, on: {
		order.placed: {status: "'placed'", customer_id: data.customer_id, total: data.total}, order.paid: {status: "'paid'"}}}`
	in.write("folds/orders.yaml", []byte(fold))
	d := in.start()
	d.ready()

	expect := func(path, want string) {
		t.Helper()
		if a, err := in.readAfter("/v1/views/"+path, in.position(), nil); err != nil || a.status != http.StatusOK || strings.TrimSpace(string(a.body)) != want {
			t.Errorf("%s is %d %s %v, want %s", path, a.status, a.body, err, want)
		}
	}
	expect("orders/order-1", `{"id":"1","status":"placed","total":10.50,"customer":{"name":"Ada"}}`)
	before := in.position()
	database.Exec(`SELECT lanternist.append('order-1', 1, '[{"type": "order.paid"}]')`,
		`SELECT lanternist.append('order-2', 0, '[{"type": "order.placed", "data": {"customer_id": 1, "total": 7}}]')`, `UPDATE customers SET name = 'Eve' WHERE id = 1`)
	expect("orders/order-1", `{"id":"1","status":"paid","total":10.50,"customer":{"name":"Eve"}}`)
	expect("customers/1", `{"name":"Eve","orders":[{"id":"1","status":"paid"},{"id":"2","status":"placed"}]}`)
	for _, view := range []string{"orders", "customers"} {
		if code, stdout, stderr := in.run("verify", view, "--against", "source"); code != 0 {
			t.Errorf("verify %s exited with %d: %s%s", view, code, stdout, stderr)
		}
	}
	in.foldWas(before)
	in.foldAnswers(foldRounds)
	d.stop()

	in.write("folds/orders.yaml", []byte(strings.ReplaceAll(fold, "'paid'", "'done'")))
	d = in.start()
	devstack.Eventually(t, reachWithin, func() error { // until the new documents are ready, the old ones are served
		d.alive()
		return in.shows("/v1/views/customers/1", `"status":"done"`)
	})
	expect("customers/1", `{"name":"Eve","orders":[{"id":"1","status":"done"},{"id":"2","status":"placed"}]}`)

	in.write("folds/orders.yaml", []byte(strings.ReplaceAll(fold, "'paid'", "'settled'")))
	if code, stdout, stderr := in.run("apply", "--wait"); code != 0 || !strings.Contains(stdout, "fold.orders") {
		t.Fatalf("apply exited with %d: %s%s", code, stdout, stderr)
	}
	database.Exec(`SELECT lanternist.append('order-2', 1, '[{"type": "order.paid"}]')`)
	devstack.Eventually(t, reachWithin, func() error {
		d.alive()
		return in.shows("/v1/views/customers/1", `[{"id":"1","status":"settled"},{"id":"2","status":"settled"}]`)
	})
}

// foldWas reads the first order as it was before it was paid and its customer was renamed.
func (in *installation) foldWas(before string) {
	in.t.Helper()
	const was = `{"id":"1","status":"placed","total":10.50,"customer":{"name":"Ada"}}`
	if a, err := in.ask(http.MethodGet, "/v1/views/orders/order-1", url.Values{"as_of": {before}}); err != nil || strings.TrimSpace(string(a.body)) != was {
		in.t.Errorf("as of %s it is %d %s %v, want %s", before, a.status, a.body, err, was)
	}
	for _, args := range [][]string{{"history", "orders", "order-1"}, {"diff", "orders", "order-1", "--from", before}} {
		code, stdout, stderr := in.run(args...)
		for _, want := range []string{`"placed" → "paid"`, `"Ada" → "Eve"`} {
			if code != 0 || !strings.Contains(stdout, want) {
				in.t.Errorf("%q exited with %d, want %s:\n%s%s", args, code, want, stdout, stderr)
			}
		}
	}
}

// foldRounds is the number of appends whose answers must contain the resulting document.
var foldRounds = testplan.Size(50, 200)

// foldAnswers places orders. Each answer must contain the placed order.
func (in *installation) foldAnswers(rounds int) {
	in.t.Helper()
	client, err := lanternist.New(lanternist.Config{URL: in.base})
	if err != nil {
		in.t.Fatal(err)
	}
	for n := range rounds {
		placed := []lanternist.NewEvent{{Type: "order.placed", Data: fmt.Appendf(nil, `{"customer_id": 2, "total": %d}`, n)}}
		got, err := client.AppendAndRead(in.t.Context(), "orders", "order-77", int64(n), placed, lanternist.Within(reachWithin/4))
		if err != nil {
			in.t.Fatalf("round %d: %v", n, err)
		}
		if want := fmt.Sprintf(`"total":%d.00,"customer":{"name":"Bo"}`, n); !strings.Contains(string(got.Document.Body), want) {
			in.t.Fatalf("round %d is answered with %s, want %s", n, got.Document.Body, want)
		}
	}
}

// shows returns an error unless an answer contains a text.
func (in *installation) shows(path, text string) error {
	a, err := in.ask(http.MethodGet, path, nil)
	if err == nil && !strings.Contains(string(a.body), text) {
		err = fmt.Errorf("%s: status %d: %s", path, a.status, a.body)
	}
	return err
}
