package search

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Terms are stored in the names of aliases, because one request changes any number of aliases in one step:
//
//	<prefix>cluster.terms                 an index without documents, shared by all views
//	<prefix>cluster.terms.<view>.<term>   its alias for the term of a view
//	<index>-w<term>                       the writers' alias of a generation
//
// Bulk requests need the writers' alias of their term. Every other change is a request for aliases that also removes
// and adds the alias of the term, and fails as a whole if that is missing.

// termsFormat is the format of these names. The index of terms has it in its _meta.
const termsFormat = 1

// fenceAttempts is how often Fence changes aliases before it gives up. It needs a second attempt only if another process
// changes them at the same time.
const fenceAttempts = 8

// UseTerm implements sink.Store.
func (s *Store) UseTerm(term uint64) {
	s.term.Store(term)
}

// Leave implements sink.Store.
func (s *Store) Leave() { s.sessions.Leave() }

// Fence implements sink.Store. The calls of several views share their requests.
//
// It succeeds only after it has listed the aliases and found its own term alone. Of two processes that add their terms at
// the same time, at least one sees the other. The one with the lower term then gives up, or loses its aliases.
func (s *Store) Fence(ctx context.Context) error {
	term := s.term.Load()
	if s.nameFail != nil || term == 0 {
		return s.nameFail
	}
	for range fenceAttempts {
		if done, err := s.fenceOnce(ctx, term); err != nil {
			return fmt.Errorf("fence %s: %w", s.view, err)
		} else if done {
			return nil
		}
	}
	return fmt.Errorf("fence %s: another process keeps changing its aliases", s.view)
}

// fenceOnce reports whether the view has no other term. If it has one, or lacks an alias, it changes the aliases.
func (s *Store) fenceOnce(ctx context.Context, term uint64) (done bool, err error) {
	listed, err := s.list(ctx)
	if err != nil {
		return false, err
	}
	if _, ok := listed[s.names.terms]; !ok {
		return false, s.client.createTerms(ctx, s.names.terms)
	}
	states, err := s.own(listed)
	if err != nil {
		return false, err
	}
	stored, err := s.storedTerms(listed, term)
	if err != nil {
		return false, err
	}
	actions := s.replaceTerms(stored, term)
	for _, index := range slices.Sorted(maps.Keys(states)) {
		actions = append(actions, replaceWriters(index, states[index], term)...)
	}
	if len(actions) == 0 {
		return true, nil
	}
	if slices.Contains(stored, term) {
		actions = append(s.keepTerm(term), actions...)
	} else if len(states) > 0 {
		s.repeats.begin(time.Now())
	}
	if err := s.client.updateAliases(ctx, actions...); err != nil && !isAbsent(err) {
		return false, classify(err)
	}
	return false, nil
}

// storedTerms returns the terms of the view, in ascending order. It returns a *sink.TermError if one is above term.
func (s *Store) storedTerms(listed map[string]indexState, term uint64) (stored []uint64, err error) {
	index, ok := listed[s.names.terms]
	if m := index.Mappings.Meta.Lanternist; ok && (m == nil || m.Format != termsFormat) {
		return nil, foreignIndexError{sink.Fatalf("run the version that wrote it, or "+s.client.otherPrefix(),
			"index %s was not made by this version of Lanternist, which reads format %d", s.names.terms, termsFormat), s}
	}
	for alias := range index.Aliases {
		if n, ok := numberAfter(alias, s.names.termPrefix); ok {
			stored = append(stored, n)
		}
	}
	slices.Sort(stored)
	if n := len(stored); n > 0 && stored[n-1] > term {
		return nil, &sink.TermError{Term: term, Stored: stored[n-1]}
	}
	return stored, nil
}

// replaceTerms returns the actions that leave the view with one term. They fail if a stored term is gone, so a request
// that arrives late cannot bring its term back.
func (s *Store) replaceTerms(stored []uint64, term uint64) (actions []aliasAction) {
	for _, older := range stored {
		if older != term {
			actions = append(actions, removeAlias(s.names.terms, s.names.term(older), true))
		}
	}
	if !slices.Contains(stored, term) {
		actions = append(actions, s.addTerm(term))
	}
	return actions
}

