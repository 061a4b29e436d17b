package search

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// createAtOnce is how many indices are created at the same time, over all views of a cluster. Elasticsearch creates
// them one after the other, but starts the shards of several at once. If hundreds were requested at once, most would
// time out.
const createAtOnce = 16

// errNotAcknowledged is returned if an index will exist soon, or exists on some nodes only.
var errNotAcknowledged = errors.New("the cluster did not acknowledge the index in time")

// Create implements sink.Store. It creates index, mapping, identity and writers' alias in one step. If an earlier
// call timed out and Elasticsearch created the index later, a repeated call takes over that index.
//
// The creation of an index takes no condition. So a store with a term adds the alias in a second step, which does. A
// process that is replaced between the two leaves an empty index, which its successor removes as half built.
func (s *Store) Create(ctx context.Context, info sink.Info) (sink.Generation, error) {
	if s.nameFail != nil {
		return nil, s.nameFail
	}
	if info.Created.IsZero() {
		info.Created = time.Now().UTC()
	}
	info.Live = false
	s.prepared.CompareAndSwap(int64(info.Number), 0)
	g := s.generation(info.Number)
	select {
	case s.client.creating <- struct{}{}:
		defer func() { <-s.client.creating }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	err := s.checkTerm(ctx, s.term.Load())
	if err == nil {
		err = s.create(ctx, g, info)
	}
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", g.names.index, classify(err))
	}
	s.ranks.Store(g.names.index, s.keys.extend(nil))
	opened, err := s.Open(ctx, info.Number)
	if err == nil {
		opened.(*Generation).Sending(0)
	}
	return opened, err
}

func (s *Store) create(ctx context.Context, g *Generation, info sink.Info) error {
	origin, about := s.origin(), meta{Format: indexFormat, View: s.view, Info: info}
	about.Ranks = s.keys.extend(nil)
	if origin != s.hash {
		about.Origin = origin
	}
	body := s.indexFor(origin).filling(g.names.writer, about)
	if s.term.Load() != 0 {
		delete(body, "aliases")
	}
	send := func(index object) error { return s.client.createIndex(ctx, g.names.index, index) }
	err := negotiate(body, s.index.own, send)
	if !isKind(err, "resource_already_exists_exception") {
		return err
	}
	there, err := s.state(ctx, info.Number)
	if err == nil && sameInfo(there.Mappings.Meta.Lanternist.Info, info) {
		return nil
	}
	if err != nil && !errors.Is(err, sink.ErrNoGeneration) {
		return err
	}
	if err := s.Retire(ctx, info.Number); err != nil { // a crash left it
		return err
	}
	return negotiate(body, s.index.own, send)
}

func (c *Client) createIndex(ctx context.Context, index string, body any) error {
	var answer struct {
		Acknowledged bool `json:"acknowledged"`
	}
	err := c.do(ctx, esapi.IndicesCreateRequest{Index: index, Body: jsonBody{body}}, &answer)
	if err == nil && !answer.Acknowledged {
		return errNotAcknowledged
	}
	return err
}

// sameInfo reports whether two descriptions are of the same generation. They include the time of the request, to the
// nanosecond.
func sameInfo(a, b sink.Info) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && string(x) == string(y)
}
