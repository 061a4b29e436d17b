package reads

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// fill makes the documents of a world the live generation of a store. It deletes every second id that has no row.
func (w *ruledWorld) fill(store sink.Store) {
	ctx, docs := w.t.Context(), w.rows.stored(w.view)
	generation, err := store.Create(ctx, sink.Info{Number: 1, Hash: w.view.Hash(), Definition: w.view.Stored(), Epoch: epoch, Created: time.Now()})
	must(w.t, err)
	for i := 0; i < ticketIDs; i += 2 {
		if _, ok := w.rows[strconv.Itoa(i)]; !ok {
			docs = append(docs, views.Document{ID: strconv.Itoa(i)})
		}
	}
	failures, err := generation.Write(ctx, sinkOffset, docs)
	if must(w.t, err); len(failures) > 0 {
		w.t.Fatal(failures[0].Err)
	}
	must(w.t, store.Promote(ctx, 1))
}

func inRedis(w *ruledWorld) *View {
	space := redisstack.Keys(w.t)
	client, err := cache.NewClient(cache.Config{URL: space.URL(), Prefix: space.Prefix()}, quiet)
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, client.Close()) })
	store := client.Store(w.view)
	w.fill(store)
	reader := cache.NewReader(store, func(_ context.Context, ids []string) ([]views.Document, event.Offset, error) {
		docs, err := w.rows.compose(w.view, ids)
		return docs, mirrorOffset, err
	})
	return &View{Definition: w.view, Cache: &CacheSink{Documents: reader, Projector: w}}
}

func inPostgres(w *ruledWorld) *View {
	client, err := postgres.NewClient(postgres.Config{URL: devstack.Postgres(w.t).URL()}, quiet)
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, client.Close()) })
	store := client.Store(w.view)
	w.fill(store)
	return &View{
		Definition: w.view, Postgres: w,
		Cache: &CacheSink{Documents: store.Documents(), Projector: w}, Search: &SearchSink{Documents: store.Searcher(), Projector: w},
	}
}

func inElasticsearch(w *ruledWorld) *View {
	cluster := devstack.Elasticsearch(w.t)
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, client.Close(context.Background())) })
	store := client.Store(w.view)
	w.fill(store)
	return &View{Definition: w.view, Search: &SearchSink{Documents: store, Projector: w}}
}

// ticketIDs bounds the ids of random tickets.
const ticketIDs = 60

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// visibleTickets returns tickets that Ada reads under withAlternatives. They are the same in both worlds.
func visibleTickets(random *rand.Rand) tickets {
	rows := tickets{}
	for _, i := range random.Perm(ticketIDs)[:ticketIDs/3] {
		t := adas(strconv.Itoa(i))
		t.Status, t.Revision = oneOf(random, "open", "done"), 1+random.IntN(3)
		t.Owner = oneOf(random, "ada", "bob")
		t.Note += randomWords(random)
		rows[t.ID] = t
	}
	return rows
}

// withHidden returns the visible tickets with other secrets, among random tickets of other owners.
func withHidden(random *rand.Rand, visible tickets) tickets {
	rows := maps.Clone(visible)
	for i := range ticketIDs {
		t, own := visible[strconv.Itoa(i)]
		if !own {
			t = foreign(strconv.Itoa(i))
			t.Status, t.Revision = oneOf(random, "open", "done", marker), 1+random.IntN(5)
			t.Note += randomWords(random)
			if random.IntN(2) == 0 {
				t.Tenant, t.Owner = "acme", marker
			}
			if random.IntN(5) == 0 {
				t = failed(t, oneOf(random, views.ErrEvaluate, views.ErrTooLarge))
			}
		}
		if t.Secret += randomWords(random); own || random.IntN(3) > 0 {
			rows[t.ID] = t
		}
	}
	return rows
}

