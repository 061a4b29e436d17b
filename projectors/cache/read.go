package cache

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views/query"
)

// State is what Redis knows of a document.
type State uint8

// The states of a document.
const (
	Missing State = iota // Redis does not have it: it may have expired, or not exist
	Found                //
	Deleted              // it does not exist, as of Version
)

// errMoved means that another generation went live between two steps of a read.
var errMoved = errors.New("the live generation has changed")

// moves is how often a read follows the pointer to the live generation before it gives up.
const moves = 4

// Get reads a document from the live generation, in one round trip.
func (s *Store) Get(ctx context.Context, id string) (query.Document, State, error) {
	for attempt := range moves {
		doc, state, err := s.get(ctx, id, attempt > 0)
		if errors.Is(err, errMoved) {
			continue
		}
		return doc, state, s.classify("get document", err)
	}
	return query.Document{}, Missing, s.classify("get document", fmt.Errorf("%w: %w", query.ErrUnavailable, errMoved))
}

// get reads a document, the pointer, the count of writes and the term in one atomic step.
func (s *Store) get(ctx context.Context, id string, moved bool) (query.Document, State, error) {
	p, err := s.pointer(ctx, moved)
	if err != nil {
		return query.Document{}, Missing, err
	}
	trust := s.lossCheck(ctx, p)
	got, err := s.byID.Read(ctx, p, id, s.fetch)
	if err != nil {
		return query.Document{}, Missing, err
	}
	if err := s.follow(p, got.live); err != nil {
		return query.Document{}, Missing, err
	}
	if err := trust.check(got.writes, got.term); err != nil {
		return query.Document{}, Missing, err
	}
	text, ok := got.document.(string)
	if !ok {
		return query.Document{ID: id}, Missing, s.trustAbsence(ctx, p)
	}
	v, err := decodeValue(text)
	if err != nil {
		return query.Document{}, Missing, fmt.Errorf("%s: %w", id, err)
	}
	if v.deleted {
		return query.Document{ID: id, Version: v.version}, Deleted, nil
	}
	return query.Document{ID: id, Version: v.version, Body: []byte(v.body), Definition: p.record.Hash}, Found, nil
}

// fetched has the value of a document's key, and those of the keys that validate it. A missing key has nil.
type fetched struct{ document, live, writes, term any }

// fetch reads documents with one command.
func (s *Store) fetch(ctx context.Context, p *pointer, ids []string) ([]fetched, error) {
	keys := make([]string, len(ids), len(ids)+3)
	for i, id := range ids {
		keys[i] = p.keys.documents + id
	}
	values, err := s.readKeys(ctx, append(keys, s.liveKey(), p.keys.writes, s.termKey())...)
	if err != nil {
		return nil, err
	}
	all := make([]fetched, len(ids))
	for i := range all {
		all[i] = fetched{document: values[i], live: values[len(ids)], writes: values[len(ids)+1], term: values[len(ids)+2]}
	}
	return all, nil
}

// pointer returns the live generation as it was seen last. After a move it asks Redis, because a slower read may have
// stored the old pointer again.
func (s *Store) pointer(ctx context.Context, moved bool) (*pointer, error) {
	if p := s.live.Load(); p != nil && !moved {
		return p, nil
	}
	text, err := commandsOf(s.client).Get(ctx, s.liveKey()).Result()
	if errors.Is(err, redis.Nil) {
		return nil, s.noPointer()
	}
	if err != nil {
		return nil, err
	}
	number, identity, err := splitPointer(text)
	if err != nil {
		return nil, err
	}
	r, ok, err := s.record(ctx, number)
	if err != nil {
		return nil, err
	}
	if !ok || r.Identity != identity {
		return nil, errMoved
	}
	p := &pointer{text: text, number: number, keys: generationKeys(s.key, number), record: r}
	s.live.Store(p)
	return p, nil
}

// follow compares the pointer that a read used with the one that Redis has.
func (s *Store) follow(p *pointer, live any) error {
	if live == p.text {
		return nil
	}
	s.live.CompareAndSwap(p, nil)
	if live == nil {
		if session := s.Of(p.number, p.record.Identity); session != nil {
			return fmt.Errorf("%w: %w", s.noPointer(), session.Lose())
		}
		return s.noPointer()
	}
	return errMoved
}

func (s *Store) noPointer() error {
	return fmt.Errorf("%w: no generation is live", query.ErrUnavailable)
}

// lossCheck checks whether the result of a read can be used, or Redis has lost data. It is created before the read.
type lossCheck struct {
	session *session // nil when this process has not opened the generation: then there is nothing to compare with
	seen    int64
	refusal error // see sink.Sessions.Reading
}

func (s *Store) lossCheck(ctx context.Context, p *pointer) (t lossCheck) {
	if t.session, t.refusal = s.Reading(ctx, p.number, p.record.Identity); t.session != nil {
		t.seen = t.session.Writes.seen.Load()
	}
	return t
}

