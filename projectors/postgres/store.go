package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Store keeps the documents of one view, by one definition of the view. It implements sink.Store and is safe for
// concurrent use.
type Store struct {
	client      *Client
	view        string
	definition  View
	layout      layout                 // of generations that it creates
	hash        string                 // of the definition
	sourceTypes map[string]string      // by path
	section     *views.PostgresOptions // not nil
	*shared

	byID sink.SharedReads[*record, string, *stored]
}

// shared is what the stores of one view have in common, whatever the definition of each.
type shared struct {
	sessions sink.Sessions[counts]

	live atomic.Pointer[record] // the live generation as it was read last; nil when it is not known
	// admit is the function of Guard; may be nil.
	admit atomic.Pointer[func(sink.Info) error]
	// warnings are about the SQL view; nil until it was examined.
	warnings atomic.Pointer[[]string]
	examined atomic.Pointer[string]    // the version of the SQL view's query at the last Maintain; may be nil
	harm     atomic.Pointer[[]string]  // the last result of CheckObjects; may be nil
	term     atomic.Uint64             // see UseTerm
	indexing atomic.Pointer[string]    // the warning of KeepIndexes; nil unless a change is due
	advised  atomic.Pointer[time.Time] // see hintPause

	older atomic.Pointer[olderSnapshots] // of the last generation that was completed; may be nil
	ahead atomic.Pointer[showRequest]    // may be nil
}

var (
	_ sink.Store    = (*Store)(nil)
	_ sink.Preparer = (*Store)(nil)
)

func newStore(c *Client, view View) *Store {
	return (&Store{client: c, view: view.Name(), shared: &shared{}}).Redefined(view)
}

// Redefined returns a store of the same documents with another definition of the view.
func (s *Store) Redefined(view View) *Store {
	return &Store{
		client: s.client, view: s.view, definition: view, layout: layoutOf(view), hash: view.Hash(), section: cmp.Or(view.Postgres(), &views.PostgresOptions{}),
		sourceTypes: sourceTypes(map[string]string{}, view.Fields()), shared: s.shared,
	}
}

// Pushbacks implements sink.Store.
func (s *Store) Pushbacks() uint64 { return s.client.pushbacks.Load() }

// Leave implements sink.Store.
func (s *Store) Leave() { s.sessions.Leave() }

// record is a row of _generations.
type record struct {
	sink.Info
	layout
	identity string // random, to distinguish generations of the same number
	table    string
	readAt   time.Time
	sessions *sink.Sessions[counts]   // of the view; nil before it is stored
	stem     func(word string) string // by layout.Language; nil when words are not stemmed
}

// Generations implements sink.Store.
func (s *Store) Generations(ctx context.Context) ([]sink.Info, error) {
	records, err := s.records(ctx, s.client.pool)
	if err == nil && !slices.ContainsFunc(records, func(r *record) bool { return r.Live }) {
		err = s.client.checkPinned() // a build would replace the generation in the right database
	}
	if err != nil {
		return nil, fmt.Errorf("list generations of %s: %w", s.view, classify(err))
	}
	infos := make([]sink.Info, len(records))
	for i, r := range records {
		infos[i] = r.Info
	}
	return infos, nil
}

// querier is a pool or a connection.
type querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// records reads the view's rows of _generations, in the order of their numbers.
func (s *Store) records(ctx context.Context, from querier) ([]*record, error) {
	// In a transaction, an error of a missing table would end it.
	if exists, err := s.client.exists(ctx, from); err != nil || !exists {
		return nil, err
	}
	rows, err := from.Query(ctx, `SELECT number, identity, live, info, layout FROM `+s.client.table(generationsTable)+
		` WHERE view = $1 ORDER BY number`, s.view)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (*record, error) {
		r := record{sessions: &s.sessions}
		var info, layout []byte
		var number int
		var live bool
		if err := row.Scan(&number, &r.identity, &live, &info, &layout); err != nil {
			return nil, err
		}
		err := errors.Join(jsonrecord.Decode(info, jsonrecord.First, &r.Info), jsonrecord.Decode(layout, layoutFormat, &r.layout))
		switch {
		case errors.Is(err, jsonrecord.ErrNewer):
			return nil, sink.Fatalf(hintRebuild, "generation %d of %s: %w", number, s.view, err)
		case err != nil:
			return nil, fmt.Errorf("generation %d: %w", number, err)
		case r.Format < 1:
			return nil, sink.Fatalf(hintRebuild, "generation %d of %s has no format", number, s.view)
		}
		r.Number, r.Live, r.table, r.readAt = number, live, tableName(s.view, number), time.Now()
		return &r, r.findStem()
	})
}

