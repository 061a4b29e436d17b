package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// errMoved reports that another generation has become live since a read looked up which one is, or that the server
// has gone back.
var errMoved = errors.New("the live generation has changed, or has lost documents")

// movesMax is how often a read looks up the live generation again.
const movesMax = 8

// liveRecord returns the live generation as this process knows it.
func (s *Store) liveRecord(ctx context.Context) (*record, error) {
	if r := s.live.Load(); r != nil {
		return r, nil
	}
	records, err := s.records(ctx, s.client.pool)
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		if r.Live {
			s.live.Store(r)
			return r, nil
		}
	}
	return nil, fmt.Errorf("%w: no generation is live", query.ErrUnavailable)
}

// stillLive returns a condition that holds while a generation is the live one, and has the marks of its session. Each read
// has it, so that none is answered by another generation, or by an older state of this one. It appends to args.
func (c *Client) stillLive(r *record, args *[]any) string {
	*args = append(*args, r.identity)
	identity := len(*args)
	return fmt.Sprintf("(EXISTS (SELECT FROM %s WHERE identity = $%d AND live)%s)", c.table(generationsTable), identity,
		c.hasMarks(r.sessions.Of(r.Number, r.identity), identity, args))
}

// read runs a read on the live generation, and repeats it if another one has become live meanwhile.
func (s *Store) read(ctx context.Context, what string, ask func(ctx context.Context, r *record) error) error {
	return s.client.cfg.Circuit.Read(ctx, func() error { return s.readLive(ctx, what, ask) })
}

// readLive is read without the circuit.
func (s *Store) readLive(ctx context.Context, what string, ask func(ctx context.Context, r *record) error) error {
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	for range movesMax {
		r, err := s.liveRecord(ctx)
		if err == nil {
			err = s.readChecked(ctx, r, ask)
		}
		if errors.Is(err, errMoved) || isMissing(err) {
			s.live.CompareAndSwap(r, nil)
			continue
		}
		if err != nil {
			return fmt.Errorf("%s of %s: %w", what, s.view, classify(err))
		}
		return nil
	}
	return fmt.Errorf("%s of %s: %w: %w", what, s.view, query.ErrUnavailable, errMoved)
}

// Guard makes each read of the view call admit with the live generation, and return its error instead of documents.
func (s *Store) Guard(admit func(live sink.Info) error) { s.admit.Store(&admit) }

// readChecked runs a read, unless the guard refuses its generation. It returns query.ErrUnavailable in place of a result
// that may lack documents which the server has lost.
func (s *Store) readChecked(ctx context.Context, r *record, ask func(ctx context.Context, r *record) error) error {
	if admit := s.admit.Load(); admit != nil {
		if err := (*admit)(r.Info); err != nil {
			s.live.CompareAndSwap(r, nil) // no statement would notice that another one has become live
			return err
		}
	}
	session, refusal := s.sessions.Reading(ctx, r.Number, r.identity)
	err := ask(ctx, r)
	switch {
	case session != nil && session.Term != 0 && code(err) == codeUndefinedColumn:
		return errMoved // see lacksMarks
	case err != nil && !errors.Is(err, query.ErrNotFound):
		return err
	case session != nil && session.Err() != nil:
		return fmt.Errorf("%w: %w", query.ErrUnavailable, session.Err())
	}
	return cmp.Or(refusal, err)
}

// stored is a document as the table has it.
type stored struct {
	version int64
	body    []byte // nil: deleted
	ignored []string
}

// get reads one document. It reports false when the table has never had it.
func (s *Store) get(ctx context.Context, r *record, id string) (d stored, ok bool, err error) {
	if storable(id) != id {
		return d, false, nil
	}
	found, err := s.byID.Read(ctx, r, id, s.getAll)
	if found == nil {
		return d, false, err
	}
	return *found, true, nil
}