func (t lossCheck) check(writes, term any) error {
	switch {
	case t.session == nil && writes == nil:
		return fmt.Errorf("%w: %w", query.ErrUnavailable, sink.ErrLost)
	case t.session != nil && (t.session.Err() != nil || !hasMarks(t.session, t.seen, writes, term)):
		return fmt.Errorf("%w: %w", query.ErrUnavailable, t.session.Lose())
	}
	return t.refusal
}

// lookedUp is a page and the generation that it was read from.
type lookedUp struct {
	query.Page
	of *pointer
}

// lookUp reads documents by the value of a declared lookup, in one round trip: at most limit of them, after the one
// with the id after ("" for the first).
func (s *Store) lookUp(ctx context.Context, lookup, value, after string, limit int) (lookedUp, error) {
	for attempt := range moves {
		page, err := s.lookup(ctx, lookup, value, after, limit, attempt > 0)
		if errors.Is(err, errMoved) {
			continue
		}
		return page, s.classify("look up documents", err)
	}
	return lookedUp{}, s.classify("look up documents", fmt.Errorf("%w: %w", query.ErrUnavailable, errMoved))
}

func (s *Store) lookup(ctx context.Context, lookup, value, after string, limit int, moved bool) (found lookedUp, err error) {
	p, err := s.pointer(ctx, moved)
	if err != nil {
		return found, err
	}
	found.of = p
	trust := s.lossCheck(ctx, p)
	answer, err := s.pages.Read(ctx, p, pageRequest{lookup, value, after, limit}, s.readLookups)
	if err != nil {
		return found, err
	}
	if len(answer) == 0 {
		return found, s.follow(p, nil)
	}
	if err := s.follow(p, answer[0]); err != nil {
		return found, err
	}
	if err := trust.check(answer[1], answer[2]); err != nil {
		return found, err
	}
	if err := s.trustAbsence(ctx, p); err != nil {
		return found, err
	}
	index := slices.Index(p.record.Lookups, lookup)
	if index < 0 {
		return found, fmt.Errorf("%w: %q", query.ErrNoLookup, lookup)
	}
	found.Page, err = s.page(ctx, p, index, value, answer[3:])
	return found, err
}

// pageRequest names a page of a lookup.
type pageRequest struct {
	lookup, value, after string
	limit                int
}

// lookupCall returns the call of the script that reads a page.
func (s *Store) lookupCall(r pageRequest) call {
	return call{lookupScript, []string{s.liveKey(), s.absentKey()}, []any{s.key, r.lookup, r.value, r.after, r.limit, query.PageBytes}}
}

// readLookups returns the answer of the lookup script for each page, in one round trip.
func (s *Store) readLookups(ctx context.Context, p *pointer, pages []pageRequest) (answers [][]any, err error) {
	answers = make([][]any, len(pages))
	if len(pages) == 1 {
		answers[0], err = s.readLookup(ctx, p, pages[0])
		return answers, err
	}
	calls := make([]call, len(pages))
	for i, page := range pages {
		calls[i] = s.lookupCall(page)
	}
	commands, err := pipeline(ctx, s.client, calls, false)
	for i := 0; i < len(commands) && err == nil; i++ {
		answers[i], err = commands[i].Slice()
	}
	return answers, err
}

// page decodes the answer of the lookup script. If the document of an id has another value now, the id is left out and
// removed from the lookup. This happens only if the document had expired before it changed.
func (s *Store) page(ctx context.Context, p *pointer, index int, want string, answer []any) (query.Page, error) {
	var page query.Page
	var stale pruning
	last := ""
	for i := 1; i+1 < len(answer); i += 2 {
		id, _ := answer[i].(string)
		last = id
		text, ok := answer[i+1].(string)
		if !ok {
			page.Missing = append(page.Missing, id)
			continue
		}
		v, err := decodeValue(text)
		if err != nil {
			return query.Page{}, fmt.Errorf("%s: %w", id, err)
		}
		got, err := v.lookup(index)
		if err != nil {
			return query.Page{}, fmt.Errorf("%s: %w", id, err)
		}
		if v.deleted || got != want {
			stale.add(p, id, text[:versionDigits])
			continue
		}
		page.Documents = append(page.Documents, query.Document{ID: id, Version: v.version, Body: []byte(v.body)})
	}
	if answer[0] == int64(1) {
		page.EndAt(last)
	}
	return page, stale.run(ctx, s, p, p.record.Lookups[index], want)
}

// pruning is a call of the prune script.
type pruning struct {
	keys []string
	args []any
}

// add names an id that does not belong to a lookup, and the version of its document, "" when there is none.
func (r *pruning) add(p *pointer, id, version string) {
	r.keys = append(r.keys, p.keys.documents+id)
	r.args = append(r.args, id, version)
}

func (r *pruning) run(ctx context.Context, s *Store, p *pointer, lookup, value string) error {
	if len(r.keys) == 0 || s.peeked.Load() {
		return nil
	}
	keys := append([]string{p.keys.lookups + lookup + ":" + value}, r.keys...)
	_, err := s.runUnder(ctx, s.term.Load(), pruneScript, keys, r.args...)
	if errors.Is(err, journal.ErrFenced) || errors.Is(err, sink.ErrLost) {
		return nil // the page is correct without it, and a reader with the stored term prunes the lookup
	}
	return err
}
