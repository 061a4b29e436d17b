package capture

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
)

// serverWatch keeps a running daemon from reading a catalog that has gone back. Loads and checks of tables have their
// own connections, and can reach a new server before the stream does.
type serverWatch struct {
	source *Source
	lost   chan struct{} // has a token if only the catalog has gone back, which the stream does not notice

	mu   sync.Mutex
	seen seenCatalog // as it is stored; zero before the first connection
}

var errOtherCatalog = errors.New("the source may have lost migrations in a failover or a restore")

// config returns Source.PinnedConfig for admitted connections only.
func (w *serverWatch) config() cdc.Config {
	cfg := w.source.PinnedConfig()
	cfg.Admit = w.admit
	return cfg
}

// run blocks until ctx ends, or a new start must handle catalogLosses.
func (w *serverWatch) run(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-w.lost:
		return fmt.Errorf("%w: %w", errOtherCatalog, ErrResumable)
	}
}

// admit refuses a connection unless its server is the recorded one, or continues it without losses.
func (w *serverWatch) admit(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, explainTimeout)
	defer cancel()
	server, _, err := identifyServer(ctx, conn)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.source
	if server != w.seen.Server {
		w.seen, err = readSeen(ctx, s.stores.Control)
	}
	if err != nil || server == w.seen.Server {
		return err
	}
	facts, err := s.factsNow(ctx, false)
	if err != nil {
		return err
	}
	if findings := compareFor(s.cfg, facts); findings.Stops() || hasOtherHistory(findings) {
		return errOtherCatalog // the stream ends for the same reason
	}
	losses, err := (catalogCheck{s}).findLosses(ctx, facts)
	if err != nil {
		return err
	}
	if len(losses.tables) > 0 && len(w.lost) == 0 {
		w.lost <- struct{}{}
	}
	if len(losses.tables) > 0 || losses.seen == nil || losses.seen.Server != server {
		return errOtherCatalog
	}
	return w.store(ctx, *losses.seen)
}

// mark records the position of an admitted connection if definitions were registered since the last mark.
func (w *serverWatch) mark(ctx context.Context, conn *pgx.Conn) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	newest := newestID(w.source.stores.Registry, w.seen.marked())
	if newest == w.seen.marked() {
		return nil
	}
	server, end, err := identifyServer(ctx, conn)
	if err != nil || server != w.seen.Server {
		return err
	}
	return w.store(ctx, w.seen.with(catalogMark{newest, end}))
}

func (w *serverWatch) store(ctx context.Context, seen seenCatalog) error {
	err := seen.write(ctx, w.source.stores.Control)
	if err == nil {
		w.seen = seen
	}
	return err
}
