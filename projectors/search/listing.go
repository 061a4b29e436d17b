package search

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
)

// meta describes an index, in its _meta.
type meta struct {
	Format int    `json:"format"`
	View   string `json:"view"`
	// Origin is the hash in the name of idField, if Relabel has made it differ from Hash.
	Origin string `json:"origin,omitempty"`
	sink.Info
	// Ranks has those of the labels of enums; see ranks.go.
	Ranks ranks `json:"ranks,omitempty"`
}

// indexState is the part of GET <index> that is read here.
type indexState struct {
	Aliases  map[string]json.RawMessage `json:"aliases"`
	Mappings struct {
		Meta struct {
			Lanternist *meta `json:"lanternist"`
		} `json:"_meta"`
	} `json:"mappings"`
	Settings struct {
		Index struct {
			UUID    string `json:"uuid"`
			Shards  string `json:"number_of_shards"`
			History struct {
				UUID string `json:"uuid"`
			} `json:"history"`
		} `json:"index"`
	} `json:"settings"`
}

// home returns a text that changes when the index is restored or copied. It is "" for an index with one shard, whose
// copies always have the checkpoint of their documents.
func (s indexState) home() string {
	if index := s.Settings.Index; index.Shards != "1" {
		return index.UUID + index.History.UUID
	}
	return ""
}

// states reads the view's indices by name.
func (s *Store) states(ctx context.Context) (map[string]indexState, error) {
	listed, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	return s.own(listed)
}

// heldStates is states before a change. It fails unless the view has the store's term.
func (s *Store) heldStates(ctx context.Context) (map[string]indexState, error) {
	listed, err := s.list(ctx)
	if err == nil {
		err = s.holds(listed, s.term.Load())
	}
	if err != nil {
		return nil, err
	}
	return s.own(listed)
}

// list reads the view's indices, and those behind its alias. There may be indices of other views among them. If
// the store has a term, it also reads the index of terms.
func (s *Store) list(ctx context.Context) (map[string]indexState, error) {
	names := s.names
	if s.term.Load() == 0 {
		names.terms = ""
	}
	listed, err := s.client.listings.do(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("list generations of %s: %w", s.view, classify(err))
	}
	return listed, nil
}

// listIndices lists the indices of several views. All results are the same map.
func (c *Client) listIndices(ctx context.Context, views []viewNames) ([]map[string]indexState, error) {
	names := make([]string, 0, 2*len(views))
	for _, v := range views {
		names = append(names, v.pattern, v.alias)
	}
	// The terms are read last. So a store that finds its own term has not seen changes of a higher one.
	if i := slices.IndexFunc(views, func(v viewNames) bool { return v.terms != "" }); i >= 0 {
		names = append(names, views[i].terms)
	}
	all := map[string]indexState{}
	for _, path := range paths(names) {
		var some map[string]indexState
		err := c.do(ctx, esapi.IndicesGetRequest{
			Index: []string{path}, IgnoreUnavailable: new(true),
			ExpandWildcards: "open,closed,hidden",
			FilterPath:      []string{"*.aliases", "*.mappings._meta.lanternist", "*.settings.index.uuid", "*.settings.index.number_of_shards", "*.settings.index.history"},
		}, &some)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, some)
	}
	results := make([]map[string]indexState, len(views))
	for i := range results {
		results[i] = all
	}
	return results, nil
}

// own chooses the view's generations among the listed indices.
func (s *Store) own(listed map[string]indexState) (map[string]indexState, error) {
	states := map[string]indexState{}
	for name, state := range listed {
		if !s.names.owns(name) {
			continue
		}
		about := state.Mappings.Meta.Lanternist
		if about == nil || about.View != s.view || about.Format < 1 {
			return nil, foreignIndexError{sink.Fatalf(s.client.otherPrefix(),
				"%w: index %s was not made by this version of Lanternist for view %s", sink.ErrNameTaken, name, s.view), s}
		}
		if err := jsonrecord.Check(about.Format, indexFormat); err != nil { // only here, because views share a listing
			return nil, sink.Fatalf(s.client.otherPrefix(), "%w: index %s of view %s: %w", sink.ErrNameTaken, name, s.view, err)
		}
		s.saw(name, about.Hash)
		if _, live := state.Aliases[s.names.alias]; live {
			s.client.origins.Store(about.Hash, about.origin())
		}
		states[name] = state
	}
	s.noteLeftAliases(states)
	return states, nil
}

// foreignIndexError means that an index which is not Lanternist's has one of its names. A clone looks like that until its
// shard has started. A runner that the error has stopped starts again when that has changed.
type foreignIndexError struct {
	error
	store *Store
}

func (e foreignIndexError) Unwrap() error { return e.error }

// Corrected reports whether no other index has a name of the view, or that of the index of terms.
func (e foreignIndexError) Corrected(ctx context.Context) bool {
	listed, err := e.store.list(ctx)
	_, foreign := e.store.own(listed)
	_, foreignTerms := e.store.storedTerms(listed, math.MaxUint64)
	return errors.Join(err, foreign, foreignTerms, e.store.aliasIsOurs(listed)) == nil
}
