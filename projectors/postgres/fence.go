package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// The term of a view is stored in its row of _terms, and in each of its rows of _writers. A write of documents already
// locks one row of _writers, and compares the term there. Every other change locks the row of _terms FOR SHARE. Fence
// updates all these rows. So it waits for the changes that have compared the older term, and later ones see the new term.

// termsFormat is the format of a row of _terms, and of the term in _writers.
const termsFormat = 1

// UseTerm implements sink.Store.
func (s *Store) UseTerm(term uint64) {
	s.term.Store(term)
}

// Fence implements sink.Store. It returns sink.ErrBlocked while a transaction of the former holder stays
// open.
func (s *Store) Fence(ctx context.Context) error {
	term := s.term.Load()
	if term == 0 {
		return nil
	}
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	err := s.prepareTerms(ctx)
	if err == nil {
		err = s.client.locking(ctx, dropWait, []string{termsTable, writersTable}, func(tx *pgx.Conn) error { return s.raiseTerm(ctx, tx, term) })
	}
	if err != nil {
		return fmt.Errorf("fence %s: %w", s.view, err)
	}
	return nil
}

func (s *Store) raiseTerm(ctx context.Context, tx *pgx.Conn, term uint64) error {
	_, err := tx.Exec(ctx, `INSERT INTO `+s.client.table(termsTable)+` AS t (view, format, term) VALUES ($1, $2, $3)
		ON CONFLICT (view) DO UPDATE SET term = excluded.term WHERE t.term < excluded.term`, s.view, termsFormat, int64(term))
	if err != nil {
		return err
	}
	if err := s.holdTerm(ctx, tx, term); err != nil {
		return err
	}
	return s.stampWriters(ctx, tx, term)
}

// prepareTerms adds _terms and the column of _writers to the schema, once. Neither rewrites a table, and a store without
// a term ignores both.
func (s *Store) prepareTerms(ctx context.Context) error {
	c := s.client
	if ready, err := c.hasTerms(ctx, c.pool); err != nil || ready {
		return classify(err)
	}
	exists, err := c.exists(ctx, c.pool)
	if err == nil && !exists {
		err = c.prepareSchema(ctx)
	}
	if err != nil {
		return classify(err)
	}
	return s.client.locking(ctx, dropWait, []string{writersTable}, func(tx *pgx.Conn) error {
		if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock($1)`, int64(advisoryLock)); err != nil {
			return err
		}
		if ready, err := c.hasTerms(ctx, tx); err != nil || ready {
			return err
		}
		_, err := tx.Exec(ctx, `ALTER TABLE `+c.table(writersTable)+` ADD COLUMN IF NOT EXISTS term bigint NOT NULL DEFAULT 0;
CREATE TABLE IF NOT EXISTS `+c.table(termsTable)+` (view text COLLATE "C" PRIMARY KEY, format integer NOT NULL, term bigint NOT NULL)`)
		return err
	})
}

// hasTerms reports whether both _terms and _writers have the column term. It reads the catalog, because to_regclass could
// answer from a cache that is older than a lock.
func (c *Client) hasTerms(ctx context.Context, from querier) (has bool, err error) {
	err = from.QueryRow(ctx, `SELECT count(*) = 2 FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		JOIN pg_attribute a ON a.attrelid = c.oid WHERE n.nspname = $1 AND c.relname IN ($2, $3) AND a.attname = 'term'`,
		c.cfg.Schema, termsTable, writersTable).Scan(&has)
	return has, err
}

// stampWriters stores a term in the view's rows of _writers. The transaction holds that term.
func (s *Store) stampWriters(ctx context.Context, tx *pgx.Conn, term uint64) error {
	if term == 0 {
		return nil
	}
	_, err := tx.Exec(ctx, `UPDATE `+s.client.table(writersTable)+` SET term = $2 WHERE term <> $2
		AND identity IN (SELECT identity FROM `+s.client.table(generationsTable)+` WHERE view = $1)`, s.view, int64(term))
	if code(err) == codeUndefinedColumn { // _writers was dropped and created again
		return fmt.Errorf("%w: %w", sink.ErrLost, err)
	}
	return err
}

// holdTerm locks the view's term until the transaction ends. It returns a *sink.TermError if the stored term is
// higher. It returns sink.ErrLost if that is lower or missing, so that the runner fences again.
func (s *Store) holdTerm(ctx context.Context, from querier, term uint64) error {
	if term == 0 {
		return nil
	}
	var format int
	var stored uint64
	err := from.QueryRow(ctx, `SELECT format, term FROM `+s.client.table(termsTable)+` WHERE view = $1 FOR SHARE`, s.view).Scan(&format, &stored)
	switch {
	case err != nil && !errors.Is(err, pgx.ErrNoRows) && !isMissing(err):
		return err
	case format > termsFormat:
		return sink.Fatalf("run the version that wrote it", "the term of %s has format %d, this version reads %d", s.view, format, termsFormat)
	case stored > term:
		return &sink.TermError{Term: term, Stored: stored}
	case stored < term:
		return fmt.Errorf("term %d is not stored: %w", term, sink.ErrLost)
	}
	return nil
}

// slotHasTerm returns the condition that a row of _writers has a term.
func slotHasTerm(term uint64) string {
	if term == 0 {
		return ""
	}
	return fmt.Sprintf(` AND term = %d`, term)
}

// whileTermHolds returns a condition that locks and compares the view's term.
func (g *generation) whileTermHolds() string {
	if g.Term == 0 {
		return ""
	}
	return fmt.Sprintf(` AND EXISTS (SELECT FROM %s AS held WHERE held.view = %s AND held.term = %d FOR SHARE)`,
		g.store.client.table(termsTable), literal(g.store.view), g.Term)
}

// lacksTerms reports whether the schema is known to have no terms, as after it was restored from an older copy.
func (g *generation) lacksTerms(ctx context.Context) bool {
	has, err := g.store.client.hasTerms(ctx, g.store.client.pool)
	return err == nil && !has
}

// refusal returns why a statement has not found the generation's rows: the view has a higher term, or the server has
// lost data.
func (g *generation) refusal(ctx context.Context) error {
	if err := g.store.holdTerm(ctx, g.store.client.pool, g.Term); err != nil && !errors.Is(err, sink.ErrLost) {
		return err
	}
	return g.lose()
}
