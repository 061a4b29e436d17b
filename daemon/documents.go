package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/verify"
)

// comparisonReads is how many documents a comparison reads at the same time.
const comparisonReads = 16

// sinkDocuments reads a view in a sink as the API does.
type sinkDocuments struct {
	// store lists the ids. It is not the projector's store, because opening a generation again would take it from the
	// projector.
	store sink.Store
	held  func(ctx context.Context, id string) (verify.Held, error)
}

// Documents implements shop.Documents.
func (s *sinkDocuments) Documents(ctx context.Context, ids []string) (map[string][]byte, error) {
	var mu sync.Mutex
	found := make(map[string][]byte, len(ids))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(comparisonReads)
	for _, id := range ids {
		g.Go(func() error {
			doc, err := s.held(ctx, id)
			if err != nil || doc.Body == nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			found[id] = doc.Body
			return nil
		})
	}
	return found, g.Wait()
}

// IDs implements shop.Documents.
func (s *sinkDocuments) IDs(ctx context.Context, visit func(id string) error) error {
	generations, err := s.store.Generations(ctx)
	if err != nil {
		return err
	}
	live, ok := sinks.LiveGeneration(generations)
	if !ok {
		return errors.New("no generation is live")
	}
	g, err := s.store.Open(ctx, live.Number)
	if err != nil {
		return err
	}
	return g.IDs(ctx, visit)
}

// Get implements verify.Documents.
func (s *sinkDocuments) Get(ctx context.Context, id string) (verify.Held, error) {
	return s.held(ctx, id)
}

func documentsOf(open *sinks.Set, r *runner) *sinkDocuments {
	s, def := open.Find(r.sink), r.Definition()
	return &sinkDocuments{store: s.Store(def.View), held: s.Held(def.Store, def.View)}
}

// Documents has the documents of a view in a sink.
type Documents struct {
	View, Sink string
	*sinkDocuments
}

// Documents returns the documents of every view in every sink, as readers see them.
func (n *Daemon) Documents() (all []Documents) {
	for _, r := range n.state.get().projectors() {
		all = append(all, Documents{r.view().Name(), r.sink, documentsOf(&n.stores.Sinks, r)})
	}
	return all
}

// DocumentsIn is Daemon.Documents for a deployment whose daemons have stopped. The stores need registry and sinks.
func DocumentsIn(cfg *config.Config, open *stores.Stores) (all []Documents, err error) {
	defs, err := ParseViews(cfg)
	if err != nil {
		return nil, err
	}
	compiled, err := compileFor(cfg, sinks.Configured(cfg), nil, defs, open.Registry.Tables())
	if err != nil {
		return nil, err
	}
	for _, v := range compiled {
		for _, name := range open.Sinks.Names().Of(v) {
			s := open.Sinks.Find(name)
			all = append(all, Documents{v.Name(), name, &sinkDocuments{store: s.Store(v), held: s.Held(s.Store(v), v)}})
		}
	}
	return all, nil
}

// WaitApplied waits until every projector has applied everything that was committed on the source before a position.
func (n *Daemon) WaitApplied(ctx context.Context, lsn pglogrepl.LSN) error {
	for _, r := range n.state.get().projectors() {
		for {
			n.capture.Reader.RequestPosition(lsn)
			wait, cancel := context.WithTimeout(ctx, time.Second)
			_, err := r.Wait(wait, lsn)
			cancel()
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if s := r.Status(); s.State == projectors.StateStopped {
				return fmt.Errorf("projector %s stopped: %s", r.Name(), s.Error)
			}
		}
	}
	return nil
}

// Events returns how many events were journaled since the start.
func (n *Daemon) Events() uint64 { return n.capture.Pump.Events() }
