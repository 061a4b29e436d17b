package client_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
)

// A payment is delivered twice, and is added to the balance once.
func ExampleOnce() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer pool.Close()
	if err := client.CreateInbox(ctx, pool); err != nil { // once, or whenever the program starts
		fmt.Println(err)
		return
	}

	// handle is called for each message. If it returns nil, the message is acknowledged.
	handle := func(id, offset string, amount int) error {
		return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			first, err := client.Once(ctx, tx, "accounting", id, offset)
			if err != nil || !first {
				return err
			}
			_, err = tx.Exec(ctx, "UPDATE balance SET amount = amount + $1", amount)
			return err
		})
	}
	for range 2 {
		if err := handle("66053d1c2b7a0001-0000000016b37480-0", "53215233", 100); err != nil {
			fmt.Println(err)
			return
		}
	}
	var amount int
	err = pool.QueryRow(ctx, "SELECT amount FROM balance").Scan(&amount)
	fmt.Println(amount, err)
}

// TestExampleOnce runs the example on a database of its own.
func TestExampleOnce(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE balance AS SELECT 0 AS amount")
	t.Setenv("DATABASE_URL", db.URL())
	name := filepath.Join(t.TempDir(), "stdout")
	out, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	stdout := os.Stdout
	os.Stdout = out
	ExampleOnce()
	os.Stdout = stdout
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(name); err != nil || string(got) != "100 <nil>\n" {
		t.Errorf("the example prints %q, %v", got, err)
	}
}