// record returns one generation, or sink.ErrNoGeneration.
func (s *Store) record(ctx context.Context, from querier, number int) (*record, error) {
	records, err := s.records(ctx, from)
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		if r.Number == number {
			return r, nil
		}
	}
	return nil, sink.ErrNoGeneration
}

// Create implements sink.Store.
func (s *Store) Create(ctx context.Context, info sink.Info) (sink.Generation, error) {
	if info.Created.IsZero() {
		info.Created = time.Now().UTC()
	}
	info.Live = false
	r := &record{Info: info, layout: s.layout, identity: rand.Text(), table: tableName(s.view, info.Number)}
	if err := r.findStem(); err != nil {
		return nil, fmt.Errorf("create generation %d of %s: %w", info.Number, s.view, err)
	}
	if err := s.client.prepareSchema(ctx); err != nil {
		return nil, fmt.Errorf("create generation %d of %s: %w", info.Number, s.view, classify(err))
	}
	if r.Embedding != nil {
		var err error
		if r.VectorSchema, err = s.client.vectorSchema(ctx); err != nil {
			return nil, fmt.Errorf("create generation %d of %s: %w", info.Number, s.view, err)
		}
	}
	err := s.exclusively(ctx, dropWait, []string{s.view, r.table}, func(tx *pgx.Conn) error {
		if err := s.makeRoom(ctx, tx, info.Number); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, s.client.createTable(r)); err != nil {
			return err
		}
		if err := s.protect(ctx, tx, r.table); err != nil {
			return err
		}
		if err := s.client.insertRecord(ctx, tx, s.view, r); err != nil {
			return err
		}
		return s.stampWriters(ctx, tx, s.term.Load())
	})
	if err != nil {
		return nil, fmt.Errorf("create generation %d of %s: %w", info.Number, s.view, err)
	}
	g := s.client.opened(s, r, s.term.Load(), make([]int64, cap(s.client.writers)))
	g.Sending(0)
	g.filling.Store(true)
	return g, nil
}

// makeRoom removes the generation with a number, and the tables whose rows in _generations were deleted, as by a
// TRUNCATE of all tables of the database. The SQL view may still read one of them.
func (s *Store) makeRoom(ctx context.Context, tx *pgx.Conn, number int) error {
	if err := s.checkTableNames(ctx, tx); err != nil {
		return err
	}
	strays, err := s.tables(ctx, tx)
	if err != nil {
		return err
	}
	records, err := s.records(ctx, tx) // after the tables, because a table commits with its row
	if err != nil {
		return err
	}
	strays = slices.DeleteFunc(strays, func(table string) bool {
		return slices.ContainsFunc(records, func(r *record) bool { return r.table == table && r.Number != number })
	})
	if len(strays) > 0 {
		if err := s.detachSQLView(ctx, tx, strays); err != nil {
			return err
		}
	}
	if err := s.dropTables(ctx, tx, strays); err != nil {
		return err
	}
	return s.remove(ctx, tx, number)
}

func (s *Store) dropTables(ctx context.Context, tx *pgx.Conn, tables []string) error {
	for _, table := range tables {
		// In the order in which a count of the words locks them.
		all := []string{s.client.table(sideTable(table, dictionarySuffix)), s.client.table(table), s.client.table(sideTable(table, vectorsSuffix))}
		if _, err := tx.Exec(ctx, `DROP TABLE IF EXISTS `+strings.Join(all, ", ")); err != nil {
			return err
		}
	}
	return nil
}

