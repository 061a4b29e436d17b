// Package shop is the example that the demo and the end-to-end tests run: the database of an online shop and six views
// of it. Its traffic changes the database in every way that Postgres allows. For each view, a plain SQL query defines
// the correct documents. These queries are called the truth, and were written independently of the views.
//
// The rows and the traffic of this package are awkward on purpose. The demo uses them only with --once.
package shop

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"strings"

	"github.com/jackc/pgx/v5"
)

//go:embed schema.sql seed.sql relays.yaml views/*.yaml truth/*.sql events/*.yaml events/*/* processes/*.yaml processes/*.sql
var files embed.FS

// Size is the number of rows that the shop begins with.
type Size struct {
	Customers int // addresses: four for every three customers
	Products  int // in 60 categories
	Orders    int // items: 2.5 for every order, payments for half of them, shipments for a third
}

// Tables returns the names of the shop's tables, as the configuration has them.
func Tables() []string {
	return []string{
		"public.customers", "public.addresses", "public.categories", "public.products",
		"public.orders", "public.order_items", "public.payments", "public.shipments",
	}
}

// Views returns the names of the shop's views.
func Views() []string {
	entries, err := fs.ReadDir(files, "views")
	if err != nil {
		panic(err) // the files are part of the binary
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = strings.TrimSuffix(e.Name(), ".yaml")
	}
	return names
}

// Definition returns the YAML of a view.
func Definition(view string) []byte { return read("views/" + view + ".yaml") }

// Events returns the folder of the shop's event types, as package schemas/contracts reads it.
func Events() fs.FS {
	events, err := fs.Sub(files, "events")
	if err != nil {
		panic(err) // the files are part of the binary
	}
	return events
}

// Rules returns the YAML of the rules that derive some of the shop's events from changes.
func Rules() []byte { return read("events/rules.yaml") }

// Relays returns the part of a configuration that sends the shop's events to three targets. Variables have their
// addresses: FRAUD_URL, FRAUD_SECRET, CUSTOMS_URL and ANALYTICS_URL.
func Relays() []byte { return read("relays.yaml") }

// Truth returns the query for the correct documents of a view. It has two columns: the document's id, and the document
// as jsonb.
func Truth(view string) string { return string(read("truth/" + view + ".sql")) }

// Create creates the shop's tables in an empty database and fills them.
func Create(ctx context.Context, conn *pgx.Conn, size Size) error {
	if _, err := conn.Exec(ctx, string(read("schema.sql"))); err != nil {
		return fmt.Errorf("create shop: %w", err)
	}
	settings := fmt.Sprintf("SET shop.customers = '%d'; SET shop.products = '%d'; SET shop.orders = '%d';\n",
		size.Customers, size.Products, size.Orders)
	if _, err := conn.Exec(ctx, settings+string(read("seed.sql"))); err != nil {
		return fmt.Errorf("fill shop: %w", err)
	}
	return nil
}

func read(name string) []byte {
	data, err := files.ReadFile(name)
	if err != nil {
		panic(err) // the files are part of the binary
	}
	return data
}
