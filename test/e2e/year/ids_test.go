package year

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
)

type envelope struct {
	ID              string `json:"event_id"`
	Type            string `json:"event_type"`
	Subject, Offset string
	Data            eventData
}

type eventData struct{ After map[string]any }

// eventIDs checks that all readers always get the same id for an offset, and the same event for an id.
type eventIDs struct {
	*run
	next   string          // where readNew continues
	stored map[string]bool // the offsets that readNew has found

	mu             sync.Mutex
	byOffset, byID map[string]string
	wrong          []string
}

func newEventIDs(r *run) *eventIDs {
	return &eventIDs{run: r, stored: map[string]bool{}, byOffset: map[string]string{}, byID: map[string]string{}}
}

func (s *eventIDs) see(reader string, e envelope) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keep := func(known map[string]string, key, value string) {
		if was, ok := known[key]; ok && was != value {
			s.wrong = append(s.wrong, fmt.Sprintf("%s was %s, and is %s in %s", key, was, value, reader))
		}
		known[key] = value
	}
	keep(s.byOffset, e.Offset, e.ID)
	keep(s.byID, e.ID, fmt.Sprintf("%s %s %v", e.Type, e.Subject, e.Data.After["rev"]))
}

// readNew reads the events since its last call.
func (s *eventIDs) readNew(n *node) (err error) {
	s.next, err = s.read(n, s.next, func(offset string) { s.stored[offset] = true })
	return err
}

// readAgain reads the whole journal. It must still have what readNew has found.
func (s *eventIDs) readAgain(n *node) error {
	if _, err := s.read(n, "", func(offset string) { delete(s.stored, offset) }); err != nil {
		return err
	}
	return listError("offsets have lost their events", slices.Collect(maps.Keys(s.stored)))
}

// read reads up to the journal's head. Offsets can skip, so an empty page is not the end.
func (s *eventIDs) read(n *node, from string, found func(offset string)) (next string, err error) {
	for more := true; more; {
		var page struct {
			Events     []envelope
			Next, Head string
		}
		if err := s.await(func() error { return n.get(operator, "/v1/events?limit=1000"+from, &page) }); err != nil {
			return "", err
		}
		for _, e := range page.Events {
			s.see("the journal", e)
			found(e.Offset)
		}
		from, more = "&from="+page.Next, s.number(page.Next) < s.number(page.Head)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := listError("events have changed", s.wrong); err != nil {
		s.violated("%v", err)
	}
	s.wrong = nil
	return from, nil
}

func (s *eventIDs) number(offset string) uint64 {
	digits, _, _ := strings.Cut(offset, "-")
	n, err := strconv.ParseUint(digits, 10, 64)
	s.must(err)
	return n
}
