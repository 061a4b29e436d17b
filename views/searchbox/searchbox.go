// Package searchbox answers a search with as many requests to an engine as it needs. The steps are the same for every
// engine. For typed text they are:
//
//  1. the documents that have all words as typed;
//  2. if those are few, the reading of the text: its corrections, and the words to leave out;
//  3. if the reading changes the text, its documents.
//
// The reading does not depend on the filters, so a filter only removes documents from an answer.
//
// A search by meaning adds the nearest documents. It mixes the scores of the best documents by words and by vectors.
package searchbox

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// Box searches one view.
type Box struct {
	// Engine answers one request.
	Engine func(ctx context.Context, q query.Query) (*query.Result, error)
	// Check is optional. After the searches, it gets each query whose filters decide a part of the answer. It returns notes.
	Check func(ctx context.Context, q query.Query) ([]string, error)
	// Embed returns the vector of a text, and limits its own time. If it is nil, no embedder is available.
	Embed  func(ctx context.Context, settings *embedding.Settings, text string) ([]float32, error)
	Tuning Tuning
}

// Request is a search.
type Request struct {
	query.Query
	// Share is the share of the vectors in the score, from 0 to 1. Above 0 it needs Typed.
	Share float64
	// IgnoreOwnFilter has the fields whose facets, statistics and ranges do not apply the filters on the same field.
	IgnoreOwnFilter []string
	// Pin has the ids of the documents that come first. They must pass the filters, but need not match the text.
	Pin []string
}

// Matched is how the documents of an answer match a typed text.
type Matched string

// The values of Matched.
const (
	All    Matched = "all"
	Some   Matched = "some"
	Hybrid Matched = "hybrid"
)

// Answer is a page of a search.
type Answer struct {
	*query.Result
	Matched Matched // "" without typed text
	Pending *int64  // documents that wait for their vector; nil unless Share is above 0
	// Corrected is the text with those corrections that a hit of this page shows, or "" if there are none.
	Corrected string
	// EmbedderError is why the answer uses words alone, or nil.
	EmbedderError error

	input typed.Input // with the reading that was searched for
	list  list        // only with Hybrid
}

// SetHits replaces the hits, and Corrected with what they show.
func (a *Answer) SetHits(hits []query.Hit) {
	documents := make([][]byte, len(hits))
	for i, hit := range hits {
		documents[i] = hit.Source
	}
	a.Hits, a.Corrected = hits, a.input.Reading.Corrected(a.input, documents)
}

// Similarity returns the cosine between the vectors of the text and of a hit, or nil if one of them has none.
func (a *Answer) Similarity(id string) *float64 {
	if cosine, ok := a.list.similarity[id]; ok {
		return new(math.Round(cosine*1e4) / 1e4) // the engines differ in later digits
	}
	return nil
}

// Search answers a request. Its errors are those of Engine, or wrap query.ErrBadQuery or ErrNoVector.
func (b *Box) Search(ctx context.Context, r Request) (*Answer, error) {
	if err := r.checkOwnFilters(); err != nil {
		return nil, err
	}
	if r.Restriction != nil {
		r.Restriction = new(*r.Restriction)
		r.Restriction.SharedStatistics = b.Tuning.SharedStatistics
	}
	r.DefaultBoost = b.Tuning.Boost
	began, find := time.Now(), b.find
	if len(r.Pin) > 0 {
		find = b.withPins
	}
	answer, err := find(ctx, r.forHits())
	if err == nil {
		err = b.complete(ctx, r, answer)
	}
	if err == nil {
		err = b.check(ctx, r, answer)
	}
	if err != nil {
		return nil, err
	}
	if r.Typed != nil || len(r.IgnoreOwnFilter) > 0 || r.Approximate || len(r.Pin) > 0 || len(answer.Facets) > len(r.Facets) {
		answer.Took = time.Since(began)
	}
	return answer, nil
}

// check calls Check, and adds the notes that the answer lacks.
func (b *Box) check(ctx context.Context, r Request, answer *Answer) error {
	if b.Check == nil {
		return nil
	}
	notes, err := b.Check(ctx, r.Query)
	answer.Notes = append(answer.Notes, slices.DeleteFunc(notes, func(note string) bool { return slices.Contains(answer.Notes, note) })...)
	return err
}

// complete runs the further searches that the summaries of an answer need, and then sorts each facet.
func (b *Box) complete(ctx context.Context, r Request, answer *Answer) error {
	err := b.ignoreOwnFilters(ctx, r, answer)
	if err == nil && r.Approximate {
		err = b.listChosen(ctx, r, answer)
	}
	if err == nil {
		err = b.countKeys(ctx, r, answer)
	}
	for i := range answer.Facets {
		answer.Facets[i].Sort()
	}
	return err
}

// Distance returns how many metres a document is from a place, or nil if it has none. The engines store places with
// different precision, so the distance is computed from the document.
func Distance(near *query.Near, document []byte) *float64 {
	place, ok := query.PointFromJSON(jsonscan.At(document, near.Field))
	if !ok {
		return nil
	}
	return new(query.Distance(query.Point{Lat: near.Lat, Lon: near.Lon}, place))
}

func (b *Box) find(ctx context.Context, r Request) (*Answer, error) {
	if r.Typed == nil {
		result, err := b.Engine(ctx, r.Query)
		return &Answer{Result: result}, err
	}
	s := &steps{Box: b, Request: r}
	search := s.byWords
	if r.Cursor != "" {
		search = s.nextPage
	} else if r.Share > 0 {
		search = s.byMeaning
	}
	answer, err := search(ctx)
	if err != nil {
		return nil, err
	}
	answer.input = *s.query(typed.AllWords).Typed
	answer.SetHits(answer.Hits)
	return answer, nil
}

// steps is a search for typed text.
type steps struct {
	*Box
	Request
	reading   typed.Reading
	corrected bool // the reading is final
	found     bool // see typed.Input.Found
}

// query returns the query of a step.
func (s *steps) query(step typed.Step) query.Query {
	q, input := s.Query, *s.Typed
	input.Step, input.Reading, input.Found, input.Synonyms = step, s.reading, s.found, s.Tuning.synonyms
	q.Typed, q.Cursor, q.Meaning = &input, "", s.Share > 0
	return q
}

// correct finds the reading, once.
func (s *steps) correct(ctx context.Context) error {
	if s.corrected {
		return nil
	}
	result, err := s.Engine(ctx, s.query(typed.Correct))
	if err == nil {
		s.reading, s.corrected = result.Reading, true
	}
	return err
}

// byWords answers a first page. With enough matches it needs one request: there are no fewer without the filters, so
// the text is read as typed.
func (s *steps) byWords(ctx context.Context) (*Answer, error) {
	answer, err := s.allWords(ctx, "")
	if err != nil || s.corrected || answer.Total >= typed.EnoughMatches {
		return answer, err
	}
	s.found = answer.Total > 0
	if err := s.correct(ctx); err != nil || s.reading.IsAsTyped() {
		return answer, err
	}
	return s.allWords(ctx, "")
}

// allWords returns a page of the documents that match the reading. inner is the engine's cursor, or "".
func (s *steps) allWords(ctx context.Context, inner string) (*Answer, error) {
	q := s.query(typed.AllWords)
	q.Cursor = inner
	result, err := s.Engine(ctx, q)
	if err != nil {
		return nil, err
	}
	answer := &Answer{Result: result, Matched: All}
	if s.reading.IsPartial() {
		answer.Matched = Some
	}
	if result.Cursor != "" {
		result.Cursor = s.encode(cursor{Matched: answer.Matched, Inner: result.Cursor})
	}
	return answer, nil
}
