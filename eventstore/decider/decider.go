package decider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/internal/backoff"
)

// Decider is a kind of aggregate: S is its state, and C its commands.
type Decider[S, C any] struct {
	// Evolve returns the state after an event. The state before the first one is the zero S. Required.
	Evolve func(state S, e eventstore.Recorded) (S, error)
	// Decide returns the events that a command causes, which may be none. An error refuses the command, and Handle
	// returns it as it is. Required.
	Decide func(state S, command C) ([]eventstore.Event, error)

	// Snapshots names the form of the states that are stored as JSON, such as "order/2". It must change when Evolve
	// does; a change of S is detected. Default: no snapshots, and a stream is read from its beginning.
	Snapshots string
	// SnapshotEvery is after how many events a new snapshot is stored. Default 100.
	SnapshotEvery int
	// Attempts is how often Handle decides on a command at most, when others append to the stream first. Default 30.
	Attempts int
}

// Handled is the result of a command.
type Handled struct {
	// First and Last are the versions of its events. Both are 0 when it caused none.
	First, Last int64
	// Repeated is true if the command had been carried out before.
	Repeated bool
	// LSN is a token for read-your-writes, also for a command that caused no events: after=0/16B3748.
	LSN pglogrepl.LSN
}

// pageSize is how many events are read at a time.
const pageSize = 500

// Handle carries out a command on a stream. id identifies the command: when it is repeated with the same id, Handle
// returns the result of the first time. If others append to the stream first, Handle decides again, after growing
// pauses. After the last attempt it returns an *eventstore.ConflictError.
func (d *Decider[S, C]) Handle(ctx context.Context, store *eventstore.Store, stream string, id uuid.UUID, command C) (Handled, error) {
	waits := backoff.New(backoff.Config{Min: 2 * time.Millisecond, Max: 250 * time.Millisecond})
	var taken error // the ids of the command's events were stored already when it tried to append them
	for {
		now, err := d.load(ctx, store, stream, id)
		if err != nil {
			return Handled{}, err
		}
		if now.handled > 0 {
			return repeated(ctx, store, stream, id, now.handled)
		}
		if taken != nil {
			return Handled{}, fmt.Errorf("command %s was handled before on another stream: %w", id, taken)
		}
		events, err := d.Decide(now.state, command)
		if err != nil {
			return Handled{}, err
		}
		if len(events) == 0 {
			lsn, err := store.Position(ctx)
			return Handled{LSN: lsn}, err
		}
		answer, err := store.Append(ctx, stream, now.version, own(events, id)...)
		switch _, conflict := errors.AsType[*eventstore.ConflictError](err); {
		case err == nil:
			return Handled{First: answer.First, Last: answer.Last, LSN: answer.LSN}, nil
		case errors.Is(err, eventstore.ErrStored):
			taken = err // by the same command, which was carried out at the same time
		case !conflict || waits.Attempts() >= d.attempts()-1:
			return Handled{}, err
		default:
			if waits.Wait(ctx) != nil {
				return Handled{}, err
			}
		}
	}
}

// Load returns the state of a stream and its version, which is 0 if the stream does not exist.
func (d *Decider[S, C]) Load(ctx context.Context, store *eventstore.Store, stream string) (state S, version int64, err error) {
	now, err := d.load(ctx, store, stream, uuid.Nil)
	return now.state, now.version, err
}

func (d *Decider[S, C]) attempts() int {
	if d.Attempts <= 0 {
		return 30
	}
	return d.Attempts
}

// loaded is a stream as it was read.
type loaded[S any] struct {
	state   S
	version int64
	handled int64 // version of the first event of the command that is to be carried out; 0 when there is none
}

// load folds the events of a stream, from the newest snapshot on, and looks for those of a command.
func (d *Decider[S, C]) load(ctx context.Context, store *eventstore.Store, stream string, command uuid.UUID) (loaded[S], error) {
	var now loaded[S]
	first := eventID(command, 0)
	if d.Snapshots != "" {
		snapshot, err := store.ReadSnapshot(ctx, stream, d.form())
		if err != nil {
			return now, err
		}
		if snapshot.Version > 0 {
			if err := json.Unmarshal(snapshot.State, &now.state); err != nil {
				return now, fmt.Errorf("snapshot %s of stream %s: %w; if its form has changed, give it another name", d.Snapshots, stream, err)
			}
			now.version = snapshot.Version
			place, err := store.Find(ctx, first) // it may be among the events that are not read
			if err != nil {
				return now, err
			}
			if place.Stream == stream {
				now.handled = place.Version
			}
		}
	}
	began := now.version
	for {
		page, err := store.ReadStream(ctx, stream, now.version+1, eventstore.Forwards, pageSize)
		if err != nil {
			return now, err
		}
		for _, e := range page {
			if now.state, err = d.Evolve(now.state, e); err != nil {
				return now, fmt.Errorf("stream %s, version %d (%s): %w", stream, e.Version, e.Type, err)
			}
			if now.version = e.Version; e.ID == first {
				now.handled = e.Version
			}
		}
		if len(page) < pageSize {
			return now, d.keep(ctx, store, stream, now, began)
		}
	}
}

// keep stores a snapshot when many events were read.
func (d *Decider[S, C]) keep(ctx context.Context, store *eventstore.Store, stream string, now loaded[S], began int64) error {
	every := int64(d.SnapshotEvery)
	if every <= 0 {
		every = 100
	}
	if d.Snapshots == "" || now.version-began < every {
		return nil
	}
	state, err := json.Marshal(now.state)
	if err != nil {
		return fmt.Errorf("snapshot %s of stream %s: %w", d.Snapshots, stream, err)
	}
	return store.SaveSnapshot(ctx, stream, d.form(), eventstore.Snapshot{Version: now.version, State: state})
}

// repeated returns the result that a command had the first time. Its events follow one another.
func repeated(ctx context.Context, store *eventstore.Store, stream string, id uuid.UUID, first int64) (Handled, error) {
	done := Handled{First: first, Last: first, Repeated: true}
	for {
		page, err := store.ReadStream(ctx, stream, done.Last+1, eventstore.Forwards, pageSize)
		if err != nil {
			return Handled{}, err
		}
		for _, e := range page {
			if e.ID != eventID(id, int(done.Last-first+1)) {
				page = nil
				break
			}
			done.Last = e.Version
		}
		if len(page) < pageSize {
			done.LSN, err = store.Position(ctx)
			return done, err
		}
	}
}

// own gives the events of a command their ids, and the command as their cause where they name none.
func own(events []eventstore.Event, id uuid.UUID) []eventstore.Event {
	owned := make([]eventstore.Event, len(events))
	for i, e := range events {
		e.ID = eventID(id, i)
		if e.CausationID == "" {
			e.CausationID = id.String()
		}
		owned[i] = e
	}
	return owned
}

// eventID returns the id of a command's n-th event: a UUID of version 5, the same for ever.
func eventID(command uuid.UUID, n int) uuid.UUID {
	return uuid.NewSHA1(command, strconv.AppendInt(nil, int64(n), 10))
}
