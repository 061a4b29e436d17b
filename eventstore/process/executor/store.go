package executor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// The kinds of rows in lanternist.pending.
const (
	kindTimer = "timer"
	kindCall  = "call"
	kindLock  = "lock"
	kindEarly = "early"
)

// change is an element of the argument of lanternist.advance, which describes the members.
type change struct {
	Stream   string             `json:"stream"`
	Expected *int64             `json:"expected_version,omitempty"`
	Events   []eventstore.Event `json:"events,omitempty"`
	Drop     []string           `json:"drop,omitempty"`
	Set      []pendingRow       `json:"set,omitempty"`
	Instance *instanceRow       `json:"instance,omitempty"`
	Ended    bool               `json:"ended,omitempty"`
	Emit     []process.Append   `json:"emit,omitempty"` // needs lanternist.advance_and_emit
	Withdraw []string           `json:"-"`              // IDs of calls; see advanceAndWithdraw
}

type pendingRow struct {
	Name    string    `json:"name"`
	Kind    string    `json:"kind"`
	Target  string    `json:"target"`
	Due     time.Time `json:"due,omitzero"` // default: now
	Content any       `json:"content,omitempty"`
}

// timerCause is the content of a timer. Its members become those of process.fired.
type timerCause struct {
	CausationID   uuid.UUID       `json:"causation_id"`
	CorrelationID string          `json:"correlation_id"`
	Metadata      json.RawMessage `json:"metadata,omitempty"`
}

type instanceRow struct {
	State      string         `json:"state"`
	Status     process.Status `json:"status"`
	Due        *time.Time     `json:"due,omitempty"`
	Definition string         `json:"definition"`
}

// maxChanges and maxChangeBytes limit one transaction.
const (
	maxChanges     = 500
	maxChangeBytes = 8 << 20
)

var errUnstorable = errors.New("the events cannot be stored")

const (
	advanceQuery = "SELECT lanternist.advance($1::text::jsonb)"
	emitQuery    = "SELECT lanternist.advance_and_emit($1::text::jsonb)"
)

func encode(changes ...*change) (string, error) {
	text, err := json.Marshal(changes)
	switch {
	case err != nil:
		return "", fmt.Errorf("%w: %w", errUnstorable, err)
	case len(text) > maxChangeBytes:
		return "", fmt.Errorf("%w: they have more than %d bytes", errUnstorable, maxChangeBytes)
	}
	return string(text), nil
}

// advance stores changes in one transaction, and returns the streams that were skipped. If several changes are rejected,
// each of them may still be accepted alone.
func (x *Executor) advance(ctx context.Context, changes ...*change) ([]string, error) {
	query := advanceQuery
	if slices.ContainsFunc(changes, func(c *change) bool { return c.Emit != nil }) {
		query = emitQuery
	}
	if slices.ContainsFunc(changes, func(c *change) bool { return c.Withdraw != nil }) {
		return x.advanceAndWithdraw(ctx, query, changes)
	}
	if query == advanceQuery && len(changes) > 1 && !x.noBatches.Load() && !slices.ContainsFunc(changes, (*change).hasVersions) {
		skipped, err := x.advanceBatch(ctx, changes)
		if !isMissing(err) {
			return skipped, err
		}
		if !x.noBatches.Swap(true) {
			x.log.Warn("processes run slower without lanternist.advance_batch", "error", err, "fix", installHint+", and restart")
		}
	}
	text, err := encode(changes...)
	if err != nil {
		return nil, err
	}
	return x.querySkipped(ctx, query, text)
}

// hasVersions reports whether an event has a later version of its type than 1, which advanceBatch cannot store.
func (c *change) hasVersions() bool {
	return slices.ContainsFunc(c.Events, func(e eventstore.Event) bool { return e.TypeVersion > 1 })
}

// querySkipped calls a function that stores changes, and returns the streams that it skipped.
func (x *Executor) querySkipped(ctx context.Context, query string, args ...any) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	rows, _ := x.pool.Query(ctx, query, args...) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// SQLSTATEs of Lanternist's functions.
const (
	codeIDUsed = "LN002" // another event has the ID
	codeGone   = "LN004" // the call of a result is no longer pending
)

// sqlState returns the SQLSTATE of an error, or "00000" if the error is not from the server.
func sqlState(err error) string {
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && len(pgErr.Code) == 5 {
		return pgErr.Code
	}
	return "00000"
}

// isRejected reports whether values were refused, so that repeating the operation cannot help.
func isRejected(err error) bool {
	switch sqlState(err)[:2] {
	case "22", "23", "54", "P0":
		return true
	}
	return errors.Is(err, errUnstorable) || sqlState(err) == codeIDUsed
}

// isMissing reports whether a schema, function, table or privilege is missing.
func isMissing(err error) bool { return sqlState(err)[:2] == "42" || sqlState(err) == "3F000" }

