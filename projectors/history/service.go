package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

var (
	// ErrID means that the view cannot have a document with the given id.
	ErrID = errors.New("not an id of the view")
	// ErrTooFar means that a moment is too far back for the bounds in Config.
	ErrTooFar = errors.New("too much has changed since")
	// ErrOrder means that a range ends before it begins.
	ErrOrder = errors.New("the range ends before it begins")
	// ErrBusy means that a request of a restricted service has waited too long for others.
	ErrBusy = errors.New("too many requests for earlier states")
)

// Config bounds the work for one request. Zero fields have their defaults.
type Config struct {
	// Events is how many events are undone at most. Those of other rows do not count. Default 2,000,000.
	Events int
	// Bytes is how much memory the rows as they were may take. Default 128 MiB.
	Bytes int
	// Time is how long a request goes back at most. Default 10s.
	Time time.Duration
	// Walks is how many requests are worked on at once; others wait. Default 2.
	Walks int
	// Page is about how many bytes of documents a page of changes has at most; it has one change at least. Default 4 MiB.
	Page int
}

func (c Config) withDefaults() Config {
	c.Events, c.Bytes = cmp.Or(c.Events, 2_000_000), cmp.Or(c.Bytes, 128<<20)
	c.Time = cmp.Or(c.Time, 10*time.Second)
	c.Walks, c.Page = cmp.Or(c.Walks, 2), cmp.Or(c.Page, 4<<20)
	return c
}

// Service returns earlier states of documents. Its methods may be called from any goroutine.
type Service struct {
	cfg     Config
	moments *asof.Service
	journal *journal.Journal
	mirror  *mirror.Mirror
	walks   chan struct{}

	admit           func(body []byte) []byte // nil unless the service is restricted
	restrictedWalks chan struct{}            // the share of walks that restricted services may use
}

// New makes a service. It does no I/O.
func New(cfg Config, moments *asof.Service, j *journal.Journal, m *mirror.Mirror) *Service {
	cfg = cfg.withDefaults()
	return &Service{
		cfg: cfg, moments: moments, journal: j, mirror: m,
		walks: make(chan struct{}, cfg.Walks), restrictedWalks: make(chan struct{}, max(1, cfg.Walks-1)),
	}
}

// place is a moment with its place in the journal.
type place struct {
	asof.Moment
	offset event.Offset
}

// present is the offset of now.
const present = event.Offset(1<<63 - 1)

// now returns the mirror's present at the time when a walk begins.
func now() place { return place{asof.Moment{Time: time.Now().UTC()}, present} }

// locate returns the place of a moment. If the journal no longer has it, the error is asof.ErrUnavailable.
func (s *Service) locate(ctx context.Context, v *views.View, m asof.Moment) (place, error) {
	offset, err := s.moments.Locate(ctx, m)
	if errors.Is(err, journal.ErrTrimmed) {
		return place{}, unavailable(v, m, errors.New("the journal no longer has the events of that moment"))
	}
	return place{m, offset}, err
}

// unavailable returns the error for a document that is not known as of a moment. It has the reason, and what can be
// done.
func unavailable(v *views.View, m asof.Moment, why error) error {
	return fmt.Errorf("%w: view %s as of %s: %w; the whole view of then can be made if a mirror checkpoint is old enough: "+
		"lanternist rebuild %s --as-of %s --into NAME", asof.ErrUnavailable, v.Name(), m, why, v.Name(), m)
}

// tooFar returns the error for a moment that is too far back for one document.
func tooFar(v *views.View, m asof.Moment, err error) error {
	return fmt.Errorf("%w; make the whole view as of that moment with: lanternist rebuild %s --as-of %s --into NAME", err, v.Name(), m)
}
