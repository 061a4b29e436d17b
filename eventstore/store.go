package eventstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/internal/backoff"
)

// Store is the event store of a database. It may be used concurrently.
type Store struct{ pool *pgxpool.Pool }

// New returns the store behind a pool of connections. The caller must still close the pool.
func New(pool *pgxpool.Pool) *Store { return &Store{pool} }

// Append appends events to a stream that has the expected version, and else returns a *ConflictError. If the connection
// is lost before the answer, Append repeats the call; the events are stored once all the same. If the events are stored
// already, it returns what it returned the first time.
func (s *Store) Append(ctx context.Context, stream string, expected int64, events ...Event) (Appended, error) {
	all, err := s.AppendAll(ctx, Append{stream, expected, events})
	if err != nil {
		return Appended{}, err
	}
	return all[0], nil
}

// AppendAll appends to several streams, to all or to none. The answers are in the order of the appends.
func (s *Store) AppendAll(ctx context.Context, appends ...Append) ([]Appended, error) {
	call, err := newCall(ctx, appends)
	if err != nil {
		return nil, err
	}
	waits := backoff.New(backoff.Config{Min: 20 * time.Millisecond, Max: time.Second})
	for {
		answers, err := s.once(ctx, call)
		if err == nil {
			return call.sort(answers), nil
		}
		if !passes(err) || waits.Attempts() == attempts-1 || waits.Wait(ctx) != nil {
			return nil, fmt.Errorf("append to %s: %w", call, translate(err))
		}
	}
}

// attempts is how often an append is tried when the connection is lost.
const attempts = 5

// call is an SQL function with its arguments.
type call struct {
	appends []Append
	sql     string
	args    [][]byte
	context []byte // of the transaction; may be nil
}

const (
	appendQuery    = "SELECT $1::text, min(version), max(version) FROM lanternist.append($1, $2, $3)"
	positionQuery  = "SELECT pg_current_wal_flush_lsn()::text"
	appendAllQuery = "SELECT stream, min(version), max(version) FROM lanternist.append_all($1) GROUP BY stream"
)

// newCall checks arguments that the database would misread. It gives ids to events without one, because a
// repetition must have the same.
func newCall(ctx context.Context, appends []Append) (*call, error) {
	c := &call{appends: make([]Append, len(appends)), sql: appendAllQuery}
	streams := map[string]bool{}
	for i, a := range appends {
		if a.Stream == "" || streams[a.Stream] || len(a.Events) == 0 || a.Expected < Any {
			return nil, fmt.Errorf("append %d: %w: want a stream that is used only once, an expected version, and events", i+1, ErrInvalid)
		}
		streams[a.Stream] = true
		a.Events = append([]Event(nil), a.Events...)
		for n := range a.Events {
			if e := &a.Events[n]; e.ID == uuid.Nil {
				id, err := uuid.NewV7() // grows, so that the index is written at its end
				if err != nil {
					return nil, fmt.Errorf("make the id of an event: %w", err)
				}
				e.ID = id
			}
		}
		c.appends[i] = a
	}
	var err error
	if c.context, err = contextOf(ctx); err != nil {
		return nil, err
	}
	switch len(appends) {
	case 0:
		return nil, fmt.Errorf("%w: no stream", ErrInvalid)
	case 1:
		c.sql = appendQuery
		c.args = [][]byte{[]byte(appends[0].Stream), strconv.AppendInt(nil, appends[0].Expected, 10), nil}
		c.args[2], err = json.Marshal(c.appends[0].Events)
	default:
		c.args = [][]byte{nil}
		c.args[0], err = json.Marshal(c.appends)
	}
	if err != nil {
		return nil, fmt.Errorf("append to %s: %w: %w", c, ErrInvalid, err)
	}
	return c, nil
}

// String names the streams, for errors.
func (c *call) String() string {
	if len(c.appends) == 1 {
		return "stream " + c.appends[0].Stream
	}
	return fmt.Sprintf("%d streams, the first %s", len(c.appends), c.appends[0].Stream)
}

// sort puts the answers in the order of the appends.
func (c *call) sort(answers map[string]Appended) []Appended {
	sorted := make([]Appended, len(c.appends))
	for i, a := range c.appends {
		sorted[i] = answers[a.Stream]
		sorted[i].IDs = c.ids(i)
	}
	return sorted
}

// ids returns the ids of the events of one append.
func (c *call) ids(i int) []uuid.UUID {
	ids := make([]uuid.UUID, len(c.appends[i].Events))
	for n, e := range c.appends[i].Events {
		ids[n] = e.ID
	}
	return ids
}

// once makes the call, and then asks up to which position the log is on disk. Both queries go in one message, with a
// sync between them that commits the first. So the token takes no round trip of its own.
func (s *Store) once(ctx context.Context, c *call) (map[string]Appended, error) {
	conn, err := s.pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Release()
	queries, err := prepare(ctx, conn.Conn(), c.sql, positionQuery)
	if err != nil {
		return nil, err
	}
	pipeline := conn.Conn().PgConn().StartPipeline(ctx)
	if c.context != nil {
		pipeline.SendQueryParams(contextQuery, [][]byte{c.context}, nil, nil, nil)
	}
	queries[0](pipeline, c.args)
	pipeline.SendPipelineSync()
	queries[1](pipeline, nil)
	answers, err := c.readAnswers(pipeline)
	if closeErr := pipeline.Close(); err == nil {
		err = closeErr
	}
	return answers, err
}

