package asof

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/views"
)

var (
	// ErrUnavailable means that a view cannot be made as of a moment. The error names the missing data, and the
	// available moments or the command that helps.
	ErrUnavailable = errors.New("that moment is not available")
	// ErrFuture means that a moment has not come, or that what was committed up to it has not been received yet.
	ErrFuture = errors.New("that moment has not been reached")
	// ErrName means that a name cannot be given to a view.
	ErrName = errors.New("that name cannot be used")
	// ErrUnknown means that there is no view of that name that was made as of a moment.
	ErrUnknown = errors.New("there is no view as of a moment with that name")
	// ErrBusy means that another view is being made or removed. Only one is at a time.
	ErrBusy = errors.New("a view as of a moment is being made or removed")
)

// Config configures a Service. Zero fields have their defaults.
type Config struct {
	// Dir is where tables are restored while a view is made. Nothing else may use it, because everything in it is
	// removed. Required.
	Dir string
	// Epoch is the source's.
	Epoch string
	// CacheSize is the memory for the restored tables, in bytes. Default that of mirror.Config.
	CacheSize int64
	// Projector returns how documents are written to a sink: all but Name, Sink and Epoch. Optional.
	Projector func(sink string) projectors.Config
	// Backoff spaces attempts to remove what a crash left. Default as in package backoff.
	Backoff backoff.Config
	// Patience is how long to wait until everything up to a recent moment has been received. Default 10s.
	Patience time.Duration
}

// Source is asked for its time and position if nothing after a moment has been received.
type Source interface {
	// Now returns the source's time, and the end of its log then.
	Now(ctx context.Context) (time.Time, pglogrepl.LSN, error)
	// RequestKeepalive asks the source where its log ends, so that the mirror can reach that.
	RequestKeepalive()
}

// Parts is what a Service works with.
type Parts struct {
	Control control.Store
	Schemas mirror.Schemas
	Letters *deadletter.Store
	// Stores returns the stores of a view in the given sinks. If sinks is nil, these are the sinks that a new view goes
	// to. It is called once for each view and process.
	Stores func(v *views.View, sinks []string) (map[string]sink.Store, error)

	// Excluded returns the names of the columns of a definition that are excluded now. Optional.
	Excluded func(*row.Schema) []string

	// The following are needed for making views.

	Journal *journal.Journal
	Mirror  *mirror.Mirror
	// Checkpoints is nil if no archive is configured.
	Checkpoints *copies.Store
	// Unseal restores the personal data in some tables of a checkpoint, except for what was erased. Required for
	// checkpoints that are sealed.
	Unseal func(ctx context.Context, m *mirror.Mirror, tables []uint32) error
	Source Source
	// Since returns the position from which each table, by OID, has been captured without a gap. Optional: without it,
	// that is not known of a table that was loaded again.
	Since func(ctx context.Context) (map[uint32]pglogrepl.LSN, error)
	// Taken reports whether a view of the configuration has a name. Optional.
	Taken func(name string) bool
}

// Service makes, opens and removes views as of moments. Its methods may be called from any goroutine.
type Service struct {
	Parts
	cfg Config
	log *slog.Logger

	making chan struct{} // holds one while a view is made or removed: one at a time

	mu      sync.Mutex
	views   map[string]*View // that are whole, by name
	unclean []Record         // that a crash left
}

// New makes a service. It does no I/O.
func New(cfg Config, parts Parts, log *slog.Logger) *Service {
	cfg.Patience = cmp.Or(cfg.Patience, 10*time.Second)
	if cfg.Projector == nil {
		cfg.Projector = func(string) projectors.Config { return projectors.Config{} }
	}
	return &Service{cfg: cfg, Parts: parts, log: log, making: make(chan struct{}, 1), views: map[string]*View{}}
}

// begin waits until no view is being made or removed. over must be called.
func (s *Service) begin(ctx context.Context) error {
	select {
	case s.making <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (s *Service) end() { <-s.making }

// View is a view as of a moment, whole and in its sinks.
type View struct {
	Record
	Definition *views.View
	Stores     map[string]sink.Store // by sink

	unsearchable atomic.Pointer[error] // see Unsearchable
}

// All returns the views that are complete, ordered by name.
func (s *Service) All() []*View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.views), func(a, b *View) int { return strings.Compare(a.Name, b.Name) })
}

// View finds a view by its name.
func (s *Service) View(name string) (*View, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v, ok := s.views[name]
	return v, ok
}
