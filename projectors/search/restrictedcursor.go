package search

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views/query"
)

// restrictedCursor is where a page of a restricted search ended. It has only values that its reader may see. It needs no
// signature, because it selects no index and each page has the conditions again.
type restrictedCursor struct {
	After json.RawMessage `json:"s,omitempty"` // sort values of the last hit
	// If the sort values are too long for a URL, the cursor has the id of the last hit and their hash instead.
	ID   string `json:"i,omitempty"`
	Hash []byte `json:"h,omitempty"`

	Query      []byte `json:"q"` // fingerprint of what was asked
	Total      total  `json:"n"`
	Definition string `json:"d"`
	Orders     string `json:"o,omitempty"` // plan.orderings
}

func hashOfSort(values json.RawMessage) []byte {
	sum := sha256.Sum256(values)
	return sum[:16]
}

// cursorAfter returns the cursor of a page that ends with a hit.
func (s *Store) cursorAfter(p *plan, last *answerHit, matches total) (string, error) {
	c := restrictedCursor{After: last.Sort, Query: p.fingerprint(), Total: matches, Definition: s.origin(), Orders: p.orderings()}
	if len(c.After) > afterBytesMax {
		c.After, c.ID, c.Hash = nil, last.ID, hashOfSort(last.Sort)
	}
	text, err := json.Marshal(c)
	if err != nil {
		return "", fmt.Errorf("encode cursor: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(text), nil
}

// continueFrom returns the cursor of a query, with its sort values.
func (s *Store) continueFrom(ctx context.Context, p *plan) (c restrictedCursor, err error) {
	if len(p.Query.Cursor) > cursorBytesMax {
		return c, errForeignCursor
	}
	raw, err := base64Cursor(p.Query.Cursor)
	switch {
	case err != nil || json.Unmarshal(raw, &c) != nil || (c.After == nil) == (c.ID == "") || len(c.ID) > idBytesMax:
		return c, errForeignCursor
	case !slices.Equal(c.Query, p.fingerprint()):
		return c, errOtherQuery
	case c.Definition != s.origin():
		return c, fmt.Errorf("%w: the view's definition has changed", query.ErrCursorExpired)
	case c.Orders != p.orderings():
		return c, errOtherOrder
	case c.ID != "":
		c.After, err = s.sortValues(ctx, p, c)
		return c, err
	case !p.fitsSort(c.After):
		return c, errForeignCursor
	}
	return c, nil
}

// sortValues reads the long sort values of a cursor from its document. It searches with the conditions, so a forbidden
// document is a missing one.
func (s *Store) sortValues(ctx context.Context, p *plan, c restrictedCursor) (json.RawMessage, error) {
	body := s.restrictedBody(p)
	body["query"] = object{"bool": object{"must": body["query"], "filter": object{"ids": object{"values": []string{c.ID}}}}}
	body["_source"] = false
	delete(body, "highlight")
	answer, err := s.searchRestricted(ctx, body)
	if err != nil {
		return nil, err
	}
	if hits := answer.Hits.Hits; len(hits) == 1 && bytes.Equal(hashOfSort(hits[0].Sort), c.Hash) {
		return hits[0].Sort, nil
	}
	return nil, fmt.Errorf("%w: the last document of the page has changed", query.ErrCursorExpired)
}

// fitsSort reports whether a list has one scalar for each sort key. Elasticsearch fails with 500 for a null in place of
// a number.
func (p *plan) fitsSort(list json.RawMessage) bool {
	var nullable []bool // for each key of sortBody
	for _, s := range p.Sorts {
		nullable = append(nullable, s.On != nil && s.On != p.Place && (s.On.Keyed || s.On.Kind == query.KindString || s.On.Kind == query.KindIP || s.On.Kind == query.KindAny))
		if s.On != nil && s.On.Kind == query.KindInteger {
			nullable = append(nullable, false)
		}
	}
	var values []any
	if json.Unmarshal(list, &values) != nil || len(values) != len(p.sortBody())+1 {
		return false
	}
	for i, value := range values {
		switch value.(type) {
		case string, float64:
		case nil:
			if i >= len(nullable) || !nullable[i] {
				return false
			}
		default:
			return false
		}
	}
	return true
}
