package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestChangeThatLosesDocuments follows docs/views/changing-views.md: a changed view cannot compose most of its documents.
func TestChangeThatLosesDocuments(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	const view = "view: product\nfrom: public.product\npostgres:\nfields:\n  title:\n"
	in := installStock(t, devstack.Postgres(t))
	in.configure(in.configuration(), "public.stock", "public.stock, public.product")
	in.database.Exec("CREATE TABLE product (id int PRIMARY KEY, title text, rating float8)",
		"INSERT INTO product SELECT i, 'product ' || i, CASE WHEN i <= 40 THEN 4.5 END FROM generate_series(1, 209) i")
	in.put("product", view)
	d := in.start()
	d.ready()
	expect := func(code int, documents int, command string, texts ...string) {
		t.Helper()
		got, stdout, stderr := in.run(strings.Fields(command)...)
		t.Logf("$ lanternist %s\n%s%s", command, stdout, stderr)
		for _, text := range texts {
			if got != code || !strings.Contains(stdout+stderr, text) {
				t.Errorf("%s exits with %d; want %d and %q", command, got, code, text)
			}
		}
		if n := len(in.postgresDocuments("product")); n != documents {
			t.Errorf("%d documents after %s, want %d", n, command, documents)
		}
	}
	read := func(id string, status int, text string) {
		t.Helper()
		a, err := in.askSink("/v1/views/product/"+id, in.position(), "30s")
		if err != nil || a.status != status || !strings.Contains(string(a.body), text) {
			t.Errorf("product %s: %v, %d %s", id, err, a.status, a.body)
		}
	}

	in.put("product", view+"  stars: {cel: \"100 / int(coalesce(row.rating, 0))\"}\n") // divides by zero without a rating
	expect(3, 209, "apply --wait", "lacks 169 of the present documents", "field stars", "apply --allow-missing")
	expect(0, 209, "status", "generation 2 was not promoted")
	in.database.Exec("UPDATE product SET title = 'lamp' WHERE id = 100")
	read("100", http.StatusOK, "lamp")

	expect(0, 40, "apply --wait --allow-missing", "169 dead letters", "field stars")
	expect(3, 40, "verify product", "169 more cannot be composed", "field stars")
	expect(0, 40, "rebuild product", "169 dead letters")
	read("100", http.StatusServiceUnavailable, "could not be composed")

	in.database.Exec("UPDATE product SET rating = NULL WHERE id = 1")
	read("1", http.StatusServiceUnavailable, "document_failed")
	expect(0, 39, "rebuild product", "170 dead letters") // readers have lost the document already
}

// TestOpenReaderDoesNotFreezeAView keeps a transaction open on the SQL view while the view is changed.
func TestOpenReaderDoesNotFreezeAView(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	in := installStock(t, devstack.Postgres(t))
	d := in.start()
	d.ready()
	_, reader := in.session()
	reader("BEGIN", "SELECT count(*) FROM lanternist_views.stock")
	in.put("stock", strings.Replace(stockView, "id: ,", "id: , note: ,", 1))
	type result struct {
		code   int
		stderr string
	}
	applied := make(chan result, 1)
	go func() {
		code, _, stderr := in.run("apply", "--wait")
		applied <- result{code, stderr}
	}()
	devstack.Eventually(t, reachWithin, func() error { return in.shows("/v1/apply", "blocked by another transaction") })
	in.database.Exec(changeStock)
	if a, err := in.readAfter("/v1/views/stock/1", in.position(), fromSink); err != nil || !strings.Contains(string(a.body), `"items":11`) {
		t.Errorf("%v, %d %s", err, a.status, a.body)
	}
	in.want(t, 0, "blocked by another transaction", "status")
	in.want(t, 0, "replaces the unfinished apply", "apply")
	if first := <-applied; first.code != 1 || !strings.Contains(first.stderr, "a later apply has replaced this one") {
		t.Errorf("the first apply exits with %d: %s", first.code, first.stderr)
	}
	reader("COMMIT")
	in.want(t, 0, "Done", "apply", "--wait")
	if document := string(in.postgresDocuments("stock")["1"]); !strings.Contains(document, "note") || !strings.Contains(document, "11") {
		t.Errorf("document: %s", document)
	}
}
