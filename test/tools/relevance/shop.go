package main

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/httpapi/access"
)

const (
	viewProducts = "products"
	pageSize     = 10
)

// productsView lacks the section of its engine. The rule compares a field, and grants every product, so an end user
// has the same products to choose from as other callers.
const productsView = `view: products
from: public.products
fields: {name: {as: text}, brand: {as: keyword}, category: {as: keyword}, description: {as: text}, sold: , shop: }
text: {language: english, fields: {name: 3, brand: 2, category: 1, description: 1}}
access: [{rule: visitor, rows: {shop: user.shop}, fields: all}]
`

const accessSection = `access:
  keys:
    owner: {sha256: [%q], scopes: ["read:products"]}
    visitor: {sha256: [%q], claims: {shop: 1}}
  limits: {rate: 0}
`

// shop is a pipeline whose view has all products.
type shop struct {
	pipeline
	userKey string // of an end user
}

// withShop loads products into an engine, and calls use when all can be found.
func (s *session) withShop(ctx context.Context, engine string, products []product, use func(shop) error) error {
	key, userKey := access.NewKey(), access.NewKey()
	return s.withPipeline(ctx, engine, setup{
		table:  "products",
		fill:   func(source *pgx.Conn) error { return loadProducts(ctx, source, products) },
		config: fmt.Sprintf(accessSection, access.HashOf(key).String(), access.HashOf(userKey).String()),
		views:  map[string]string{viewProducts: productsView + sinkSection(engine)},
	}, func(p pipeline) error {
		p.key = key
		if err := p.await(ctx, viewProducts, nil, 0, s.progress); err != nil {
			return err
		}
		if err := p.settle(ctx, engine); err != nil {
			return fmt.Errorf("finish the load: %w", err)
		}
		a, err := p.search(ctx, key, viewProducts, url.Values{"exact_total": {"true"}, "single_page": {"true"}})
		if err != nil {
			return err
		}
		if a.Total != len(products) {
			return fmt.Errorf("the view has %d products, want %d", a.Total, len(products))
		}
		fmt.Fprintf(s.progress, "%s: searching\n", engine)
		return use(shop{p, userKey})
	})
}

// loadProducts creates the table products.
func loadProducts(ctx context.Context, conn *pgx.Conn, products []product) error {
	if _, err := conn.Exec(ctx, `CREATE TABLE products (id bigint PRIMARY KEY, name text, brand text, category text,
		description text, sold bigint, shop integer DEFAULT 1) WITH (autovacuum_enabled = false)`); err != nil {
		return err
	}
	_, err := conn.CopyFrom(ctx, pgx.Identifier{"products"}, productColumns, pgx.CopyFromSlice(len(products), func(i int) ([]any, error) {
		p := products[i]
		return []any{p.ID, p.Name, p.Brand, p.Category, p.Description, p.Sold}, nil
	}))
	return err
}

// settle makes the engine do the work that it would otherwise do in the background after a load.
func (p pipeline) settle(ctx context.Context, engine string) error {
	if engine != postgres {
		// Without a number of segments, _forcemerge only finishes the merges that are due.
		for _, path := range []string{"/_forcemerge", "/_refresh"} {
			if _, err := fetch(ctx, http.MethodPost, p.sink+path, "", nil); err != nil {
				return err
			}
		}
		return nil
	}
	conn, err := pgx.Connect(ctx, p.sink)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	_, err = conn.Exec(ctx, "VACUUM (ANALYZE)")
	return err
}

// searchBox returns the parameters that a search box sends.
func searchBox(text string, prefix, boost bool) url.Values {
	query := url.Values{
		"text": {text}, "prefix": {strconv.FormatBool(prefix)}, "size": {strconv.Itoa(pageSize)}, "single_page": {"true"},
	}
	if boost {
		query.Set("boost", "sold")
	}
	return query
}
