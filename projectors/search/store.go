package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Store stores the documents of one view in Elasticsearch, by one definition of the view (see Redefined). It implements
// sink.Store, and answers searches on the live generation. It is safe for concurrent use.
type Store struct {
	client   *Client
	view     string
	names    viewNames
	index    indexDefinition
	fields   *query.Catalog
	ruled    *views.View // nil unless it is prepared for restricted searches
	nameFail error       // the view's name cannot be an index name

	storesIDs bool         // documents have idMember
	terms     *termsWriter // nil without a text section
	keys      *keysWriter  // nil if no field has keys

	companions *companionWriter // nil if no field has one

	hash     string // of the definition; "" if it is unknown
	binding  string // of the definition
	outdated bool   // see views.View.Outdated
	*sharedState

	prepared atomic.Int64 // number of the generation that has the settings of a live one; 0 is none
}

var (
	_ sink.Store      = (*Store)(nil)
	_ sink.Generation = (*Generation)(nil)
)

func newStore(c *Client, view string, fields []views.Field, options *views.SearchOptions) *Store {
	if options == nil {
		options = &views.SearchOptions{}
	}
	index := defineIndex(fields, options, c.cfg.GCDeletes)
	s := &Store{
		client: c,
		view:   view,
		names:  newViewNames(c.cfg.Prefix, view),
		index:  index,
		fields: newCatalog(index.properties, options.Dynamic == "true" || options.Dynamic == "runtime"),
	}
	markLists(&s.fields.Index, fields, false)
	markCompared(&s.fields.Index, fields)
	s.sharedState = newHome(newVisibility(c, s.names.alias))
	if !validIndexName.MatchString(view) {
		s.nameFail = sink.Fatalf("rename the view",
			"view %q cannot be an index name: want lower case letters, digits, _ . and -", view)
	}
	return s
}

// Pushbacks implements sink.Store: how often the cluster had no room for documents (429,
// es_rejected_execution_exception, 503), in all stores of the client.
func (s *Store) Pushbacks() uint64 { return s.client.pushbacks.Load() }

// Generations implements sink.Store.
func (s *Store) Generations(ctx context.Context) ([]sink.Info, error) {
	if s.nameFail != nil {
		return nil, s.nameFail
	}
	listed, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	states, err := s.own(listed)
	if err != nil {
		return nil, err
	}
	if err := s.aliasIsOurs(listed); err != nil {
		return nil, err
	}
	infos, live := make([]sink.Info, 0, len(states)), 0
	for _, state := range states {
		info := state.Mappings.Meta.Lanternist.Info
		if _, info.Live = state.Aliases[s.names.alias]; info.Live {
			live++
		}
		infos = append(infos, info)
	}
	for i := range infos { // a restore may bring the alias back to an older index; the runner then promotes the newest
		infos[i].Live = infos[i].Live && live == 1
	}
	slices.SortFunc(infos, func(a, b sink.Info) int { return cmp.Compare(a.Number, b.Number) })
	return infos, nil
}

// Check asks Elasticsearch whether it would create the view's index: unknown types, analyzers and settings are
// found without creating anything. The user needs the right to simulate index templates (manage_index_templates).
func (s *Store) Check(ctx context.Context) error {
	if s.nameFail != nil {
		return s.nameFail
	}
	definition := s.index.request(s.names.generation(1).writer, meta{Format: indexFormat, View: s.view})
	template := object{"settings": definition["settings"], "mappings": definition["mappings"]}
	err := negotiate(template, s.index.own, func(index object) error {
		body := object{
			"index_patterns": []string{s.names.alias + "-check"},
			"priority":       math.MaxInt32, // overrides the templates of others
			"template":       index,
		}
		return s.client.do(ctx, esapi.IndicesSimulateTemplateRequest{Body: jsonBody{body}}, nil)
	})
	if status, ok := errors.AsType[*statusError](err); ok && status.status == http.StatusBadRequest {
		return sink.Fatalf(hintRequest, "search section of view %s: %s", s.view, cmp.Or(status.root, status.reason))
	}
	if err != nil {
		return fmt.Errorf("check search section of view %s: %w", s.view, classify(err))
	}
	return nil
}

// Open implements sink.Store.
func (s *Store) Open(ctx context.Context, number int) (sink.Generation, error) {
	state, err := s.state(ctx, number)
	if err != nil {
		return nil, err
	}
	g, term := s.generation(number), s.term.Load()
	if _, ok := state.Aliases[g.names.writer]; !ok { // the index is new, or a snapshot came without it
		if err := s.change(ctx, addAlias(g.names.index, g.names.writer, true)); err != nil {
			return nil, fmt.Errorf("open %s: %w", g.names.index, classify(err))
		}
	}
	if err := s.loadRanks(ctx, g, *state.Mappings.Meta.Lanternist); err != nil {
		return nil, fmt.Errorf("open %s: %w", g.names.index, err)
	}
	r, err := s.client.readRecord(ctx, g.names.index)
	if err != nil {
		return nil, err
	}
	_, live := state.Aliases[s.names.alias]
	intact := func(last *marks) bool { return last.foundIn(r, last.expected()) }
	g.home, g.session = state.home(), s.sessions.Open(sink.Info{Number: number, Live: live}, "", term, newMarks(term, r), intact)
	return g, nil
}

