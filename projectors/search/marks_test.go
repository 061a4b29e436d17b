package search

import (
	"errors"
	"maps"
	"math/rand/v2"
	"net/http"
	"reflect"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinkcopy"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// SaveIndices returns a function that puts the present indices of a store's client back.
func SaveIndices(t *testing.T, s *Store) func() {
	return sinkcopy.Elasticsearch(t, s.client.cfg.URLs[0], s.client.cfg.Prefix)
}

// modelIndex is a state of an index: its cells, and the requests that it has applied.
type modelIndex struct {
	cells   cells
	applied map[mark]bool
}

func (x modelIndex) clone() modelIndex { return modelIndex{maps.Clone(x.cells), maps.Clone(x.applied)} }

// Requests overlap and lose their answers, and the index goes back. A check passes exactly if the index has every request
// that was acknowledged when its expectation was taken.
func TestMarksShowEveryLoss(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for range 2000 {
		m, index := newMarks(1, &record{}), modelIndex{cells{}, map[mark]bool{}}
		states := []modelIndex{index.clone()}
		var sent []*stamp
		var acknowledged, promised []mark
		var expected []mark
		for lost := false; !lost && len(states) < 12; {
			switch i := random.IntN(max(1, len(sent))); random.IntN(12) {
			case 0:
				states = append(states, index.clone())
			case 1:
				if len(states) > 6 {
					index = states[len(states)-1-random.IntN(2)].clone()
				}
			case 2:
				expected, promised = m.expected(), slices.Clone(acknowledged)
			case 3, 4, 5, 6:
				sent = append(sent, m.begin())
			default:
				if len(sent) == 0 {
					continue
				}
				s := sent[i]
				sent = slices.Delete(sent, i, i+1)
				index.cells[s.cell], index.applied[s.mark] = s.mark, true
				if answered := random.IntN(4) > 0; answered {
					s.found = index.cells.have(s.expected, m.session)
					if lost = !s.found; s.found {
						acknowledged = append(acknowledged, s.mark)
					}
				}
				m.end(s)
			}
			whole := !slices.ContainsFunc(promised, func(m mark) bool { return !index.applied[m] })
			if passes := index.cells.have(expected, m.session); passes && !whole || !passes && len(states) <= 6 {
				t.Fatalf("the check gives %t for cells %v and the expected marks %v", passes, index.cells, expected)
			}
		}
	}
}

// The index goes back between the check before a checkpoint and its request.
func TestCheckpointOverAnOlderIndexIsNotUsed(t *testing.T) {
	t.Parallel()
	s, g := orders(t, client(t))
	restore := SaveIndices(t, s)
	put(t, g, 5, doc("1", `{}`))
	restore()
	w := g.(*Generation).newWrite(5, nil)
	w.checkpoint = &sink.Checkpoint{Offset: 5}
	if _, _, err := w.send(t.Context(), &chunk{}); !errors.Is(err, sink.ErrLost) {
		t.Errorf("save: %v", err)
	}
	wantCheckpointUsed(t, s, false)
}

// A snapshot copies each shard at its own time.
func TestCheckpointOfRestoredShardsIsNotUsed(t *testing.T) {
	t.Parallel()
	s := newStore(client(t), "orders", orderFields(), &views.SearchOptions{Settings: map[string]any{"number_of_shards": 2}})
	if err := live(t, s, 1).SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 5}); err != nil {
		t.Fatal(err)
	}
	index := "/" + s.names.generation(1).index
	raw(t, s.client, http.MethodPost, index+"/_close", nil, nil)
	raw(t, s.client, http.MethodPost, index+"/_open?wait_for_active_shards=1", nil, nil)
	wantCheckpointUsed(t, s, true)
	SaveIndices(t, s)()
	wantCheckpointUsed(t, s, false)
}

func wantCheckpointUsed(t *testing.T, s *Store, want bool) {
	t.Helper()
	g, err := s.Open(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, found, err := g.Checkpoint(t.Context()); found != want || err != nil {
		t.Errorf("checkpoint: %t, %v; want %t", found, err, want)
	}
}

// An update merges objects, so a member that a checkpoint leaves out would keep its old value.
func TestCheckpointReplacesTheOneBefore(t *testing.T) {
	t.Parallel()
	_, g := orders(t, client(t))
	for _, cp := range []sink.Checkpoint{
		{Offset: 1, Served: true, Repaired: 1, Stale: &sink.Stale{Branches: []string{"a", "b"}, Foreign: []string{"a"}}},
		{Offset: 2, Stale: &sink.Stale{Branches: []string{"b"}}},
		{Offset: 3},
	} {
		if err := g.SaveCheckpoint(t.Context(), cp); err != nil {
			t.Fatal(err)
		}
		if got, _, err := g.Checkpoint(t.Context()); err != nil || !reflect.DeepEqual(got, cp) {
			t.Errorf("got %+v, %v; want %+v", got, err, cp)
		}
	}
}

// A snapshot from before a promotion is restored with its aliases.
func TestAliasOnTwoGenerations(t *testing.T) {
	t.Parallel()
	s, _ := orders(t, client(t))
	live(t, s, 2)
	if err := s.client.updateAliases(t.Context(), addAlias(s.names.generation(1).index, s.names.alias, false)); err != nil {
		t.Fatal(err)
	}
	if infos, err := s.Generations(t.Context()); err != nil || infos[0].Live || infos[1].Live {
		t.Errorf("generations: %+v, %v", infos, err)
	}
	if _, err := s.Create(t.Context(), sink.Info{Number: 1}); !errors.Is(err, sink.ErrLost) {
		t.Errorf("create over a restored generation: %v", err)
	}
	if err := s.Promote(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	if infos, err := s.Generations(t.Context()); err != nil || infos[0].Live || !infos[1].Live {
		t.Errorf("generations after the promotion: %+v, %v", infos, err)
	}
}
