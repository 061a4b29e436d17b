package e2e

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestDocumentWas reads an order as it was before its customer was renamed, through the API and with commands.
func TestDocumentWas(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	in := installShop(t, options{}, shop.Size{Customers: 9, Products: 5, Orders: 9})
	in.only("order_summary")
	d := in.start()
	d.ready()
	in.database.Exec("UPDATE orders SET status = 'paid', note = NULL WHERE id = 4", "UPDATE customers SET name = 'Ada' WHERE id = (SELECT customer_id FROM orders WHERE id = 4)")
	before := in.position()
	path := "/v1/views/order_summary/4"
	was, err := in.ask(http.MethodGet, path, url.Values{"after": {before}, "wait": {"20s"}})
	if err != nil || was.status != http.StatusOK {
		t.Fatalf("%d %s %v", was.status, was.body, err)
	}
	in.database.Exec("UPDATE customers SET name = 'Ada L.' WHERE name = 'Ada'", "UPDATE orders SET note = 'soon' WHERE id = 4")
	again, err := in.ask(http.MethodGet, path, url.Values{"as_of": {before}})
	if err != nil || again.status != http.StatusOK || !jsonscan.Same(again.body, was.body) || again.header.Get("Lanternist-As-Of") != before {
		t.Errorf("as of %s: %d %s %v, want %s", before, again.status, again.body, err, was.body)
	}
	for _, c := range []struct {
		args  []string
		code  int
		wants []string
	}{
		{[]string{"history", "order_summary", "4"}, 0, []string{
			"updated by orders.updated", `note  null → "soon"`, "updated by customers.updated", `customer.name  "Ada" → "Ada L."`, "lder changes"}},
		{[]string{"history", "order_summary", "4", "--limit", "1"}, 0, []string{`"soon"`, "--limit 5"}},
		{[]string{"history", "order_summary", "4", "--from", before, "--json"}, 0, []string{`"path": "customer.name"`, `"document": {`}},
		{[]string{"diff", "order_summary", "4", "--from", before}, 0, []string{`customer.name  "Ada" → "Ada L."`, `note           null → "soon"`}},
		{[]string{"diff", "order_summary", "4", "--from", "yesterday"}, 2, []string{"--from: "}},
		{[]string{"history", "orders", "4"}, 1, []string{"there is no view"}},
		{[]string{"history", "order_summary", "nonsense"}, 1, []string{`no document "nonsense"`}},
	} {
		code, stdout, stderr := in.run(c.args...)
		for _, want := range c.wants {
			if code != c.code || !strings.Contains(stdout+stderr, want) {
				t.Errorf("%q exited with %d, want %d and %s:\n%s%s", c.args, code, c.code, want, stdout, stderr)
			}
		}
	}
	d.stop()
}
