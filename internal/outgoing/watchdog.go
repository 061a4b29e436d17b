package outgoing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"
)

// silenceMax is how long a request may make no progress.
const silenceMax = 2 * time.Minute

// ErrSilent ends a request that makes no progress. Do not repeat such a request, because its caller has waited long.
var ErrSilent = errors.New("the server has sent and received nothing")

// WatchedClient returns a client whose requests may take as long as their contents need. A request fails with ErrSilent
// if the server is silent for two minutes.
func WatchedClient(transport http.RoundTripper) *http.Client {
	return Options{}.ClientOver(watchedTransport{transport})
}

type watchedTransport struct{ next http.RoundTripper }

func (t watchedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := newWatchdog(r.Context())
	r = r.WithContext(w.ctx)
	w.watchRequest(r)
	answer, err := t.next.RoundTrip(r)
	if err != nil {
		w.stop()
		return nil, w.explain(err)
	}
	w.watchAnswer(answer)
	return answer, nil
}

// watchdog cancels a request whose server is silent. Each part that is sent or received renews the deadline. The time
// between the caller's reads of the answer does not count.
type watchdog struct {
	ctx    context.Context // of the request
	cancel context.CancelCauseFunc
	timer  *time.Timer

	mu       sync.Mutex
	answered bool // the transport may still read the request's body, which must not start the timer
}

// newWatchdog starts the deadline. The caller calls stop, or closes the body that watchAnswer has wrapped.
func newWatchdog(ctx context.Context) *watchdog {
	w := &watchdog{}
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	w.timer = time.AfterFunc(silenceMax, func() { w.cancel(fmt.Errorf("%w for %v", ErrSilent, silenceMax)) })
	return w
}

func (w *watchdog) stop() {
	w.pause()
	w.cancel(nil)
}

func (w *watchdog) pause() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answered = true
	w.timer.Stop()
}

// explain replaces the error of a request that the watchdog has cancelled.
func (w *watchdog) explain(err error) error {
	if cause := context.Cause(w.ctx); err != nil && errors.Is(cause, ErrSilent) {
		return cause
	}
	return err
}

// watchRequest renews the deadline whenever a part of the request's body is sent.
func (w *watchdog) watchRequest(r *http.Request) {
	if r.Body == nil || r.Body == http.NoBody {
		return
	}
	r.Body = sentBody{r.Body, w}
	if open := r.GetBody; open != nil {
		r.GetBody = func() (io.ReadCloser, error) {
			body, err := open()
			return sentBody{body, w}, err
		}
	}
}

// watchAnswer limits each read of the answer's body.
func (w *watchdog) watchAnswer(answer *http.Response) {
	w.pause()
	answer.Body = receivedBody{answer.Body, w}
}

type sentBody struct {
	io.ReadCloser
	watchdog *watchdog
}

func (b sentBody) Read(p []byte) (int, error) {
	w := b.watchdog
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.answered {
		w.timer.Reset(silenceMax)
	}
	return b.ReadCloser.Read(p)
}

type receivedBody struct {
	io.ReadCloser
	watchdog *watchdog
}

func (b receivedBody) Read(p []byte) (int, error) {
	b.watchdog.timer.Reset(silenceMax)
	defer b.watchdog.timer.Stop()
	n, err := b.ReadCloser.Read(p)
	return n, b.watchdog.explain(err)
}

func (b receivedBody) Close() error {
	defer b.watchdog.stop()
	return b.ReadCloser.Close()
}
