package httpapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/views/plan"
)

func TestLobbyRepeatsEachKindOfWaitingRead(t *testing.T) {
	for request, body := range map[string]string{
		"GET /v1/views/orders/1": "", "GET /v1/folds/cart/1": "", "GET /v1/events/wait": "", "POST /v1/views/orders/sync": `{"token": "0/1"}`,
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg := route.Config{MaxWait: time.Hour, Reopens: func() bool { return true }}
			l := &Lobby{cfg: cfg, starting: http.NotFoundHandler(), http: &http.Server{ReadHeaderTimeout: lobbyWait}, ended: t.Context()}
			begin := func(name string, leaves bool) {
				l.set(&Server{cfg: &cfg, handlers: newHandlerGroup(t.Context()), handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					read, err := io.ReadAll(r.Body)
					if leaves {
						cfg.LeaveIfReopening(r.Context())
					}
					if _, writing := w.Write(append([]byte(name), read...)); err != nil || writing != nil {
						t.Error(err, writing)
					}
				})})
			}
			begin("first", true)
			w := httptest.NewRecorder()
			method, path, _ := strings.Cut(request, " ")
			go l.serve(w, httptest.NewRequestWithContext(t.Context(), method, path+"?wait=2m", strings.NewReader(body)))
			<-time.After(2 * lobbyWait)
			begin("second", false)
			synctest.Wait()
			if w.Body.String() != "second"+body {
				t.Errorf("%s: status %d with %s", request, w.Code, w.Body)
			}
		})
	}
}

// failingBegin prepares changes whose Begin fails.
type failingBegin struct{ endlessChanges }

func (c *failingBegin) Prepare(ctx context.Context, o plan.Options) (*Change, error) {
	change, err := c.endlessChanges.Prepare(ctx, o)
	change.Begin = func(context.Context) error { return errors.New("the store has not answered") }
	return change, err
}

func TestApplyThatHasBegunDoesNotClaimThatNothingChanged(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, p *Parts) { p.Changes = &failingBegin{} })
	p := into[route.Problem](t, w.do(http.MethodPost, "/v1/apply").want(t, http.StatusServiceUnavailable))
	if !strings.HasPrefix(p.Detail, "a part of the change may be in force") {
		t.Error(p.Detail)
	}
}

// deadlineRecorder records the write deadline of an answer.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (d *deadlineRecorder) SetWriteDeadline(t time.Time) error {
	d.deadline = t
	return nil
}

func TestAnswerToApplyHasNoDeadline(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, p *Parts) { p.Changes = &endlessChanges{} })
	answer := &deadlineRecorder{httptest.NewRecorder(), time.Now()}
	w.server.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost/v1/apply?dry_run=true", nil))
	if answer.Code != http.StatusOK || !answer.deadline.IsZero() {
		t.Errorf("status %d with the deadline %v", answer.Code, answer.deadline)
	}
}
