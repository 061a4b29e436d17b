package follow

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
)

const (
	// lookTimeout bounds a look, with its connecting.
	lookTimeout = 10 * time.Second
	// awayAfter is how long a look may take before the source counts as away.
	awayAfter = 750 * time.Millisecond
	// retryPause is the time between a look that has failed and the next.
	retryPause = 200 * time.Millisecond
	// idleTimeout is how long the connection stays open without a look.
	idleTimeout = time.Minute
)

// look is one reading of the catalog, for all requests that have arrived before it began.
type look struct {
	signs map[*cdc.Sign]bool
	names map[string]bool
	done  chan struct{} // closed when the following fields are set

	*cdc.Signs               // nil if the look has failed
	named      []*row.Schema // the tables with one of the names
}

// looker runs one look at a time. It is safe for concurrent use.
type looker struct {
	source cdc.Config
	log    *slog.Logger
	wanted chan struct{} // has a token while next is set
	away   atomic.Bool

	mu   sync.Mutex
	next *look // has not begun; may be nil

	reader *cdc.SignReader // used only by run; nil without a connection
}

func newLooker(source cdc.Config, log *slog.Logger) *looker {
	return &looker{source: source, log: log, wanted: make(chan struct{}, 1)}
}

// isAway reports whether the last look has failed, or the present one is slow. It then asks for another look, because
// only that ends this state.
func (l *looker) isAway() bool {
	away := l.away.Load()
	if away {
		l.join(nil, nil)
	}
	return away
}

// look returns a look that begins after the call. It reports false if that fails, or ctx ends. A caller that has
// another answer for a source that is away passes impatient, and then waits at most for awayAfter.
func (l *looker) look(ctx context.Context, signs []*cdc.Sign, names []string, impatient bool) (*look, bool) {
	next := l.join(signs, names)
	var slow <-chan time.Time
	if impatient {
		slow = time.After(awayAfter)
	}
	select {
	case <-next.done:
		return next, next.Signs != nil
	case <-slow:
		l.away.Store(true)
	case <-ctx.Done():
	}
	return nil, false
}

// join adds questions to the next look.
func (l *looker) join(signs []*cdc.Sign, names []string) *look {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.next == nil {
		l.next = &look{signs: map[*cdc.Sign]bool{}, names: map[string]bool{}, done: make(chan struct{})}
		l.wanted <- struct{}{}
	}
	for _, sign := range signs {
		l.next.signs[sign] = true
	}
	for _, name := range names {
		l.next.names[name] = true
	}
	return l.next
}

// run runs the looks until ctx ends.
func (l *looker) run(ctx context.Context) {
	defer l.disconnect()
	idle := time.NewTimer(idleTimeout)
	defer idle.Stop()
	for failing := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-idle.C:
			l.disconnect()
			continue
		case <-l.wanted:
		}
		err := l.runNext(ctx)
		idle.Reset(idleTimeout)
		if err != nil && !failing && ctx.Err() == nil {
			l.log.Warn("catalog not read; reads with a new token wait", "error", err)
		}
		if failing = err != nil; failing {
			_ = backoff.Sleep(ctx, retryPause) // the loop ends with ctx
		}
	}
}

func (l *looker) runNext(ctx context.Context) error {
	l.mu.Lock()
	next := l.next
	l.next = nil
	l.mu.Unlock()
	defer close(next.done)
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	wasOpen := l.reader != nil
	err := l.read(ctx, next)
	if err != nil && wasOpen && ctx.Err() == nil { // the server may have closed the idle connection
		err = l.read(ctx, next)
	}
	l.away.Store(err != nil)
	return err
}

// read sets the results of a look. After an error there is no connection.
func (l *looker) read(ctx context.Context, into *look) (err error) {
	if l.reader == nil {
		if l.reader, err = cdc.OpenSignReader(ctx, l.source); err != nil {
			return err
		}
	}
	signs, err := l.reader.Read(ctx, slices.Collect(maps.Keys(into.signs)))
	if err == nil && len(into.names) > 0 {
		into.named, err = l.reader.Named(ctx, slices.Collect(maps.Keys(into.names)))
	}
	if err != nil {
		l.disconnect()
		return err
	}
	into.Signs = signs
	return nil
}

func (l *looker) disconnect() {
	if l.reader != nil {
		l.reader.Close()
		l.reader = nil
	}
}
