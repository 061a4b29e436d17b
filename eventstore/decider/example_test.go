package decider_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/decider"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

// Order is the state of an order: what deciding takes, and no more.
type Order struct {
	Placed, Shipped bool
}

// Ship is a command.
type Ship struct{ Carrier string }

// An order is shipped once, whoever asks for it and however often.
func Example() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer pool.Close()
	store := eventstore.New(pool)

	orders := decider.Decider[Order, Ship]{
		Evolve: func(o Order, e eventstore.Recorded) (Order, error) {
			switch e.Type {
			case "order.placed":
				o.Placed = true
			case "order.shipped":
				o.Shipped = true
			}
			return o, nil
		},
		Decide: func(o Order, c Ship) ([]eventstore.Event, error) {
			if !o.Placed || o.Shipped {
				return nil, errors.New("there is nothing to ship")
			}
			data, err := json.Marshal(c)
			return []eventstore.Event{{Type: "order.shipped", Data: data}}, err
		},
	}

	if _, err := store.Append(ctx, "order-42", eventstore.NoStream, eventstore.Event{Type: "order.placed"}); err != nil {
		fmt.Println(err)
		return
	}
	command := uuid.New() // the client's, who repeats the request when the answer is lost
	for range 2 {
		done, err := orders.Handle(ctx, store, "order-42", command, Ship{Carrier: "air"})
		fmt.Println("version", done.Last, "repeated", done.Repeated, err)
	}
	_, err = orders.Handle(ctx, store, "order-42", uuid.New(), Ship{Carrier: "sea"})
	fmt.Println(err)
}

// The example runs on a database of the test's.
func TestExample(t *testing.T) {
	db := devstack.Postgres(t)
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	t.Setenv("DATABASE_URL", db.URL())
	name := filepath.Join(t.TempDir(), "stdout")
	out, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	stdout := os.Stdout
	os.Stdout = out
	Example()
	os.Stdout = stdout
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(name)
	if want := "version 2 repeated false <nil>\nversion 2 repeated true <nil>\nthere is nothing to ship\n"; err != nil || string(got) != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
}
