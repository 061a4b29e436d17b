package consumers

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
)

// Usage is what a consumer reads.
type Usage struct {
	Consumer string      `json:"consumer"`
	Mode     Mode        `json:"mode"`
	Types    []TypeUsage `json:"types" doc:"The types that the consumer's configuration states, and those that it has received. Ordered by type."`
}

// TypeUsage is what a consumer reads of a type.
type TypeUsage struct {
	Type    string `json:"type"`
	Version int    `json:"version,omitempty" doc:"The stated version; absent when the consumer receives events in the version in which they were written."`
	Stated  bool   `json:"stated" doc:"False for a type that the consumer received because of a pattern, or because it states no types."`
	// Seen is nil until the consumer was given an event of the type.
	Seen *Seen `json:"seen,omitempty" doc:"The events that the consumer has received; absent when there are none."`
}

// Seen is what a consumer was given of a type.
type Seen struct {
	Events    uint64    `json:"events"`
	Last      time.Time `json:"last" doc:"When the consumer received the last event."`
	Offset    string    `json:"offset" doc:"Offset of the last event."`
	Written   int       `json:"written" doc:"The version in which the last event was written."`
	Failed    uint64    `json:"failed,omitempty" doc:"How many events could not be converted to the stated version."`
	LastError string    `json:"last_error,omitempty"`
}

// typesSeen bounds how many types the record of one consumer has, because producers can write events of any type.
const typesSeen = 4096

// deliveries records what one consumer was given. It is safe for concurrent use.
type deliveries struct {
	mu      sync.Mutex
	types   map[string]Seen
	changed bool // since it was saved
	fresh   bool // Set.Update has added the consumer, so nothing is restored
}

// note records that the consumer was given an event.
func (s *deliveries) note(e *event.Envelope, written int, failed error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	one, known := s.types[e.Type]
	if !known && len(s.types) >= typesSeen {
		return
	}
	one.Events++
	one.Last, one.Offset, one.Written = time.Now().UTC(), e.Place.String(), written
	if failed != nil {
		one.Failed++
		one.LastError = failed.Error()
	}
	s.types[e.Type] = one
	s.changed = true
}

// Usage returns what the consumer reads.
func (c *Consumer) Usage() Usage {
	c.seen.mu.Lock()
	given := maps.Clone(c.seen.types)
	c.seen.mu.Unlock()
	u := Usage{Consumer: c.name, Mode: c.cfg.Mode, Types: []TypeUsage{}}
	names := slices.Concat(slices.Collect(maps.Keys(c.cfg.Types)), slices.Collect(maps.Keys(given)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		version, stated := c.cfg.Types[name]
		t := TypeUsage{Type: name, Version: version, Stated: stated}
		if one, ok := given[name]; ok {
			t.Seen = &one
		}
		u.Types = append(u.Types, t)
	}
	return u
}
