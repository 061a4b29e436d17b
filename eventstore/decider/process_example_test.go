package decider_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/eventstore/decider"
)

func ExampleProcess() {
	type order struct {
		ID int64 `json:"order_id"`
	}
	fulfilment := decider.Process[order]{
		Name: "fulfilment", Start: "order.placed", On: []string{"payment.received"},
		Key: func(in decider.Input) (string, error) {
			var o order
			err := json.Unmarshal(in.Data, &o)
			return fmt.Sprint(o.ID), err
		},
		Decide: func(state string, o *order, in decider.Input) (decider.Move, error) {
			switch {
			case state == "":
				err := json.Unmarshal(in.Data, o)
				return decider.Move{To: "unpaid", After: map[string]time.Duration{"deadline": 72 * time.Hour},
					Do: decider.Emit("stock.requested", o), Undo: decider.Emit("stock.released", o)}, err
			case in.Timer == "deadline":
				return decider.Move{To: decider.ToUndo, Reason: "not paid"}, nil
			case state == "unpaid" && in.Type == "payment.received":
				return decider.Move{To: "shipping", Do: decider.HTTP("carrier", http.MethodPost, "/shipments", o),
					Undo: decider.HTTP("carrier", http.MethodPost, "/cancellations", o)}, nil
			case in.Type == decider.Answered:
				return decider.Move{To: decider.ToCompleted, Do: decider.Emit("order.fulfilled", o)}, nil
			}
			return decider.Move{}, nil
		},
	}

	ctx := context.Background()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		panic(err)
	}
	defer pool.Close()
	daemon, err := client.New(client.Config{URL: "http://localhost:8080"})
	if err != nil {
		panic(err)
	}
	runner, err := fulfilment.Open(ctx, decider.RunnerConfig{
		Pool: pool, Daemon: daemon, Services: map[string]decider.Service{"carrier": {URL: "https://carrier.example.com"}},
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(runner.Run(ctx))
}