// instance is an instance with what is known about its stream.
type instance struct {
	key, stream string
	at          *process.Instance
	purged      bool
	snapshot    int64           // the version of its last snapshot
	server      time.Time       // when the server started from which it was read
	readAt      time.Time       // by the clock of the database
	early       []process.Input // that are stored for its start
	inputs      []process.Input // to handle
	refused     []Refusal       // by the stored plans; Offer takes them
}

// tailQuery returns for each stream the events after a version, or one row with version 0 if there are none. It
// returns no events of a stream that would be read from its beginning and has more than $3 of them.
const tailQuery = `SELECT w.n, now(), pg_postmaster_start_time(), s.version, coalesce(e.version, 0),
	coalesce(e.event_id, '00000000-0000-0000-0000-000000000000'),
	coalesce(e.type, ''), CASE WHEN starts_with(e.type, 'process.') THEN e.data END, coalesce(e.causation_id, ''),
	coalesce(CASE e.version WHEN 1 THEN e.correlation_id END, ''), CASE e.version WHEN 1 THEN e.metadata END
	FROM unnest($1::text[], $2::bigint[]) WITH ORDINALITY w(stream, version, n)
	CROSS JOIN LATERAL (SELECT coalesce((SELECT version FROM lanternist.streams WHERE stream = w.stream), 0) AS version OFFSET 0) s
	LEFT JOIN LATERAL (SELECT * FROM lanternist.events WHERE stream = w.stream AND version > w.version
		AND (w.version > 0 OR s.version <= $3) OFFSET 0) e ON true
	ORDER BY w.n, e.version`

// looksUnchanged reports whether an instance is cached, and its inputs show no event that others have appended to its
// stream.
func (i *instance) looksUnchanged() bool {
	return i.at.Version > 0 && len(i.inputs) > 0 &&
		!slices.ContainsFunc(i.inputs, func(in process.Input) bool { return in.Subject == i.stream && in.Depth == 0 })
}

// assumeUnchanged returns the instances that must be read before a decision. For the others it only reads the time. If
// one of them has changed after all, its decision has the wrong expected version and is skipped.
func (x *Executor) assumeUnchanged(ctx context.Context, all []*instance) (unread []*instance, err error) {
	if !slices.ContainsFunc(all, (*instance).looksUnchanged) {
		return all, nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var now, server time.Time
	if err := x.pool.QueryRow(ctx, "SELECT now(), pg_postmaster_start_time()").Scan(&now, &server); err != nil {
		return nil, fmt.Errorf("read the time of the database: %w", err)
	}
	for _, i := range all {
		if i.looksUnchanged() && i.server.Equal(server) {
			i.readAt = now
		} else {
			unread = append(unread, i)
		}
	}
	return unread, nil
}

// refresh applies the events that the instances do not have yet. A long stream is read from its snapshot.
func (x *Executor) refresh(ctx context.Context, all ...*instance) error {
	for longest := int64(snapshotEvery); len(all) > 0; longest = math.MaxInt64 {
		var err error
		if all, err = x.readTails(ctx, all, longest); err != nil {
			return fmt.Errorf("read instances: %w", err)
		}
		for _, i := range all {
			x.readSnapshot(ctx, i)
		}
	}
	return nil
}

// readTails applies new events. It returns the instances that it has reset, and those without a state whose streams
// have more than longest events.
func (x *Executor) readTails(ctx context.Context, all []*instance, longest int64) ([]*instance, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	streams, versions := make([]string, len(all)), make([]int64, len(all))
	for n, i := range all {
		streams[n], versions[n] = i.stream, i.at.Version
	}
	// A plan that was cached while the tables were empty would scan them once for each stream.
	rows, _ := x.pool.Query(ctx, tailQuery, pgx.QueryExecModeCacheDescribe, streams, versions, longest) // ForEachRow returns the error
	var n, newest, version int64
	var e eventstore.Event
	var now, server time.Time
	again := map[*instance]bool{}
	columns := []any{
		&n, &now, &server, &newest, &version, (*[16]byte)(&e.ID), &e.Type, (*[]byte)(&e.Data),
		&e.CausationID, &e.CorrelationID, (*[]byte)(&e.Metadata),
	}
	_, err := pgx.ForEachRow(rows, columns, func() error {
		i := all[n-1]
		if i.at.Version > 0 && !i.server.Equal(server) { // a promoted standby may lack events that were read before
			i.at, i.snapshot, again[i] = &process.Instance{}, 0, true
		}
		switch i.server, i.readAt = server, now; {
		case again[i]:
		case i.at.Version == 0 && newest > longest:
			again[i] = true
		case version == i.at.Version+1:
			if err := i.at.Apply(e); err != nil {
				x.log.Error("event of an instance ignored: no process has written it", "stream", i.stream, "error", err)
			}
		case newest != i.at.Version:
			i.purged = true
		}
		return nil
	})
	return slices.Collect(maps.Keys(again)), err
}
