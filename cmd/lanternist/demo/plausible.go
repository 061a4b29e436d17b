package demo

import (
	"context"
	_ "embed" // for the SQL files
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/backoff"
)

var (
	//go:embed sql/words.sql
	wordsSQL string
	//go:embed sql/seed.sql
	seedSQL string
	//go:embed sql/traffic.sql
	trafficSQL string
)

// createPlausible creates the tables of package shop, and fills them with the data of a furniture shop.
func createPlausible(ctx context.Context, conn *pgx.Conn, size shop.Size) error {
	if err := shop.Create(ctx, conn, shop.Size{}); err != nil {
		return err
	}
	settings := fmt.Sprintf("SET shop.customers = '%d'; SET shop.products = '%d'; SET shop.orders = '%d';\n",
		size.Customers, size.Products, size.Orders)
	if _, err := conn.Exec(ctx, settings+wordsSQL+seedSQL+trafficSQL); err != nil {
		return fmt.Errorf("fill shop: %w", err)
	}
	return nil
}

// plausibleActions are mostly visits, carts and stock counts, so that the shop grows slowly. Orders can leave each open
// status faster than they enter it.
var plausibleActions = []shop.Action{
	call(330, "view_product(demo.any_customer(), demo.any_product())"),
	call(6, "add_customers(1, '0')"),
	call(2, "move(demo.any_customer())"),
	call(300, "count_stock(demo.any_product())"),
	call(10, "change_price(demo.any_product())"),
	call(50, "open_cart(demo.any_customer())"),
	call(180, "fill_cart(demo.any_order('draft'), demo.any_product())"),
	call(46, "abandon(demo.next_order('draft'))"),
	call(15, "place(demo.any_order('draft'))"),
	call(1, "cancel(demo.any_order('placed'))"),
	call(20, "pay(demo.next_order('placed'))"),
	call(20, "ship(demo.next_order('paid'))"),
	call(20, "deliver(demo.next_order('shipped'))"),
}

// call returns an action that calls a function of the schema demo. The traffic's seed determines its random values.
func call(weight int, function string) shop.Action {
	return shop.Action{Kind: function, Weight: weight, Run: func(ctx context.Context, tx pgx.Tx, r *rand.Rand) error {
		_, err := tx.Exec(ctx, "SELECT demo."+function+" FROM setseed($1)", r.Float64())
		return err
	}}
}

// exampleChanges are the history of order 43. They change its document through six tables, and leave its note to the user.
var exampleChanges = []string{
	"UPDATE order_items SET qty = 2 WHERE order_id = 43 AND line_no = 1; SELECT demo.add_up(43)",
	`UPDATE addresses SET street = regexp_replace(street, '\d+', '\&B') WHERE customer_id = 33 AND kind = 'home'`,
	"SELECT demo.pay(43)",
	"UPDATE customers SET tier = 'silver' WHERE id = 33",
	"UPDATE products SET name = name || ' with dimmer', updated_at = now() WHERE id = 1",
	"SELECT demo.ship(43)",
}

// plausibleTraffic changes the shop of createPlausible as customers and staff would.
type plausibleTraffic struct {
	shop.LoopConfig
	pause time.Duration // before each of exampleChanges
	loop  shop.Loop
}

func (t *plausibleTraffic) Counts() shop.Counts { return shop.Counts(t.loop.Counts()) }

func (t *plausibleTraffic) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return t.changeExample(ctx) })
	g.Go(func() error { return t.loop.Run(ctx, t.LoopConfig, plausibleActions) })
	return g.Wait()
}

// changeExample commits each of exampleChanges once.
func (t *plausibleTraffic) changeExample(ctx context.Context) error {
	for _, change := range exampleChanges {
		if err := backoff.Sleep(ctx, t.pause); err != nil {
			return err
		}
		if _, err := t.Pool.Exec(ctx, change); err != nil {
			return fmt.Errorf("change order 43: %w", err)
		}
	}
	return nil
}