// Open implements sink.Store.
func (s *Store) Open(ctx context.Context, number int) (sink.Generation, error) {
	s.client.layouts.RLock()
	defer s.client.layouts.RUnlock()
	r, err := s.record(ctx, s.client.pool, number)
	if err != nil {
		return nil, fmt.Errorf("open generation %d of %s: %w", number, s.view, classify(err))
	}
	term := s.term.Load()
	writes, err := s.readCounts(ctx, r, term)
	if err != nil {
		return nil, fmt.Errorf("open generation %d of %s: %w", number, s.view, classify(err))
	}
	g := s.client.opened(s, r, term, writes)
	g.written.set(r)
	return g, nil
}

// Retire implements sink.Store.
func (s *Store) Retire(ctx context.Context, number int) error {
	err := s.exclusively(ctx, dropWait, []string{tableName(s.view, number)}, func(tx *pgx.Conn) error {
		r, err := s.record(ctx, tx, number)
		if errors.Is(err, sink.ErrNoGeneration) {
			return nil
		}
		if err == nil && r.Live {
			err = sink.ErrLive
		}
		if err == nil {
			err = s.hide(ctx, tx, r)
		}
		if err != nil {
			return err
		}
		return s.remove(ctx, tx, number)
	})
	if err != nil {
		return fmt.Errorf("retire generation %d of %s: %w", number, s.view, err)
	}
	s.client.closed(s.view, number)
	return nil
}

// remove drops the table and the rows of a generation, if there are any.
func (s *Store) remove(ctx context.Context, tx *pgx.Conn, number int) error {
	c := s.client
	if _, err := tx.Exec(ctx, `DELETE FROM `+c.table(writersTable)+` WHERE identity IN
		(SELECT identity FROM `+c.table(generationsTable)+` WHERE view = $1 AND number = $2)`, s.view, number); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, `DELETE FROM `+c.table(generationsTable)+` WHERE view = $1 AND number = $2`, s.view, number); err != nil {
		return err
	}
	return s.dropTables(ctx, tx, []string{tableName(s.view, number)})
}

// tables returns the names of the view's tables that exist, whether _generations has their rows or not.
func (s *Store) tables(ctx context.Context, from querier) ([]string, error) {
	return s.numberedTables(ctx, from, holdsDocuments)
}

// holdsDocuments is the condition that tells the table c of a generation from one of another program.
const holdsDocuments = `EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = '_doc')`

// numberedTables returns the tables that are named like those of the view's generations, and meet a condition.
func (s *Store) numberedTables(ctx context.Context, from querier, condition string) ([]string, error) {
	rows, err := from.Query(ctx, `SELECT relname::text FROM pg_class c WHERE relnamespace = to_regnamespace($1) AND relkind = 'r' AND `+condition,
		quote(s.client.cfg.Schema))
	if err != nil {
		return nil, err
	}
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	return slices.DeleteFunc(names, func(name string) bool {
		number, err := strconv.Atoi(name[strings.LastIndexByte(name, '_')+1:])
		return err != nil || name != tableName(s.view, number)
	}), err
}

// Drop implements sink.Store.
func (s *Store) Drop(ctx context.Context) error {
	tables, err := s.tables(ctx, s.client.pool)
	if err != nil {
		return fmt.Errorf("drop %s: %w", s.view, classify(err))
	}
	err = s.exclusively(ctx, dropWait, append(tables, s.view), func(tx *pgx.Conn) error {
		records, err := s.records(ctx, tx)
		if err != nil || len(records)+len(tables) == 0 {
			return err
		}
		present, err := s.readSQLView(ctx, tx)
		if err != nil {
			return err
		}
		if err := s.yieldToReaders(ctx, tx, append(tables, s.view)...); err != nil {
			return err
		}
		if !present.foreign {
			if _, err := tx.Exec(ctx, `DROP VIEW IF EXISTS `+s.client.table(s.view)); err != nil {
				return err
			}
		}
		for _, r := range records {
			if err := s.remove(ctx, tx, r.Number); err != nil {
				return err
			}
		}
		if err := s.client.dropLedger(ctx, tx, LedgerName(s.view)); err != nil {
			return err
		}
		return s.dropTables(ctx, tx, tables)
	})
	s.live.Store(nil)
	if err != nil {
		return fmt.Errorf("drop %s: %w", s.view, err)
	}
	s.client.closed(s.view, 0)
	return nil
}

var _ View = (*views.View)(nil)
