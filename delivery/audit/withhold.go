package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views"
)

// Withheld has the columns that no event may have. Each has the versions of its table in which another column, which
// may be sent, has its name.
type Withheld map[Column][]int

// Column is a column of a table.
type Column struct {
	Of   string // the qualified name of the table, or the type of an event that has its rows
	Name string
}

func (c Column) String() string { return c.Of + "." + c.Name }

// WithRules adds the columns of the other tables whose rows some rules put into their events, and returns w.
func (w Withheld) WithRules(rules []*envelopes.Rule) Withheld {
	for _, c := range slices.Collect(maps.Keys(w)) {
		for _, r := range rules {
			if slices.Contains(r.Tables()[1:], c.Of) {
				w[Column{r.Event, c.Name}] = nil
			}
		}
	}
	return w
}

// Names returns the qualified names of the columns.
func (w Withheld) Names() (names []string) {
	for c := range w {
		names = append(names, c.String())
	}
	return names
}

// Withhold removes the withheld columns from the indexed events that may have one of the added Names.
func (x *Index) Withhold(ctx context.Context, w Withheld, added []string) error {
	var of []string
	for c := range w {
		if slices.Contains(added, c.String()) {
			of = append(of, c.Of)
		}
	}
	body := map[string]any{
		"query": either(map[string]any{"terms": map[string]any{"table": of}}, map[string]any{"terms": map[string]any{"type": of}}),
		"size":  pageMost, "sort": []string{"offset", "index", "_index"}, "version": true,
	}
	for s := (stripper{withheld: w}); ; {
		last, err := x.stripPage(ctx, &s, body)
		if last == nil || err != nil {
			return err
		}
		body["search_after"] = last
	}
}

// stripPage rewrites the documents that a search finds, and returns the place of the last, or nil. Each keeps its
// version, so an erased one stays erased.
func (x *Index) stripPage(ctx context.Context, s *stripper, body map[string]any) (last json.RawMessage, err error) {
	done, err := x.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	if err := x.refresh(ctx); err != nil {
		return nil, err
	}
	found, err := x.search(ctx, body)
	if err != nil {
		return nil, err
	}
	docs := map[event.Offset]map[string][]views.Document{versionWritten: {}, versionErased: {}}
	for _, h := range found.Hits {
		left, err := s.document(&h.Source)
		if err != nil {
			return nil, fmt.Errorf("document %s of %s: %w", h.ID, h.Index, err)
		}
		if version := min(h.Version, versionErased); left != nil {
			docs[version][h.Index] = append(docs[version][h.Index], views.Document{ID: h.ID, Body: left})
		}
		last = h.Sort
	}
	for version, byIndex := range docs {
		if err := x.put(ctx, version, byIndex); err != nil {
			return nil, err
		}
	}
	return last, nil
}

// stripper removes withheld columns from envelopes, which it gets in order of place.
type stripper struct {
	withheld Withheld
	offset   event.Offset    // of the last change
	values   map[string]bool // that were removed from it
}

// shortValue is the length of JSON up to which an equal value, such as a small number or false, is no sign of a copy.
const shortValue = len("false")

// document returns a document without the withheld columns, or nil if it has none.
func (s *stripper) document(d *document) ([]byte, error) {
	e, err := event.ParseEnvelope(d.Event)
	if err != nil || !s.strip(&e, d.Table) {
		return nil, err
	}
	body := appendDocument(nil, &e, d.Table)
	if len(d.Persons) > 0 {
		var erased *event.Envelope
		if text := jsonscan.At(d.Erased, "event"); text != nil {
			if e, err = event.ParseEnvelope(text); err != nil {
				return nil, err
			}
			erased = &e
			s.strip(erased, d.Table)
		}
		body = appendPersons(body, d.Persons, erased, d.Table)
	}
	return append(body, '}'), nil
}

// strip removes the withheld columns from an envelope of a table, and reports whether it had any.
func (s *stripper) strip(e *event.Envelope, table string) bool {
	if e.Place.Offset != s.offset {
		s.offset, s.values = e.Place.Offset, map[string]bool{}
	}
	was := e.Data
	if e.Place.Index == 0 && jsonscan.At(was, "before_complete") != nil {
		e.Data = s.change(e, table)
	} else {
		e.Data = s.derived(was, table, e.Type)
	}
	return !bytes.Equal(e.Data, was)
}

// change returns the data of a change with the withheld columns in "omitted", and not in its rows.
func (s *stripper) change(e *event.Envelope, table string) []byte {
	var omitted []string
	_ = json.Unmarshal(jsonscan.At(e.Data, "omitted"), &omitted) // it may be absent
	known := len(omitted)
	data := jsonscan.Rewrite(e.Data, func(member string, row []byte) []byte {
		if member == "omitted" {
			return nil
		}
		return jsonscan.Rewrite(row, func(name string, value []byte) []byte {
			if sent, ok := s.withheld[Column{table, name}]; !ok || slices.Contains(sent, e.Version) {
				return value
			}
			if s.values[string(value)] = len(value) > shortValue; !slices.Contains(omitted, name) {
				omitted = append(omitted, name)
			}
			return nil
		})
	})
	if len(omitted) == known {
		return e.Data
	}
	names, _ := json.Marshal(omitted) // they are texts
	return fmt.Appendf(data[:len(data)-1], `,"omitted":%s}`, names)
}

// derived returns the data of another event without the members that have the name of a withheld column. The rule that
// made it may be gone, so a value that was removed from the change becomes null under any name.
func (s *stripper) derived(data []byte, table, eventType string) []byte {
	if s.values[string(data)] {
		return []byte("null")
	}
	changed := false
	left := jsonscan.Rewrite(data, func(name string, value []byte) (rest []byte) {
		_, own := s.withheld[Column{table, name}]
		if _, other := s.withheld[Column{eventType, name}]; !own && !other {
			rest = s.derived(value, table, eventType)
		}
		changed = changed || !bytes.Equal(rest, value)
		return rest
	})
	if !changed {
		return data // with its white space
	}
	return left
}