// replaceWriters returns the actions that leave an index with the writers' alias of a term, and with no older one.
func replaceWriters(index string, state indexState, term uint64) (actions []aliasAction) {
	for alias := range state.Aliases {
		if n, ok := numberAfter(alias, writerAlias(index, 0)); ok && n < term || alias == writerAlias(index, 0) {
			actions = append(actions, removeAlias(index, alias, false))
		}
	}
	if _, ok := state.Aliases[writerAlias(index, term)]; !ok {
		actions = append(actions, addAlias(index, writerAlias(index, term), true))
	}
	return actions
}

func (s *Store) addTerm(term uint64) aliasAction {
	return aliasAction{"add": {"index": s.names.terms, "alias": s.names.term(term), "is_hidden": true}}
}

// keepTerm returns actions that change nothing, and fail unless the view has the term.
func (s *Store) keepTerm(term uint64) []aliasAction {
	return []aliasAction{removeAlias(s.names.terms, s.names.term(term), true), s.addTerm(term)}
}

// change applies actions in one step, if the view has the store's term.
func (s *Store) change(ctx context.Context, actions ...aliasAction) error {
	term := s.term.Load()
	if term == 0 {
		return s.client.updateAliases(ctx, actions...)
	}
	err := s.client.updateAliases(ctx, append(s.keepTerm(term), actions...)...)
	if isAbsent(err) {
		if refusal := s.checkTerm(ctx, term); refusal != nil {
			return refusal
		}
	}
	return err
}

// checkTerm lists the aliases and calls holds.
func (s *Store) checkTerm(ctx context.Context, term uint64) error {
	if term == 0 {
		return nil
	}
	listed, err := s.list(ctx)
	if err != nil {
		return err
	}
	return s.holds(listed, term)
}

// holds returns a *sink.TermError if the view has a higher term. It returns sink.ErrLost if the term is
// missing, so that the runner fences again.
func (s *Store) holds(listed map[string]indexState, term uint64) error {
	if term == 0 {
		return nil
	}
	stored, err := s.storedTerms(listed, term)
	if err == nil && !slices.Contains(stored, term) {
		err = fmt.Errorf("term %d is not stored: %w", term, sink.ErrLost)
	}
	return err
}

// explain classifies the error of a request for the writers' alias. That alias is missing after a loss, but also after
// the Fence of a higher term. g may be nil.
func (g *Generation) explain(ctx context.Context, err error) error {
	if g == nil || !errors.Is(err, sink.ErrLost) {
		return err
	}
	_ = g.Lose() // err reports it
	if refusal := g.store.checkTerm(ctx, g.Term); refusal != nil {
		return refusal
	}
	return err
}

// isAbsent reports whether Elasticsearch has refused a request because an index or an alias does not exist.
func isAbsent(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.status == http.StatusNotFound && status.fromElasticsearch()
}

// createTerms creates the index of terms, unless it exists. It has no documents, so nothing waits for its shard.
func (c *Client) createTerms(ctx context.Context, index string) error {
	_, err := c.terms.do(ctx, index)
	if err != nil {
		return fmt.Errorf("create %s: %w", index, classify(err))
	}
	return nil
}

// createTermsOnce serves several calls of createTerms, which all name the same index.
func (c *Client) createTermsOnce(ctx context.Context, indices []string) ([]struct{}, error) {
	body := object{
		"settings": object{"index.number_of_shards": 1, "index.auto_expand_replicas": "0-1"},
		"mappings": object{"dynamic": "strict", "properties": properties{}, "_meta": object{"lanternist": object{"format": termsFormat}}},
	}
	err := negotiate(body, nil, func(index object) error {
		return c.do(ctx, esapi.IndicesCreateRequest{Index: indices[0], WaitForActiveShards: "0", Body: jsonBody{index}}, nil)
	})
	if isKind(err, "resource_already_exists_exception") {
		err = nil
	}
	return make([]struct{}, len(indices)), err
}

// TermsIndex returns the name of the index in which the terms of views are stored. It reports
// false if that does not exist.
func (c *Client) TermsIndex(ctx context.Context) (name string, exists bool, err error) {
	name = c.cfg.Prefix + termsSuffix
	err = c.do(ctx, esapi.IndicesGetMappingRequest{Index: []string{name}}, nil)
	if err != nil && !isAbsent(err) {
		return name, false, fmt.Errorf("find index %s: %w", name, classify(err))
	}
	return name, err == nil, nil
}