// randomRead returns a request of a restricted caller. None of them waits.
func randomRead(random *rand.Rand) func(*ruledWorld) reply {
	caller, id := oneOf(random, "member", "member", "guest"), func() string { return strconv.Itoa(random.IntN(ticketIDs)) }
	token, waitFor := oneOf(random, "0/10", "0/10", "0/20"), oneOf(random, route.FromSink, route.FromMirror)
	query := url.Values{"wait": {"0s"}}
	sometimes := func(name, value string) {
		if random.IntN(3) == 0 {
			query.Set(name, value)
		}
	}
	sometimes("after", token)
	path, headers := "", []string{}
	switch kind := random.IntN(20); {
	case kind == 0:
		return func(w *ruledWorld) reply { return w.as(caller, "/v1/views") }
	case kind < 5:
		body := fmt.Sprintf(`{"token":%q,"wait":"0s","wait_for":%q,"ids":[%q,%q]}`, token, waitFor, id(), id())
		return func(w *ruledWorld) reply { return w.syncAs(caller, body) }
	case kind < 10:
		query.Set(oneOf(random, "status", "status", "status", "secret"), oneOf(random, "open", "done", strings.ToLower(marker)))
		query.Set("limit", strconv.Itoa(random.IntN(5)))
		sometimes("tenant", oneOf(random, "acme", "other"))
		sometimes("cursor", base64.RawURLEncoding.EncodeToString([]byte(id())))
	default:
		path, headers = "/"+id(), []string{"If-None-Match", oneOf(random, "*", `"1"`, `"1"`)}
		query.Set("wait_for", waitFor)
		sometimes("min_row_version", strconv.Itoa(1+random.IntN(4)))
		sometimes("min_version", oneOf(random, "10", "20"))
	}
	return func(w *ruledWorld) reply { return w.as(caller, path+"?"+query.Encode(), headers...) }
}

// TestNonInterference sends the same requests to two servers whose data differ only in what the callers may not see.
// The answers must be equal, and must not have the marker of the hidden data.
func TestNonInterference(t *testing.T) {
	seed := testplan.Seed(t)
	for name, sink := range map[string]ticketSink{"memory": inMemory, "redis": inRedis, "postgres": inPostgres, "elasticsearch": inElasticsearch} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			visible := visibleTickets(random)
			one, two := newRuledWorld(t, sink, withHidden(random, visible)), newRuledWorld(t, sink, withHidden(random, visible))
			one.setRules(t, withAlternatives(ticketRules))
			two.rules.Store(one.rules.Load())
			statuses := map[int]int{}
			for range 400 {
				ask := randomRead(random)
				a, b := ask(one), ask(two)
				if a.observed() != b.observed() || strings.Contains(a.observed(), marker) {
					t.Fatalf("%s:\none %s\ntwo %s", a.Request.URL, a.observed(), b.observed())
				}
				statuses[a.StatusCode]++
			}
			if statuses[200] == 0 || statuses[404] == 0 || statuses[504] == 0 || statuses[500]+statuses[503] > 0 {
				t.Errorf("the answers by status: %v", statuses)
			}
			one.wantExactly(visible)
			if one.server.views.Own("tickets").Search != nil {
				wantSameSearches(t, random, one, two, visible)
			}
		})
	}
}

// wantExactly checks that the member reads these tickets and no others.
func (w *ruledWorld) wantExactly(visible tickets) {
	for i := range ticketIDs {
		_, own := visible[strconv.Itoa(i)]
		w.as("member", "/"+strconv.Itoa(i)).want(w.t, map[bool]int{true: 200, false: 404}[own])
	}
	if w.server.views.Own("tickets").Cache != nil {
		found := slices.Concat(append(w.pagesOf("member", "?status=open&limit=3"), w.pagesOf("member", "?status=done&tenant=acme&limit=2")...)...)
		slices.Sort(found)
		wantSame(w.t, "all pages", fmt.Sprint(found), fmt.Sprint(slices.Sorted(maps.Keys(visible))))
	}
}
