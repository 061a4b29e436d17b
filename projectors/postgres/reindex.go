package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// KeepIndexes gives the live generation the indexes of its definition, while it is read and written. It completes what
// an interrupted call has left. It does nothing unless the generation has the store's definition, and is owned.
func (s *Store) KeepIndexes(ctx context.Context, owned func(live sink.Info) error) error {
	records, err := s.records(ctx, s.client.pool)
	live := slices.IndexFunc(records, func(r *record) bool {
		return r.Live && r.Hash == s.hash && r.Searched && owned(r.Info) == nil
	})
	if live >= 0 {
		err = s.reindex(ctx, records[live])
	}
	if err == nil || ctx.Err() != nil {
		s.indexing.Store(nil)
	} else if live >= 0 && !isMissing(err) { // the runner reports a server that is down, and a lost generation
		s.indexing.Store(new(fmt.Sprintf("indexes were not changed, which is tried again: %v", err)))
		s.client.log.Warn("indexes not changed", "view", s.view, "error", err)
	}
	return err
}

// reindex compares the indexes of a generation with the definition, and changes them. The stored layout names an index
// for as long as it may exist, so that every writer marks the rows that do not fit it.
func (s *Store) reindex(ctx context.Context, r *record) error {
	c, wanted := s.client, r.withUUIDsOf(&s.layout).reindexed(s.section.Indexes)
	create, drop, err := c.indexChanges(ctx, wanted)
	if err != nil || len(create)+len(drop) == 0 && reflect.DeepEqual(r.layout, wanted.layout) {
		return err
	}
	s.indexing.Store(new("indexes are being changed; Postgres first waits for older transactions in its database"))
	if err := c.reindexing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer c.reindexing.Release(1)
	building, built := *r, *wanted
	building.Indexes = slices.Concat(r.Indexes, wanted.Indexes)
	slices.SortFunc(building.Indexes, slices.Compare)
	building.Indexes = slices.CompactFunc(building.Indexes, slices.Equal)
	built.Indexes = building.Indexes
	for _, step := range []func() error{
		func() error { return s.addLongColumn(ctx, r, wanted) },
		func() error { return s.storeLayout(ctx, &building) },
		func() error { return s.markLong(ctx, &building) },
		func() error { return s.concurrently(ctx, create) },
		func() error { return s.storeLayout(ctx, &built) },
		func() error { return s.concurrently(ctx, drop) },
		func() error { return s.storeLayout(ctx, wanted) },
		func() error { return s.markLong(ctx, wanted) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	c.log.Info("indexes changed", "view", s.view, "generation", r.Number)
	return nil
}

// plainDefinition removes what differs between our definition of an index and that of pg_get_indexdef.
var plainDefinition = strings.NewReplacer(`"`, "", "(", "", ")", "", "USING btree ", "", "pg_catalog.", "").Replace

// indexChanges returns the statements that create the missing indexes of a layout, and those that drop the other
// indexes of fields. Indexes that users have named stay.
func (c *Client) indexChanges(ctx context.Context, r *record) (create, drop []string, err error) {
	rows, _ := c.pool.Query(ctx, `SELECT relname::text, substring(relname FROM '_i([0-9]{1,9})$')::int, indisvalid,
  substring(pg_get_indexdef(indexrelid) FROM '.* (USING .*)'), indexrelid IN (SELECT index_relid FROM pg_stat_progress_create_index WHERE datname = current_database()) IS TRUE
FROM pg_index JOIN pg_class ON oid = indexrelid WHERE indrelid = $1::text::regclass AND relname ~ '_i[0-9]{1,9}$'`, c.table(r.table)) // ForEachRow returns the error
	var name, definition string
	var n, last int
	var valid, busy bool
	missing := r.indexes()
	_, err = pgx.ForEachRow(rows, []any{&name, &n, &valid, &definition, &busy}, func() error {
		last = max(last, n)
		remove := "DROP INDEX CONCURRENTLY IF EXISTS " + c.table(name)
		switch i := slices.IndexFunc(missing, func(own string) bool { return plainDefinition(own) == plainDefinition(definition) }); {
		case name != indexName(r.table, n):
		case busy: // the session of a killed process continues
			return fmt.Errorf("another session builds %s", name)
		case !valid:
			create = append(create, remove)
		case i >= 0:
			missing = slices.Delete(missing, i, i+1)
		case strings.Contains(definition, "_deleted IS NULL") || strings.Contains(definition, "jsonb_path_ops"):
			drop = append(drop, remove)
		}
		return nil
	})
	for i, definition := range missing {
		create = append(create, fmt.Sprintf("CREATE INDEX CONCURRENTLY %s ON %s %s", quote(indexName(r.table, last+1+i)), c.table(r.table), definition))
	}
	return create, drop, err
}

// concurrently runs statements that allow no transaction, so the term is compared before each. They may take hours, and
// so their connections leave the pool. Behind a pooler, the timeouts of the database apply.
func (s *Store) concurrently(ctx context.Context, statements []string) error {
	for _, sql := range statements {
		if err := s.holdTerm(ctx, s.client.pool, s.term.Load()); err != nil {
			return err
		}
		pooled, err := s.client.pool.conns.Acquire(ctx)
		if err != nil {
			return s.client.pool.url.Explain(err)
		}
		conn := pooled.Hijack()
		_, err = conn.Exec(ctx, sql)
		err = errors.Join(err, conn.Close(ctx))
		<-conn.PgConn().CleanupDone() // pgx has cancelled an interrupted statement
		if err != nil {
			return err
		}
	}
	return nil
}

// storeLayout replaces the layout of the live generation for readers, writers and the SQL view.
func (s *Store) storeLayout(ctx context.Context, r *record) error {
	c := s.client
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	c.layouts.Lock()
	defer c.layouts.Unlock()
	defer s.live.Store(nil)
	err := s.exclusively(ctx, promoteWait, []string{s.view}, func(tx *pgx.Conn) error {
		if err := s.lockSQLView(ctx, tx); err != nil {
			return err
		}
		was, err := s.record(ctx, tx, r.Number)
		switch {
		case err != nil:
		case !was.Live || was.identity != r.identity:
			err = errMoved
		case was.HasLong != r.HasLong || !reflect.DeepEqual(s.shownFields(was), s.shownFields(r)):
			err = s.showAndWarn(ctx, tx, r, false)
		}
		if err != nil {
			return err
		}
		shown, err := s.rememberedColumns(ctx, tx)
		if err != nil {
			return err
		}
		text, err := json.Marshal(struct {
			layout
			SQLView []sqlColumn `json:"sql_view,omitempty"`
		}{r.layout, shown})
		if err == nil {
			_, err = tx.Exec(ctx, `UPDATE `+c.table(generationsTable)+` SET layout = $2 WHERE identity = $1`, r.identity, string(text))
		}
		return err
	})
	if err != nil {
		s.distrust()
	} else if g := c.writing(r.identity); g != nil {
		g.written.set(r)
	}
	return err
}
