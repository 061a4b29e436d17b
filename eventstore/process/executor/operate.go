package executor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
)

// Errors of operators' requests.
var (
	ErrNotFound = errors.New("not found")
	ErrInvalid  = errors.New("invalid request")
	// ErrRefused means that the request does not fit the state of the instance.
	ErrRefused = errors.New("request refused")
)

// The kinds of what can be paused.
const (
	KindProcess = "process"
	KindService = "service" // "sql" stands for all SQL steps
)

// CalledService is an SQL expression for the target of a row of lanternist.pending, as an operator knows it. The column
// has "sql" for a call to a service that was not configured when the call was decided.
const CalledService = "coalesce(content #>> '{http,service}', target)"

// exists returns an error unless a process or a service is configured.
func (d *deployed) exists(kind, name string) error {
	known := d.names
	if kind == KindService {
		known = slices.Sorted(maps.Keys(d.callers))
	} else if kind != KindProcess {
		return fmt.Errorf("%w: %q is neither process nor service", ErrInvalid, kind)
	}
	if !slices.Contains(known, name) {
		return fmt.Errorf("%s %q %w%s", kind, name, ErrNotFound, diag.Suggestion(name, known))
	}
	return nil
}

// stream returns the name of an instance's stream.
func (d *deployed) stream(name, key string) (string, error) {
	if err := d.exists(KindProcess, name); err != nil {
		return "", err
	}
	if err := checkKey(key); err != nil {
		return "", fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return d.process(name).Stream(key), nil
}

// Load returns the present state of an instance.
func (x *Executor) Load(ctx context.Context, name, key string) (*process.Instance, error) {
	stream, err := x.now().stream(name, key)
	if err != nil {
		return nil, err
	}
	i := &instance{stream: stream, at: &process.Instance{}}
	switch err := x.refresh(ctx, i); {
	case err != nil:
		return nil, err
	case i.purged:
		return nil, fmt.Errorf("instance %q of %s %w: it has ended and was purged", key, name, ErrNotFound)
	case i.at.Status == "":
		return nil, fmt.Errorf("instance %q of %s %w", key, name, ErrNotFound)
	}
	return i.at, nil
}

// Pending is a timer, a call, a lock or an early event that an instance has open.
type Pending struct {
	Name    string    `json:"name"`
	Kind    string    `json:"kind"`
	Target  string    `json:"target"` // of a call: the service, or sql; otherwise the process
	Step    string    `json:"step,omitempty"`
	Due     time.Time `json:"due"`
	Attempt int       `json:"attempt,omitempty"`
	Blocked bool      `json:"blocked,omitempty"` // a call has met a configuration error, or a timer waits for a call
	Error   string    `json:"error,omitempty"`   // of the last attempt
	Key     string    `json:"key,omitempty"`     // of a call: its Idempotency-Key
}

// Pending returns what an instance has open, the earliest first. A call that only waits for its open attempt to end is
// listed with that time.
func (x *Executor) Pending(ctx context.Context, name, key string) ([]Pending, error) {
	stream, err := x.now().stream(name, key)
	if err != nil {
		return nil, err
	}
	rows, err := x.pool.Query(ctx, `SELECT name, CASE WHEN content ->> 'service' IS NULL THEN kind ELSE 'call' END,
		coalesce(content ->> 'service', `+CalledService+`), coalesce(content ->> 'step', ''),
		due, attempt, blocked, coalesce(error, ''), coalesce(content ->> 'key', '')
		FROM lanternist.pending WHERE stream = $1 AND NOT starts_with(name, $2) ORDER BY due, name`, stream, digestPrefix)
	if err != nil {
		return nil, fmt.Errorf("read what %s waits for: %w", stream, err)
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Pending])
}

