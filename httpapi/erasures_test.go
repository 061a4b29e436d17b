package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestErasures(t *testing.T) {
	newWorld(t, nil).do(http.MethodPost, "/v1/erasures?kind=customer&id=anneke").want(t, http.StatusNotImplemented)

	w := newWorld(t, func(_ *route.Config, parts *Parts) {
		store, err := keys.Open(keys.Config{Dir: t.TempDir(), Master: make([]byte, keys.MasterBytes)})
		must(t, err)
		t.Cleanup(func() { must(t, store.Close()) })
		kv, err := control.OpenPebble(t.TempDir(), quiet)
		must(t, err)
		t.Cleanup(func() { must(t, kv.Close()) })
		_, err = store.Of([]byte(privacy.Subject{Kind: "customer", ID: "anneke"}.Name()))
		must(t, err)
		parts.Erasures = erasure.New(erasure.Parts{
			Rules: privacy.Rules{"customer": nil}, Keys: store, Control: kv, Journal: parts.Journal, Mirror: parts.Mirror,
			Between: func(ctx context.Context, f func(context.Context) error) error { return f(ctx) },
			Stores:  []erasure.Store{{Name: "dead letters", Eraser: erasure.Letters{Letters: parts.Letters, Control: kv, Chosen: func(*deadletter.Letter) bool { return true }}}},
		}, quiet)
	})
	w.get("/v1/erasures").want(t, http.StatusNotFound)
	if p := w.do(http.MethodPost, "/v1/erasures?kind=order&id=anneke").want(t, http.StatusUnprocessableEntity).problem(t); len(p.Errors) != 1 || !strings.Contains(p.Errors[0].Message, `"order"`) {
		t.Errorf("of an unknown kind: %+v", p)
	}
	for i, dry := range []bool{true, false, true} {
		r := w.do(http.MethodPost, fmt.Sprintf("/v1/erasures?kind=customer&id=anneke&dry_run=%t", dry)).want(t, http.StatusAccepted).header(t, "Location", "/v1/erasures")
		e := into[wire.Erasure](t, r)
		devstack.Eventually(t, 10*time.Second, func() error {
			if e = into[wire.Erasure](t, w.get("/v1/erasures").want(t, http.StatusOK)); e.State == wire.JobRunning {
				return fmt.Errorf("%d of %d batches", e.Batches, e.BatchesTotal)
			}
			return nil
		})
		if e.State != wire.JobDone || e.DryRun != dry || e.ID != "anneke" || e.Keys != []int{1, 1, 0}[i] || len(e.Stores) != 2 || e.Stores[1].Counts[0].What != "payloads" {
			t.Errorf("dry run %t: %+v", dry, e)
		}
	}
	if j := w.server.Jobs(); len(j) != 1 || strings.Contains(fmt.Sprint(j), "anneke") {
		t.Errorf("jobs say who was erased: %+v", j)
	}
}
