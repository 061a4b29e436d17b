package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Fits implements sink.Store.
func (s *Store) Fits(earlier sink.Store) bool {
	other, ok := earlier.(*Store)
	return ok && reflect.DeepEqual(s.indexFor(s.hash), other.indexFor(s.hash)) && s.keys.keepsOrder(other.keys)
}

// Relabel implements sink.Store. It changes the index through the writers' alias, which a higher term
// removes.
func (s *Store) Relabel(ctx context.Context, earlier sink.Store, info sink.Info) error {
	state, err := s.state(ctx, info.Number)
	if errors.Is(err, sink.ErrNoGeneration) {
		return fmt.Errorf("%w: %w", err, sink.ErrLost)
	} else if err != nil {
		return err
	}
	about := *state.Mappings.Meta.Lanternist
	about.Origin = about.origin()
	about.Hash, about.Binding, about.Definition, about.Epoch, about.Behavior = info.Hash, info.Binding, info.Definition, info.Epoch, info.Behavior
	s.client.origins.Store(s.hash, about.Origin)
	about.Ranks = s.keys.extend(about.Ranks)
	g := s.generation(info.Number)
	if err := s.storeMeta(ctx, g, about); err != nil {
		return fmt.Errorf("relabel %s: %w", g.names.index, err)
	}
	s.saw(g.names.index, s.hash)
	if other, ok := earlier.(*Store); ok {
		s.succeed(other)
	}
	return nil
}

// storeMeta replaces the _meta of an index. Later writes use its ranks.
func (s *Store) storeMeta(ctx context.Context, g *Generation, about meta) error {
	var answer struct {
		Acknowledged bool `json:"acknowledged"`
	}
	body := object{"_meta": object{"lanternist": about}}
	err := s.client.do(ctx, esapi.IndicesPutMappingRequest{Index: []string{g.names.writer}, Body: jsonBody{body}}, &answer)
	if err == nil && !answer.Acknowledged {
		err = errNotAcknowledged
	}
	if err != nil {
		return g.explain(ctx, classify(err))
	}
	s.ranks.Store(g.names.index, about.Ranks)
	return nil
}

// succeed makes the store answer the searches and cursors of an earlier one with the same mapping.
func (s *Store) succeed(earlier *Store) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for hash, other := range s.stores {
		if other.hash == earlier.hash {
			s.stores[hash] = s
		}
	}
	s.live, s.asked = s, s.visible.moves()
}

// origin returns the hash in the name of the index's idField.
func (m *meta) origin() string { return cmp.Or(m.Origin, m.Hash) }

// origin returns meta.origin of the indices of the store's definition. A rebuild keeps that of the live index, so
// searches can sort both.
func (s *Store) origin() string {
	if hash, ok := s.client.origins.Load(s.hash); ok {
		return hash.(string)
	}
	return s.hash
}
