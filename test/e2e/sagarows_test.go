package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// A call reads a row of the transaction that starts its instance, and the process ends with an event in another stream.
func TestSagaReadsRowsAndEmitsElsewhere(t *testing.T) {
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	s.Exec(`CREATE TABLE shop.customers (id bigint PRIMARY KEY, email text);
		CREATE TABLE shop.letters (email text);
		CREATE FUNCTION shop.write(email text) RETURNS void LANGUAGE sql AS $$ INSERT INTO shop.letters VALUES (email) $$`)
	s.write("processes/welcome.yaml", []byte(`process: welcome
start: customer.joined
key: data.order_id
rows: {customer: {shop.customers: key}}
steps: [{write: {sql: {function: shop.write, with: {email: rows.customer.email}}, undo: none}}]
completed: {emit: {customer.welcomed: , to: "'customer-' + key"}}
`))
	if code, stdout, stderr := s.run("check"); code == 0 || !strings.Contains(stdout+stderr, "the table shop.customers is not captured") {
		t.Fatalf("check exits with %d:\n%s%s", code, stdout, stderr)
	}
	s.edit("[lanternist.events]", "[lanternist.events, shop.customers]")
	d := s.start()
	d.ready()
	s.Exec("INSERT INTO shop.customers VALUES (7, 'a@example.com'); SELECT shop.send(7, 'customer.joined')")
	s.returns(d, "customer.welcomed", "SELECT type FROM lanternist.events WHERE stream = 'customer-7'")
	s.returns(d, "a@example.com", "SELECT email FROM shop.letters")
	s.returns(d, "", "SELECT type FROM lanternist.events e WHERE e::text LIKE '%example.com%'")
}