// getAll reads documents with one statement. A result is nil if the table has never had the document.
func (s *Store) getAll(ctx context.Context, r *record, ids []string) ([]*stored, error) {
	ignored := "NULL::text[]"
	if r.Searched {
		ignored = "t._ignored"
	}
	table := s.client.table(r.table)
	from, wanted := `(SELECT 1 AS n) AS wanted LEFT JOIN `+table+` AS t ON t._id = $1`, any(ids[0])
	if len(ids) > 1 {
		// The inner SELECT hides the number of ids, so that Postgres keeps one plan. LIMIT prevents a hash join.
		from, wanted = `unnest((SELECT $1::text[])) WITH ORDINALITY AS wanted (id, n)
			LEFT JOIN LATERAL (SELECT * FROM `+table+` WHERE _id = wanted.id LIMIT 1) AS t ON true`, ids
	}
	args := []any{wanted}
	sql := `SELECT ` + s.client.stillLive(r, &args) + `, wanted.n, t._version, t._doc, ` + ignored + ` FROM ` + from
	rows, _ := s.client.pool.Query(ctx, sql, args...) // ForEachRow returns the error
	found := make([]*stored, len(ids))
	var live bool
	var n int64
	var version pgtype.Int8
	var d stored
	_, err := pgx.ForEachRow(rows, []any{&live, &n, &version, &d.body, &d.ignored}, func() error {
		if !live {
			return errMoved
		}
		if version.Valid {
			found[n-1] = &stored{version: version.Int64, body: d.body, ignored: d.ignored}
		}
		return nil
	})
	return found, err
}

// Documents reads documents by id and by lookup, as package cache does.
type Documents struct{ store *Store }

// Documents returns the reader of documents by id and by lookup.
func (s *Store) Documents() Documents { return Documents{s} }

// Get returns the document with the id, or query.ErrNotFound, or query.ErrUnavailable.
func (d Documents) Get(ctx context.Context, id string) (doc query.Document, err error) {
	err = d.store.read(ctx, "read document", func(ctx context.Context, r *record) error {
		found, ok, err := d.store.get(ctx, r, id)
		if err != nil {
			return err
		}
		doc = query.Document{ID: id, Version: event.Offset(found.version), Body: found.body, Definition: r.Hash}
		if !ok || found.body == nil {
			return query.ErrNotFound
		}
		return nil
	})
	return doc, err
}

// Lookup returns a page of the documents that have the value in a declared lookup, ordered by id as text: at most
// limit, after the one with the id after.
func (d Documents) Lookup(ctx context.Context, lookup, value, after string, limit int) (page query.Page, err error) {
	s := d.store
	err = s.read(ctx, "look up documents", func(ctx context.Context, r *record) error {
		index := slices.Index(r.Lookups, lookup)
		if index < 0 {
			return fmt.Errorf("%w: %q", query.ErrNoLookup, lookup)
		}
		page = query.Page{}
		follows := ">"
		if after == "" {
			follows = ">=" // an id can be empty
		}
		args := []any{lookupKey(value), storable(after), limit + 1}
		sql := fmt.Sprintf(`SELECT %s, t._id, t._version, t._doc FROM (SELECT) AS one LEFT JOIN
			(SELECT * FROM %s WHERE %s = $1 AND _id %s $2 ORDER BY _id LIMIT $3) AS t ON true ORDER BY t._id`,
			s.client.stillLive(r, &args), s.client.table(r.table), lookupColumn(index), follows)
		rows, err := s.client.pool.Query(ctx, sql, args...)
		if err != nil {
			return err
		}
		defer rows.Close()
		bytes := 0
		for rows.Next() {
			var live bool
			var id *string
			var version *int64
			var body []byte
			if err := rows.Scan(&live, &id, &version, &body); err != nil {
				return err
			}
			if !live {
				return errMoved
			}
			if id == nil {
				break // the page is empty
			}
			if n := len(page.Documents); n == limit || n > 0 && bytes+len(body) > query.PageBytes {
				page.EndAt(page.Documents[n-1].ID)
				break
			}
			bytes += len(body)
			page.Documents = append(page.Documents, query.Document{ID: *id, Version: event.Offset(*version), Body: body})
		}
		rows.Close()
		return rows.Err()
	})
	return page, err
}