// state reads one generation's index.
func (s *Store) state(ctx context.Context, number int) (indexState, error) {
	if s.nameFail != nil {
		return indexState{}, s.nameFail
	}
	states, err := s.heldStates(ctx)
	if err != nil {
		return indexState{}, err
	}
	state, ok := states[s.names.generation(number).index]
	if !ok {
		return indexState{}, fmt.Errorf("open %s: %w", s.names.generation(number).index, sink.ErrNoGeneration)
	}
	return state, nil
}

// generation returns a generation without a session, which cannot be written.
func (s *Store) generation(number int) *Generation {
	g := &Generation{store: s, names: s.names.generation(number)}
	g.names.writer = writerAlias(g.names.index, s.term.Load())
	return g
}

// Prepare implements sink.Preparer. A promotion then only has to refresh what was written since, and the index
// has its replicas, as far as the cluster has nodes for them.
func (s *Store) Prepare(ctx context.Context, number int) error {
	g := s.generation(number)
	if err := s.checkTerm(ctx, s.term.Load()); err != nil {
		return fmt.Errorf("prepare promotion of %s: %w", g.names.index, err)
	}
	if err := s.goLive(ctx, g); err != nil {
		return fmt.Errorf("prepare promotion of %s: %w", g.names.index, err)
	}
	if err := s.client.refresh(ctx, g.names.index); err != nil {
		return fmt.Errorf("prepare promotion of %s: refresh: %w", g.names.index, classify(err))
	}
	if err := s.awaitCopies(ctx, g); err != nil {
		return fmt.Errorf("prepare promotion of %s: wait for its copies: %w", g.names.index, err)
	}
	s.prepared.Store(int64(number))
	return nil
}

// awaitCopies waits while copies of an index are being made.
func (s *Store) awaitCopies(ctx context.Context, g *Generation) error {
	for {
		err := s.client.do(ctx, esapi.ClusterHealthRequest{
			Index: []string{g.names.index}, WaitForNoInitializingShards: new(true), Timeout: s.client.cfg.Timeout / 2,
		}, nil)
		if statusOf(err) == http.StatusRequestTimeout {
			continue // they are not finished
		}
		if err != nil && !isManaged(err) {
			return classify(err)
		}
		return nil
	}
}

// Promote implements sink.Store. The index is refreshed first, so that the first reader sees every document.
func (s *Store) Promote(ctx context.Context, number int) error {
	if s.nameFail != nil {
		return s.nameFail
	}
	states, err := s.heldStates(ctx)
	if err != nil {
		return err
	}
	g := s.generation(number)
	state, ok := states[g.names.index]
	if !ok {
		return fmt.Errorf("promote %s: %w", g.names.index, sink.ErrNoGeneration)
	}
	if s.prepared.Load() != int64(number) {
		if err := s.goLive(ctx, g); err != nil {
			return fmt.Errorf("promote %s: %w", g.names.index, err)
		}
	}
	if err := s.client.refresh(ctx, g.names.index); err != nil {
		return fmt.Errorf("promote %s: refresh: %w", g.names.index, classify(err))
	}
	faultpoint.Hit("search", "promote", "refreshed")
	s.promoting.Lock()
	defer s.promoting.Unlock()
	about := state.Mappings.Meta.Lanternist
	s.begin(s, g.names.index)
	err = s.sessions.Promote(number, func() error { return s.moveAliases(ctx, states, g.names.index) })
	if err == nil {
		s.client.origins.Store(about.Hash, about.origin())
	}
	s.end(s, err)
	if isKind(err, "invalid_alias_name_exception") { // an index of that name was created after the view's indices were listed
		if listed, listErr := s.list(ctx); listErr == nil {
			err = cmp.Or(s.aliasIsOurs(listed), err)
		}
	}
	if err != nil {
		return fmt.Errorf("promote %s: %w", g.names.index, classify(err))
	}
	return nil
}

// Retire implements sink.Store.
func (s *Store) Retire(ctx context.Context, number int) error {
	state, err := s.state(ctx, number)
	if errors.Is(err, sink.ErrNoGeneration) {
		return nil
	}
	if err != nil {
		return err
	}
	index := s.names.generation(number).index
	if _, live := state.Aliases[s.names.alias]; live {
		return fmt.Errorf("retire %s: %w", index, sink.ErrLive)
	}
	if err := s.deleteIndex(ctx, index); err != nil {
		return fmt.Errorf("retire %s: %w", index, err)
	}
	s.ranks.Delete(index)
	return nil
}

// deleteIndex deletes an index of the view, if the view has the store's term. A missing index is no error.
func (s *Store) deleteIndex(ctx context.Context, index string) (err error) {
	if s.term.Load() == 0 {
		err = s.client.do(ctx, esapi.IndicesDeleteRequest{Index: []string{index}}, nil)
	} else {
		err = s.change(ctx, aliasAction{"remove_index": {"index": index}})
	}
	if isKind(err, "index_not_found_exception") {
		return nil
	}
	return classify(err)
}
