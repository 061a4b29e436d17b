package e2e

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/redis/go-redis/v9"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/natstest"
)

// placedOrders lets the database write down each order when it is placed. This is independent of Lanternist.
const placedOrders = `CREATE TABLE placed (n bigint GENERATED ALWAYS AS IDENTITY, order_id bigint, total numeric, country text);
	CREATE FUNCTION write_down() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		IF TG_OP = 'INSERT' OR OLD.status <> 'placed' THEN
			INSERT INTO placed (order_id, total, country) VALUES (NEW.id, NEW.total, NEW.country);
		END IF;
		RETURN NULL;
	END$$;
	CREATE TRIGGER placed AFTER INSERT OR UPDATE ON orders FOR EACH ROW WHEN (NEW.status = 'placed') EXECUTE FUNCTION write_down()`

// shopTargets has, for each consumer of the example, which placed orders it must get.
var shopTargets = map[string]string{"fraud": "total > 1000", "customs": "country <> 'NO'", "analytics": "true"}

// shopOrders has the data of events by their ids, as a target has stored them.
type shopOrders map[string]string

// list returns the orders of all messages, sorted. Each has the form "42 1250.00 DE".
func (o shopOrders) list() ([]string, error) {
	var all []string
	for id, body := range o {
		var order struct {
			ID    json.Number `json:"order_id"`
			Total struct {
				Amount json.Number `json:"amount"`
			} `json:"total"`
			Country string `json:"country"`
		}
		if err := json.Unmarshal([]byte(body), &order); err != nil {
			return nil, fmt.Errorf("message %s: %w: %s", id, err, body)
		}
		all = append(all, fmt.Sprintf("%s %s %s", order.ID, order.Total.Amount, order.Country))
	}
	slices.Sort(all)
	return all, nil
}

// fraudDetection is a service that gets orders by webhook.
type fraudDetection struct {
	*httptest.Server
	mu     sync.Mutex
	orders shopOrders
}

func startFraudDetection(t *testing.T, secret string) *fraudDetection {
	t.Helper()
	signature, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		t.Fatal(err)
	}
	f := &fraudDetection{orders: shopOrders{}}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			return // lanternist check
		}
		body, err := io.ReadAll(r.Body)
		if err == nil {
			err = signature.Verify(body, r.Header)
		}
		var structured struct{ Data json.RawMessage }
		if err == nil {
			err = json.Unmarshal(body, &structured)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.orders[r.Header.Get("webhook-id")] = string(structured.Data)
	}))
	t.Cleanup(f.Close)
	return f
}

func (f *fraudDetection) received(context.Context) (shopOrders, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.orders), nil
}

// startCustoms starts a server with a stream for the subject customs.
func startCustoms(t *testing.T) (address string, received func(context.Context) (shopOrders, error)) {
	t.Helper()
	server := natstest.Start(t, 0)
	conn, err := nats.Connect(server.URL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "CUSTOMS", Subjects: []string{"customs"}})
	if err != nil {
		t.Fatal(err)
	}
	return server.URL() + "/customs", func(ctx context.Context) (shopOrders, error) {
		info, err := stream.Info(ctx)
		if err != nil {
			return nil, err
		}
		orders := shopOrders{}
		for n := range info.State.Msgs {
			m, err := stream.GetMsg(ctx, info.State.FirstSeq+n)
			if err != nil {
				return nil, err
			}
			orders[m.Header.Get(jetstream.MsgIDHeader)] = string(m.Data)
		}
		return orders, nil
	}
}

