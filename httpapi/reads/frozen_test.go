package reads

import (
	"errors"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/apitest"
)

// A view as of a moment may be of another server, or of an earlier timeline. Then it reflects no position of the
// present epoch, not even a lower one.
func TestFrozenViewOfAnotherEpoch(t *testing.T) {
	w := newWorld(t, nil)
	for of, status := range map[string]int{epoch: 0, "7300000000000000001-1": http.StatusConflict} {
		f := &Frozen{view: &asof.View{Name: "then", View: "orders", Epoch: of, LSN: 5 << 32}}
		pos, err := w.server.wait.reachFrozen(t.Context(), f, Freshness{After: "0/3000000"}, 0)
		refused, _ := errors.AsType[*route.Problem](err)
		if (refused == nil) != (status == 0) || refused != nil && refused.Status != status {
			t.Errorf("epoch %s: %v", of, err)
		}
		if token, err := route.ParseToken(pos.headers().Position); err != nil || token.Epoch != of {
			t.Errorf("its position is %+v, %v", token, err)
		}
	}
}

func TestFrozenViewIsReadFromTheSameSinksAsALiveOne(t *testing.T) {
	redis, err := cache.NewClient(cache.Config{URL: "redis://127.0.0.1:1"}, quiet) // nothing connects
	must(t, err)
	defer redis.Close()
	definition := apitest.Compile(t, apitest.OrdersYAML+"postgres: {}\n")
	for _, c := range []struct {
		stores        map[string]sink.Store
		byID, byWords string
	}{
		{map[string]sink.Store{"postgres": &postgres.Store{}, "search": &search.Store{}}, "postgres", "search"},
		{map[string]sink.Store{"postgres": &postgres.Store{}, "cache": redis.Store(definition)}, "cache", "postgres"},
	} {
		for range 100 { // a map has another order each time
			v, err := NewFrozen(&asof.View{Definition: definition, Stores: c.stores})
			must(t, err)
			if byID, byWords := v.Cache.Projector.Status().Sink, v.Search.Projector.Status().Sink; byID != c.byID || byWords != c.byWords {
				t.Fatalf("read from %s and searched in %s, want %s and %s", byID, byWords, c.byID, c.byWords)
			}
		}
	}
}
