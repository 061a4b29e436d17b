package decider

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// checkpointForm is the form of the snapshot that has the checkpoint of a process.
	checkpointForm = "process checkpoint"
	// feedBatch is how many events are decided in one transaction.
	feedBatch = 500
)

// checkpoint is where a process continues.
type checkpoint struct {
	From  string    `json:"from"`  // see client.EventQuery
	Since time.Time `json:"since"` // of the first Open
}

// feed hands the events of a daemon to the decider of a process.
type feed struct {
	process *process.Process
	decider *executor.Decider
	daemon  *client.Client
	store   *eventstore.Store
	log     *slog.Logger
	at      checkpoint
	saves   int64
}

// open reads the checkpoint. A new process gets the present position.
func (f *feed) open(ctx context.Context) error {
	stored, err := f.store.ReadSnapshot(ctx, f.process.Name, checkpointForm)
	if err != nil {
		return err
	}
	if f.saves = stored.Version; f.saves > 0 {
		return json.Unmarshal(stored.State, &f.at)
	}
	f.at.Since = time.Now()
	position, err := f.store.Position(ctx)
	if err != nil {
		return err
	}
	return f.save(ctx, position.String())
}

func (f *feed) save(ctx context.Context, from string) error {
	f.at.From = from
	state, err := json.Marshal(f.at)
	if err != nil {
		return err
	}
	f.saves++
	return f.store.SaveSnapshot(ctx, f.process.Name, checkpointForm, eventstore.Snapshot{Version: f.saves, State: state})
}

// run follows the daemon. If the journal no longer has the events after the checkpoint, the event store supplies them.
func (f *feed) run(ctx context.Context) error {
	waits := backoff.New(backoff.Config{Min: time.Second})
	for {
		if err := f.follow(ctx); !errors.Is(err, client.ErrGone) {
			return err
		}
		f.log.Warn("the journal lacks events; inputs are read from the event store", "process", f.process.Name)
		err := f.retry(ctx, func() error {
			position, err := f.store.Position(ctx)
			if err != nil {
				return err
			}
			if err := f.decider.Recover(ctx, f.at.Since); err != nil {
				return err
			}
			return f.save(ctx, position.String())
		})
		if err != nil || waits.Wait(ctx) != nil {
			return context.Cause(ctx)
		}
	}
}

func (f *feed) follow(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	events, query := make(chan event.Envelope, feedBatch), client.EventQuery{Types: f.decider.Inputs(), From: f.at.From}
	g.Go(func() error {
		defer close(events)
		return f.daemon.Follow(ctx, query, func(e *client.Event) error {
			place, err := event.ParsePlace(e.Offset)
			if err != nil {
				return err
			}
			select {
			case events <- event.Envelope{
				ID: e.ID, Type: e.Type, Version: e.Version, Time: e.Time, Subject: e.Subject, Key: e.Key, Data: e.Data, Metadata: e.Metadata,
				CorrelationID: e.CorrelationID, TraceParent: e.TraceParent, Place: place, Recovered: e.Recovered,
			}:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	})
	g.Go(func() error {
		for first := range events {
			batch := []event.Envelope{first}
			for range min(len(events), feedBatch-1) {
				batch = append(batch, <-events)
			}
			if err := f.retry(ctx, func() error { return f.handle(ctx, batch) }); err != nil {
				return err
			}
		}
		return nil
	})
	return g.Wait()
}

// handle stores the decisions, and then the checkpoint.
func (f *feed) handle(ctx context.Context, batch []event.Envelope) error {
	if gap := slices.IndexFunc(batch, isGapOfStore); gap >= 0 {
		if err := f.decide(ctx, batch[:gap]); err != nil {
			return err
		}
		if err := f.decider.Recover(ctx, f.at.Since); err != nil {
			return err
		}
	}
	if err := f.decide(ctx, batch); err != nil {
		return err
	}
	return f.save(ctx, batch[len(batch)-1].Place.String())
}

// decide hands events to the decider. It omits those that the event store has lost in a failover, and repeated start
// events of an outbox, which may be older than the process.
func (f *feed) decide(ctx context.Context, events []event.Envelope) error {
	events, err := f.decider.Recheck(ctx, events, math.MaxInt64, f.at.Since)
	if err != nil {
		return err
	}
	return f.decider.Handle(ctx, slices.DeleteFunc(events, func(e event.Envelope) bool { return e.Type == f.process.Start && e.IsRepeated() }))
}

// isGapOfStore reports whether events of the event store may be missing before an event.
func isGapOfStore(e event.Envelope) bool {
	return e.Type == event.Type(event.Gap, nil) && (e.GapTable() == "" || e.GapTable() == "lanternist.events")
}

// retry calls work until it succeeds or the context ends.
func (f *feed) retry(ctx context.Context, work func() error) error {
	return backoff.Repeat(ctx, backoff.Config{}, func() (bool, error) {
		err := work()
		if err != nil && ctx.Err() == nil {
			f.log.Warn("retrying", "process", f.process.Name, "error", err)
		}
		return err != nil, nil
	})
}
