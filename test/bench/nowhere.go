package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
)

// discardStore is a sink without cost: it accepts every document and stores none. So the measured work ends before the sink.
// It has at most one generation.
type discardStore struct {
	sink.Store // nil: a runner without a lease, repairs or new definitions calls no other methods

	mu         sync.Mutex
	info       sink.Info
	checkpoint sink.Checkpoint
}

func (n *discardStore) Generations(context.Context) ([]sink.Info, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.info.Number == 0 {
		return nil, nil
	}
	return []sink.Info{n.info}, nil
}

func (n *discardStore) Create(_ context.Context, info sink.Info) (sink.Generation, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.info = info
	return n, nil
}

func (n *discardStore) Open(context.Context, int) (sink.Generation, error) { return n, nil }

func (n *discardStore) Promote(context.Context, int) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.info.Live = true
	return nil
}

func (n *discardStore) Retire(context.Context, int) error {
	return errors.New("there is one generation")
}

func (n *discardStore) Write(context.Context, event.Offset, []views.Document) ([]sink.Failure, error) {
	return nil, nil
}

func (n *discardStore) Checkpoint(context.Context) (sink.Checkpoint, bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.checkpoint, n.checkpoint.JournalID != "", nil
}

func (n *discardStore) SaveCheckpoint(_ context.Context, cp sink.Checkpoint) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.checkpoint = cp
	return nil
}

func (n *discardStore) IDs(context.Context, func(string) error) error { return nil }

func (*discardStore) Leave()            {}
func (*discardStore) Pushbacks() uint64 { return 0 }

func (*discardStore) Count(context.Context) (int64, bool, error) { return 0, false, nil }

func (*discardStore) Documents(_ context.Context, ids []string) ([]sink.Held, error) {
	return make([]sink.Held, len(ids)), nil
}

// compile compiles the view for a sink, with the given definitions of its tables.
func (s subject) compile(sink string, tables []*row.Schema) (*views.View, error) {
	definitions, err := views.Parse(s.Name, s.in(sink))
	if err != nil {
		return nil, err
	}
	compiled, err := views.Compile(definitions, tables)
	if err != nil {
		return nil, err
	}
	return compiled[0], nil
}

// projectors returns the configuration and the dead letters that all projectors of this sink share, as in the daemon.
func (p *path) projectors(ctx context.Context) (projectors.Config, *deadletter.Store, error) {
	letters, err := deadletter.Open(ctx, p.control)
	return projectors.Config{
		Sink: "nowhere", VerifySample: -1, Congestion: &projectors.Congestion{}, Circuit: sink.NewCircuit(sink.CircuitConfig{}), Memory: projectors.NewMemory(64 << 20),
	}, letters, err
}

// runners returns projectors of a subject that write to nowhere.
func (p *path) runners(ctx context.Context, what subject, count int) ([]*projectors.Runner, error) {
	shared, letters, err := p.projectors(ctx)
	if err != nil {
		return nil, err
	}
	runners := make([]*projectors.Runner, count)
	for i := range runners {
		view, err := what.compile(sinkRedis, p.tables)
		if err != nil {
			return nil, err
		}
		if err := p.mirror.EnsureIndexes(ctx, view.Indexes()); err != nil { // all views have the same subject
			return nil, err
		}
		cfg := shared
		cfg.Name = fmt.Sprintf("%s%d.nowhere", what.Name, i+1)
		runners[i] = projectors.NewRunner(cfg, view, &discardStore{}, p.mirror, p.journal, letters, p.log)
	}
	return runners, nil
}

func (*discardStore) HasLayout(context.Context, int) (bool, error) { return true, nil }