// prepare prepares queries once for each connection, and returns functions that send them. It prepares nothing if the
// pool is configured so, as for a pooler that keeps no statements.
func prepare(ctx context.Context, conn *pgx.Conn, queries ...string) ([]func(*pgconn.Pipeline, [][]byte), error) {
	send := make([]func(*pgconn.Pipeline, [][]byte), len(queries))
	for i, sql := range queries {
		if conn.Config().DefaultQueryExecMode != pgx.QueryExecModeCacheStatement {
			send[i] = func(p *pgconn.Pipeline, args [][]byte) { p.SendQueryParams(sql, args, nil, nil, nil) }
			continue
		}
		statement, err := conn.Prepare(ctx, sql, sql) // does nothing when it is prepared
		if err != nil {
			return nil, err
		}
		send[i] = func(p *pgconn.Pipeline, args [][]byte) { p.SendQueryPrepared(statement.Name, args, nil, nil) }
	}
	return send, nil
}

// readAnswers reads the answers to the queries of once.
func (c *call) readAnswers(pipeline *pgconn.Pipeline) (map[string]Appended, error) {
	if err := pipeline.Sync(); err != nil {
		return nil, err
	}
	rows, err := readRows(pipeline)
	if err == nil && c.context != nil { // those were the rows of contextQuery
		rows, err = readRows(pipeline)
	}
	if err != nil {
		return nil, err
	}
	if _, err := pipeline.GetResults(); err != nil { // the commit
		return nil, err
	}
	token, err := readRows(pipeline)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 || len(token) != 1 {
		return nil, fmt.Errorf("the answer has %d and %d rows", len(rows), len(token))
	}
	lsn, err := pglogrepl.ParseLSN(string(token[0][0]))
	if err != nil {
		return nil, err
	}
	answers := map[string]Appended{}
	for _, row := range rows {
		first, errFirst := strconv.ParseInt(string(row[1]), 10, 64)
		last, errLast := strconv.ParseInt(string(row[2]), 10, 64)
		if err := errors.Join(errFirst, errLast); err != nil {
			return nil, err
		}
		answers[string(row[0])] = Appended{Stream: string(row[0]), First: first, Last: last, LSN: lsn}
	}
	return answers, nil
}

// readRows reads the rows of one query.
func readRows(pipeline *pgconn.Pipeline) ([][][]byte, error) {
	results, err := pipeline.GetResults()
	if err != nil {
		return nil, err
	}
	reader, ok := results.(*pgconn.ResultReader)
	if !ok {
		return nil, fmt.Errorf("the answer is a %T", results)
	}
	result := reader.Read()
	return result.Rows, result.Err
}

// AppendIn appends within a transaction of the caller. There is no token before the commit; after
// it, Position returns one.
func AppendIn(ctx context.Context, tx pgx.Tx, stream string, expected int64, events ...Event) (Appended, error) {
	c, err := newCall(ctx, []Append{{stream, expected, events}})
	if err != nil {
		return Appended{}, err
	}
	if c.context != nil {
		if _, err := tx.Exec(ctx, contextQuery, string(c.context)); err != nil {
			return Appended{}, fmt.Errorf("append to %s: %w", c, translate(err))
		}
	}
	answer := Appended{IDs: c.ids(0)}
	err = tx.QueryRow(ctx, c.sql, stream, expected, string(c.args[2])).Scan(&answer.Stream, &answer.First, &answer.Last)
	if err != nil {
		return Appended{}, fmt.Errorf("append to %s: %w", c, translate(err))
	}
	return answer, nil
}

// Position returns a token for everything that was committed, and acknowledged, before the call.
func (s *Store) Position(ctx context.Context) (pglogrepl.LSN, error) {
	var text string
	if err := s.pool.QueryRow(ctx, positionQuery).Scan(&text); err != nil {
		return 0, fmt.Errorf("read the position: %w", err)
	}
	return pglogrepl.ParseLSN(text)
}

// Check returns nil if the store can be used with the pool's role. Otherwise it returns ErrNotInstalled, or
// the error of the connection.
func (s *Store) Check(ctx context.Context) error {
	var allowed bool
	err := s.pool.QueryRow(ctx, `SELECT has_schema_privilege('lanternist', 'USAGE') AND has_table_privilege('lanternist.events', 'SELECT')
		AND has_function_privilege('lanternist.append(text, bigint, jsonb)', 'EXECUTE')
		AND has_function_privilege('lanternist.append_all(jsonb)', 'EXECUTE')`).Scan(&allowed)
	if err == nil && !allowed {
		err = fmt.Errorf("%w: the role does not have all rights that it needs", ErrNotInstalled)
	}
	return translate(err)
}