// Ask appends an operator's request and returns the ID of its event; the decider carries it out. A request that is
// repeated with its ID has no second effect. uuid.Nil gets a new ID.
func (x *Executor) Ask(ctx context.Context, name, key string, id uuid.UUID, a process.Asked) (uuid.UUID, error) {
	if err := a.Validate(); err != nil {
		return id, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	key, err := x.StoredKey(ctx, name, key)
	if err != nil {
		return id, err
	}
	at, err := x.Load(ctx, name, key)
	if err != nil {
		return id, err
	}
	p := x.Process(name)
	if p == nil {
		return id, fmt.Errorf("process %q %w: it was just removed", name, ErrNotFound)
	}
	if err := p.Allows(at, a); err != nil && !at.Handled[id.String()] {
		return id, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if a.Action == process.ActionResume && at.Status == process.Undoing && !at.Handled[id.String()] {
		if err := x.checkBlocked(ctx, name, key); err != nil {
			return id, err
		}
	}
	e, err := a.Event(id)
	if err != nil {
		return id, err
	}
	e.CorrelationID, e.Metadata = at.Start.CorrelationID, at.Start.Metadata
	done, err := eventstore.New(x.pool).Append(ctx, p.Stream(key), eventstore.Any, e)
	if errors.Is(err, eventstore.ErrStored) {
		return id, fmt.Errorf("%w: another event has the ID %s", ErrRefused, id)
	} else if err != nil {
		return id, err
	}
	return done.IDs[0], nil
}

// checkBlocked returns an error unless an instance that is being undone has a blocked call.
func (x *Executor) checkBlocked(ctx context.Context, name, key string) error {
	open, err := x.Pending(ctx, name, key)
	if err == nil && !slices.ContainsFunc(open, func(p Pending) bool { return p.Kind == kindCall && p.Blocked }) {
		err = fmt.Errorf("%w: the instance is undoing; only a stuck one can be resumed, or one whose undo is blocked", ErrRefused)
	}
	return err
}

// Pause is a process or a service whose calls an operator has stopped.
type Pause struct {
	Kind   string    `json:"kind"`
	Name   string    `json:"name"`
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
}

// Pause stops the calls of a process or to a service, also across restarts. Events are still handled. The timers of an
// instance wait while it has a paused call.
func (x *Executor) Pause(ctx context.Context, kind, name, reason string) error {
	if err := x.now().exists(kind, name); err != nil {
		return err
	}
	_, err := x.pool.Exec(ctx, `INSERT INTO lanternist.pauses VALUES ($1, $2, $3)
		ON CONFLICT (kind, name) DO UPDATE SET reason = excluded.reason`, kind, name, process.Printable(reason))
	if err != nil {
		return fmt.Errorf("pause %s %s: %w", kind, name, err)
	}
	x.log.Info("calls paused", kind, name, "reason", reason)
	return nil
}

// Continue ends a pause, and repeats blocked calls at once. Timers that have waited give the calls five more minutes.
func (x *Executor) Continue(ctx context.Context, kind, name string) error {
	if err := x.now().exists(kind, name); err != nil {
		return err
	}
	const endPause = "WITH ended AS (DELETE FROM lanternist.pauses WHERE kind = $1 AND name = $2) "
	if err := x.repeatBlocked(ctx, endPause, kind, name); err != nil {
		return fmt.Errorf("continue %s %s: %w", kind, name, err)
	}
	x.log.Info("calls continued", kind, name)
	return nil
}

// RepeatBlocked repeats the blocked calls to a service at once, as Continue does. It ends no pause.
func (x *Executor) RepeatBlocked(ctx context.Context, service string) error {
	if len(x.Processes()) == 0 { // the table need not exist
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return x.repeatBlocked(ctx, "", KindService, service)
}

// repeatBlocked makes the blocked calls of a process or a service due. with is the statement's WITH clause, or "".
func (x *Executor) repeatBlocked(ctx context.Context, with, kind, name string) error {
	_, err := x.pool.Exec(ctx, with+`UPDATE lanternist.pending SET due = CASE kind WHEN 'call' THEN now() ELSE now() + '5 minutes' END WHERE ctid = ANY (ARRAY(
			SELECT ctid FROM lanternist.pending WHERE blocked AND NOT (kind = 'call' AND `+isLeased+`) AND stream IN (SELECT stream FROM lanternist.pending
				WHERE kind = 'call' AND CASE $1::text WHEN 'service' THEN $2::text IN (target, `+CalledService+`) ELSE $2::text = split_part(stream, '-', 1) END)
			FOR UPDATE SKIP LOCKED))`, kind, name)
	if err != nil {
		return err
	}
	for _, c := range x.now().callers {
		c.wake.raise()
	}
	return nil
}

// Pauses returns what is paused.
func (x *Executor) Pauses(ctx context.Context) ([]Pause, error) {
	if len(x.Processes()) == 0 { // the table need not exist
		return []Pause{}, nil
	}
	rows, err := x.pool.Query(ctx, "SELECT kind, name, reason, since FROM lanternist.pauses ORDER BY kind, name")
	if err != nil {
		return nil, fmt.Errorf("read pauses: %w", err)
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Pause])
}

// Purge deletes the events of instances that ended before a time, and returns the number of instances. Their keys stay
// used.
func (x *Executor) Purge(ctx context.Context, name string, endedBefore time.Time) (total int64, err error) {
	if err := x.now().exists(KindProcess, name); err != nil {
		return 0, err
	}
	for n := int64(maxChanges); n == maxChanges; total += n {
		if err := x.pool.QueryRow(ctx, "SELECT lanternist.purge($1, $2, $3)", name, endedBefore, maxChanges).Scan(&n); err != nil {
			return total, fmt.Errorf("purge %s: %w", name, err)
		}
	}
	if err := x.purgeSnapshots(ctx, name); err != nil {
		return total, fmt.Errorf("purge the snapshots of %s: %w", name, err)
	}
	return total, nil
}
