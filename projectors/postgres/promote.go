package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Prepare implements sink.Preparer. It vacuums and analyzes the tables, because without statistics and visible
// pages the first searches would be slow. It also fills the dictionary, and indexes the words. Promote then waits for
// the snapshots that existed at this call.
func (s *Store) Prepare(ctx context.Context, number int) error {
	err := s.noteSnapshots(ctx, number)
	if err == nil {
		err = s.prepare(ctx, number)
	}
	if err != nil {
		return fmt.Errorf("prepare promotion of generation %d of %s: %w", number, s.view, classify(orLost(err)))
	}
	return nil
}

func (s *Store) prepare(ctx context.Context, number int) error {
	c := s.client
	if err := c.pool.vacuum(ctx, c.table(tableName(s.view, number))); err != nil {
		return err
	}
	r, err := s.record(ctx, c.pool, number)
	if errors.Is(err, sink.ErrNoGeneration) {
		return fmt.Errorf("%w: %w", sink.ErrLost, err)
	}
	if err == nil && r.Embedding != nil {
		err = c.pool.vacuum(ctx, c.vectors(r))
	}
	if err != nil || !r.Searched {
		return err
	}
	both, ctx := errgroup.WithContext(ctx) // each reads the whole table with one processor of the server
	both.Go(func() error { return s.fillDictionary(ctx, r) })
	both.Go(func() error { return c.indexWords(ctx, r) })
	return both.Wait()
}

// indexWords creates the indexes of words and parts, unless they exist. They are not created with the table, because
// concurrent writes can fill the pending list of a GIN index faster than Postgres empties it.
func (c *Client) indexWords(ctx context.Context, r *record) error {
	if has, err := c.hasWordIndexes(ctx, r); has || err != nil {
		return err
	}
	return c.pool.transact(ctx, func(tx *pgx.Conn) error {
		create := func(column string) string {
			return fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s ON %s USING gin (%s);", quote(wordIndexName(r.table, column)), c.table(r.table), column)
		}
		sql := create(wordsColumn)
		if r.HasFieldWords {
			sql += create(fieldWordsColumn)
		}
		for i := range r.Columns {
			if folded := r.Columns[i].Folded; folded > 0 {
				sql += create(r.Columns[folded+1].Name)
			}
		}
		_, err := tx.Exec(ctx, sql)
		return err
	})
}

func (c *Client) hasWordIndexes(ctx context.Context, r *record) (has bool, err error) {
	err = c.pool.QueryRow(ctx, `SELECT to_regclass($1) IS NOT NULL`, c.table(wordIndexName(r.table, wordsColumn))).Scan(&has)
	return has, err
}

// prepareOnce prepares a searched generation for which Prepare was never called.
func (s *Store) prepareOnce(ctx context.Context, number int) error {
	r, err := s.record(ctx, s.client.pool, number)
	if errors.Is(err, sink.ErrNoGeneration) {
		return nil // promote reports it, after it has compared the term
	}
	if err != nil || !r.Searched {
		return classify(err)
	}
	prepared, err := s.client.isPrepared(ctx, r)
	if err == nil && !prepared {
		err = s.prepare(ctx, number)
	}
	return classify(orLost(err))
}

func (c *Client) isPrepared(ctx context.Context, r *record) (bool, error) {
	if has, err := c.hasWordIndexes(ctx, r); !has || err != nil {
		return false, err
	}
	about, err := c.lookUp(ctx, r, []string{entryFilled})
	return len(about) > 0, err
}

// Promote implements sink.Store. It returns sink.ErrBlocked while a transaction that has read the SQL view
// stays open, or one whose snapshot is older than Prepare. Neither applies after Client.ShowAhead.
func (s *Store) Promote(ctx context.Context, number int) error {
	err := s.prepareOnce(ctx, number)
	if err == nil {
		err = s.sessions.Promote(number, func() error {
			return s.exclusively(ctx, promoteWait, []string{s.view}, func(tx *pgx.Conn) error { return s.promote(ctx, tx, number) })
		})
	}
	s.live.Store(nil)
	if err != nil {
		s.distrust()
		return fmt.Errorf("promote generation %d of %s: %w", number, s.view, err)
	}
	s.endRequest(number)
	return nil
}

func (s *Store) promote(ctx context.Context, tx *pgx.Conn, number int) error {
	r, present, err := s.beginShowing(ctx, tx, number)
	if err == nil && (r.Live || !present.reads(r.table)) {
		err = orLost(s.showAndWarn(ctx, tx, r, false))
	}
	if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, `UPDATE `+s.client.table(generationsTable)+` SET live = number = $2 WHERE view = $1 AND live <> (number = $2)`, s.view, number)
	return err
}

// beginShowing calls lockSQLView, and returns a generation and the SQL view. Unless that shows the generation already, it
// calls yieldToSnapshots.
func (s *Store) beginShowing(ctx context.Context, tx *pgx.Conn, number int) (r *record, present sqlView, err error) {
	if err := s.lockSQLView(ctx, tx); err != nil {
		return nil, present, err
	}
	if r, err = s.record(ctx, tx, number); err != nil {
		return nil, present, err
	}
	if present, err = s.readSQLView(ctx, tx); err != nil || present.reads(r.table) {
		return r, present, err
	}
	return r, present, s.yieldToSnapshots(ctx, tx, r, present)
}

// orLost adds sink.ErrLost to the error of a missing table, which no repetition brings back.
func orLost(err error) error {
	if isMissing(err) {
		return fmt.Errorf("%w: %w", sink.ErrLost, err)
	}
	return err
}
