package consumers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// ErrUnknown is wrapped when there is no consumer of a name.
var ErrUnknown = errors.New("not configured")

// Set is all consumers. It is safe for concurrent use.
type Set struct {
	mu      sync.Mutex
	byName  map[string]*Consumer // is replaced, and never modified
	removed []string             // consumers whose saved records are to be deleted

	saving    sync.Mutex
	restoring sync.Mutex
	restored  bool // the records include what was saved before; guarded by restoring
}

// New returns the set of all consumers. Its error names every type and version that is not declared.
func New(configs map[string]Config, registry *contracts.Registry) (*Set, error) {
	s := &Set{byName: map[string]*Consumer{}}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		c, problems := newConsumer(name, configs[name], registry)
		for _, err := range problems { // each names the consumer, because they are shown one by one
			errs = append(errs, fmt.Errorf("consumer %s: %w", name, err))
		}
		s.byName[name] = c
	}
	return s, errors.Join(errs...)
}

// all returns the present consumers by name.
func (s *Set) all() map[string]*Consumer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byName
}

// Get returns the consumer of a name. The error wraps ErrUnknown.
func (s *Set) Get(name string) (*Consumer, error) {
	byName := s.all()
	if c := byName[name]; c != nil {
		return c, nil
	}
	names, known := slices.Sorted(maps.Keys(byName)), "; none is"
	if len(names) > 0 {
		known = "; there are " + strings.Join(names, ", ")
	}
	return nil, fmt.Errorf("consumer %q is %w in events.consumers%s%s", name, ErrUnknown, diag.Suggestion(name, names), known)
}

// Usage returns what all consumers read, ordered by name.
func (s *Set) Usage() []Usage {
	byName := s.all()
	all := make([]Usage, 0, len(byName))
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all = append(all, byName[name].Usage())
	}
	return all
}
