package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Holding is what the schema has of a view, written by any number of deployments.
type Holding struct {
	View        string
	Generations []sink.Info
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
	rows, _ := c.pool.Query(ctx, `SELECT view, info FROM `+c.table(generationsTable)+` ORDER BY view, number`) // ForEachRow returns the error
	var view string
	var text []byte
	_, err = pgx.ForEachRow(rows, []any{&view, &text}, func() error {
		var info sink.Info
		if err := jsonrecord.Decode(text, jsonrecord.First, &info); err != nil {
			return err
		}
		holdings = appendGeneration(holdings, view, info)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list views: %w", classify(err))
	}
	return holdings, nil
}

// appendGeneration adds a generation to holdings that are ordered by view.
func appendGeneration(holdings []Holding, view string, info sink.Info) []Holding {
	if len(holdings) == 0 || holdings[len(holdings)-1].View != view {
		holdings = append(holdings, Holding{View: view})
	}
	last := &holdings[len(holdings)-1]
	last.Generations = append(last.Generations, info)
	return holdings
}

// Holds reports whether a generation is among the holdings.
func Holds(holdings []Holding, view string, number int) bool {
	return slices.ContainsFunc(holdings, func(h Holding) bool {
		return h.View == view && slices.ContainsFunc(h.Generations, func(g sink.Info) bool { return g.Number == number })
	})
}

// Obstacles returns why Drop would fail for a view: the objects that depend on it, and the relations of other owners.
func (c *Client) Obstacles(ctx context.Context, view string) (obstacles []string, err error) {
	s := c.Store(named(view))
	err = c.pool.transact(ctx, func(tx *pgx.Conn) error {
		relations, err := s.relations(ctx, tx)
		if err != nil {
			return err
		}
		if obstacles, err = pgconnect.Dependents(ctx, tx, c.cfg.Schema, append(relations, LedgerName(view))); err != nil {
			return err
		}
		// The owner of a schema may drop all that is in it.
		owners, err := statements(ctx, tx, `SELECT `+foreignOwner+` FROM `+namedRelations+`
			WHERE NOT pg_has_role(c.relowner, 'USAGE') AND NOT pg_has_role(n.nspowner, 'USAGE') ORDER BY 1`, c.cfg.Schema, relations)
		obstacles = append(obstacles, owners...)
		return err
	})
	return obstacles, classify(err)
}

// DeleteGeneration deletes one generation of a view, even the live one, which leaves the SQL view without rows. The SQL
// view is dropped with the last generation, unless other objects depend on it.
func (c *Client) DeleteGeneration(ctx context.Context, view string, number int) error {
	s, table := c.Store(named(view)), tableName(view, number)
	err := s.exclusively(ctx, dropWait, []string{view, table}, func(tx *pgx.Conn) error {
		if err := s.detachSQLView(ctx, tx, []string{table}); err != nil {
			return err
		}
		if err := s.remove(ctx, tx, number); err != nil {
			return err
		}
		if left, err := s.records(ctx, tx); err != nil || len(left) > 0 {
			return err
		}
		if err := c.dropLedger(ctx, tx, LedgerName(view)); err != nil {
			return err
		}
		present, err := s.readSQLView(ctx, tx)
		if err == nil && !present.foreign && len(present.dependents) == 0 {
			_, err = tx.Exec(ctx, `DROP VIEW IF EXISTS `+c.table(view))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("delete generation %d of %s: %w", number, view, err)
	}
	c.closed(view, number)
	return nil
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
