package search

import (
	"container/list"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/views/query"
)

// cursor is where a page ended. Readers get it as opaque text.
type cursor struct {
	PIT      string          `json:"p"`
	After    json.RawMessage `json:"a"` // sort values of the last hit
	Query    []byte          `json:"q"` // fingerprint of what was asked
	Total    int64           `json:"t"`
	Relation string          `json:"r"`
	// Kept is the key of sort values that are too long for After (see longSorts).
	Kept string `json:"k,omitempty"`
	// Definition is the hash of the definition by which the first page was searched.
	Definition string `json:"d,omitempty"`
	// Orders is plan.orderings of the first page.
	Orders string `json:"o,omitempty"`
	// TiesByID is Store.tiesByID of the first page.
	TiesByID bool `json:"ti,omitempty"`
}

const cursorBytesMax = 64 << 10

var (
	errForeignCursor = fmt.Errorf("%w: cursor is not one that was returned here", query.ErrBadQuery)
	errOtherQuery    = fmt.Errorf("%w: cursor belongs to another query: repeat q, text, filter, zone, near and sort of the first page; if your rights have changed, begin with the first page", query.ErrBadQuery)
)

func (c cursor) encode() (string, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return "", fmt.Errorf("encode cursor: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(text), nil
}

func base64Cursor(text string) ([]byte, error) {
	if at := strings.IndexAny(text, "\r\n"); at >= 0 { // which the decoder ignores
		return nil, base64.CorruptInputError(at)
	}
	return base64.RawURLEncoding.Strict().DecodeString(text)
}

// readCursor reads what is in a cursor, and checks none of it.
func readCursor(text string) (c cursor, err error) {
	if len(text) > cursorBytesMax {
		return c, fmt.Errorf("%w: cursor is too long", query.ErrBadQuery)
	}
	raw, err := base64Cursor(text)
	if err == nil {
		err = json.Unmarshal(raw, &c)
	}
	return c, err
}

// isOfPostgres reports whether a cursor is from Postgres, which may have served the view before.
func isOfPostgres(text string) bool {
	var c struct {
		After []*string `json:"pg"`
	}
	raw, err := base64Cursor(text)
	return err == nil && json.Unmarshal(raw, &c) == nil && c.After != nil
}

// decodeCursor reads a cursor and checks that it belongs to the query.
func decodeCursor(text string, p *plan) (cursor, error) {
	var c cursor
	if len(text) > cursorBytesMax {
		return c, fmt.Errorf("%w: cursor is too long", query.ErrBadQuery)
	}
	raw, err := base64Cursor(text)
	if err == nil {
		err = json.Unmarshal(raw, &c)
	}
	var after []any
	if err == nil {
		err = json.Unmarshal(c.After, &after)
	}
	if err != nil || c.PIT == "" || len(after) == 0 && c.Kept == "" {
		return c, errForeignCursor
	}
	if !slices.Equal(c.Query, p.fingerprint()) {
		return c, errOtherQuery
	}
	if c.Orders != p.orderings() {
		return c, errOtherOrder
	}
	return c, nil
}

// fingerprint returns a hash of everything in the query that determines the hits and their order.
func (p *plan) fingerprint() []byte {
	sum := sha256.Sum256([]byte(p.Query.Fingerprint()))
	return sum[:12]
}

// cursorSet has the points in time that this process keeps open for cursors, and limits their number.
type cursorSet struct {
	mu    sync.Mutex
	max   int
	order *list.List // of string: the one used longest ago first
	place map[string]*list.Element
	alias map[string]string // on which each was opened
}

func newCursorSet(most int) *cursorSet {
	return &cursorSet{max: most, order: list.New(), place: map[string]*list.Element{}, alias: map[string]string{}}
}

// has reports whether a point in time is known to show an alias.
func (s *cursorSet) has(alias, id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.alias[id] == alias
}

// use records that the id of a point in time of an alias has changed from before to after. before is "" for one that
// was opened, after is "" for one that was closed. It returns the points in time that must be closed to make room.
func (s *cursorSet) use(alias, before, after string) (evicted []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e, ok := s.place[before]; ok {
		s.order.Remove(e)
		delete(s.place, before)
		delete(s.alias, before)
	}
	if after == "" {
		return nil
	}
	s.alias[after] = alias
	if e, ok := s.place[after]; ok {
		s.order.MoveToBack(e)
	} else {
		s.place[after] = s.order.PushBack(after)
	}
	for s.order.Len() > s.max {
		oldest, _ := s.order.Remove(s.order.Front()).(string)
		delete(s.place, oldest)
		delete(s.alias, oldest)
		evicted = append(evicted, oldest)
	}
	return evicted
}

// drain removes all points in time and returns them.
func (s *cursorSet) drain() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ids []string
	for e := s.order.Front(); e != nil; e = e.Next() {
		if id, ok := e.Value.(string); ok {
			ids = append(ids, id)
		}
	}
	s.order.Init()
	clear(s.place)
	clear(s.alias)
	return ids
}
