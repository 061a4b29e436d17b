// Package client (for applications) reads documents from a running Lanternist, and waits until they reflect what the
// program has written.
//
//	c, err := client.New(client.Config{URL: "http://127.0.0.1:8080"})
//
//	var token string
//	err = pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
//		if _, err := tx.Exec(ctx, "UPDATE orders SET status = 'paid' WHERE id = 42"); err != nil {
//			return err
//		}
//		token, err = client.Token(ctx, tx)
//		return err
//	})
//	doc, err := c.Get(ctx, "order_summary", "42", client.After(token)) // shows the order as paid
//
// A read with a token is answered when the view reflects everything that committed before the token, or fails with
// ErrStale. It never returns an older document. docs/reading/tokens.md compares the ways to do that.
//
// Follow handles events as they come, and reconnects when a connection ends. Await waits for one event, and Append
// appends events to a stream.
//
// Events from a relay or a queue can be delivered several times. Once makes their effect in a Postgres database happen
// once.
//
// Except for the inbox of Once, the package stores nothing. Only Wait, Await and Follow repeat requests. docs/reading/api.md
// describes the API and its answers, and docs/search/search.md describes searches.
//
// The folder may import migrations and the folders below it in ARCHITECTURE.md.
package client