// startAnalytics returns the address of a Redis stream.
func startAnalytics(t *testing.T) (address string, received func(context.Context) (shopOrders, error)) {
	t.Helper()
	space := redisstack.Keys(t)
	options, err := redis.ParseURL(space.URL())
	if err != nil {
		t.Fatal(err)
	}
	client := redis.NewClient(options)
	t.Cleanup(func() { _ = client.Close() })
	stream := space.Prefix() + "orders"
	return space.URL() + "?stream=" + url.QueryEscape(stream), func(ctx context.Context) (shopOrders, error) {
		entries, err := client.XRange(ctx, stream, "-", "+").Result()
		if err != nil {
			return nil, err
		}
		orders := shopOrders{}
		for _, e := range entries {
			var event struct{ Data json.RawMessage } // a CloudEvent
			if err := json.Unmarshal([]byte(fmt.Sprint(e.Values["body"])), &event); err != nil {
				return nil, err
			}
			orders[fmt.Sprint(e.Values["id"])] = string(event.Data)
		}
		return orders, nil
	}
}

// TestShopRelays runs the relays of the shop's example under traffic. Each target gets exactly the orders that it should.
func TestShopRelays(t *testing.T) {
	t.Parallel()
	in := installShop(t, options{more: string(shop.Relays())}, small)
	if err := os.CopyFS(filepath.Join(in.dir, "events"), shop.Events()); err != nil {
		t.Fatal(err)
	}
	secret := "whsec_" + base64.StdEncoding.EncodeToString([]byte("the secret of fraud detection"))
	fraud := startFraudDetection(t, secret)
	customsURL, customs := startCustoms(t)
	analyticsURL, analytics := startAnalytics(t)
	in.environment = append(in.environment, "FRAUD_URL="+fraud.URL, "FRAUD_SECRET="+secret, "CUSTOMS_URL="+customsURL, "ANALYTICS_URL="+analyticsURL)
	if code, stdout, stderr := in.run("check"); code != 0 {
		t.Fatalf("lanternist check: exit code %d\n%s%s", code, stdout, stderr)
	}
	in.start().ready()

	in.database.Exec(placedOrders)
	conn := in.database.Conn(t.Context())
	defer conn.Close(context.WithoutCancel(t.Context()))
	traffic := in.startTraffic(randomSource(t).Uint64(), 100)
	for _, condition := range shopTargets {
		devstack.Eventually(t, 3*time.Minute, func() error {
			orders, err := ordersWhere(t.Context(), conn, condition)
			if err == nil && len(orders) < 5 {
				err = fmt.Errorf("%d orders with %s were placed, want 5", len(orders), condition)
			}
			return err
		})
	}
	traffic.stop()

	// When a relay has passed the last event, it sends nothing more.
	in.database.Exec("INSERT INTO orders (id, customer_id, status) SELECT 1000000, min(id), 'placed' FROM customers")
	var last string
	devstack.Eventually(t, readyWithin, func() error {
		orders, err := analytics(t.Context())
		for id, body := range orders {
			if strings.Contains(body, `"order_id":1000000,`) {
				last = id
			}
		}
		if err == nil && last == "" {
			err = fmt.Errorf("the last order is not among %d in the stream", len(orders))
		}
		return err
	})
	received := map[string]func(context.Context) (shopOrders, error){"fraud": fraud.received, "customs": customs, "analytics": analytics}
	for name, condition := range shopTargets {
		devstack.Eventually(t, readyWithin, func() error {
			return in.get("/v1/events/wait?wait=1s&projector=relay."+name+"&event_id="+url.QueryEscape(last), nil)
		})
		want, err := ordersWhere(t.Context(), conn, condition)
		if err != nil {
			t.Fatal(err)
		}
		stored, err := received[name](t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got, err := stored.list()
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s has %d orders, want %d\n%q\nwant\n%q", name, len(got), len(want), got, want)
		}
		t.Logf("%s has %d orders", name, len(got))
	}
}

// ordersWhere returns the orders that were placed under a condition, as shopOrders.list does.
func ordersWhere(ctx context.Context, conn *pgx.Conn, condition string) ([]string, error) {
	rows, err := conn.Query(ctx, "SELECT order_id || ' ' || total || ' ' || country FROM placed WHERE "+condition)
	if err != nil {
		return nil, err
	}
	orders, err := pgx.CollectRows(rows, pgx.RowTo[string])
	slices.Sort(orders)
	return orders, err
}
