package postgres

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors"
)

// Holding is what the schema has of a view, written by any number of deployments.
type Holding struct {
	View        string
	Generations []projectors.Info
}

// Exists reports whether the schema is there, and was made for views.
func (c *Client) Exists(ctx context.Context) (bool, error) {
	exists, err := c.exists(ctx, c.pool)
	return exists, classify(err)
}

// Holdings lists the views in the schema, of all deployments, by name.
func (c *Client) Holdings(ctx context.Context) (holdings []Holding, err error) {
	if exists, err := c.Exists(ctx); err != nil || !exists {
		return nil, err
	}
	rows, err := c.pool.Query(ctx, `SELECT view, info FROM `+c.table(generationsTable)+` ORDER BY view, number`)
	if err != nil {
		return nil, fmt.Errorf("list views: %w", classify(err))
	}
	var view string
	var text []byte
	_, err = pgx.ForEachRow(rows, []any{&view, &text}, func() error {
		var info projectors.Info
		if err := json.Unmarshal(text, &info); err != nil {
			return err
		}
		if len(holdings) == 0 || holdings[len(holdings)-1].View != view {
			holdings = append(holdings, Holding{View: view})
		}
		last := &holdings[len(holdings)-1]
		last.Generations = append(last.Generations, info)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list views: %w", classify(err))
	}
	return holdings, nil
}

// DropSchema removes the schema after its last view was removed. It fails if the schema has other objects.
func (c *Client) DropSchema(ctx context.Context) error {
	err := c.pool.transact(ctx, func(tx *pgx.Conn) error {
		if _, err := tx.Exec(ctx, fmt.Sprintf(`SET LOCAL lock_timeout = %d`, dropWait.timeout.Milliseconds())); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `DROP TABLE IF EXISTS `+c.table(generationsTable)+`, `+c.table(writersTable)+`, `+c.table(termsTable)+
			`; DROP SCHEMA IF EXISTS `+quote(c.cfg.Schema))
		return err
	})
	if err != nil {
		return fmt.Errorf("drop schema %s: %w", c.cfg.Schema, classify(err))
	}
	return nil
}
