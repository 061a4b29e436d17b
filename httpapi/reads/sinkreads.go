package reads

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"runtime/debug"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

const (
	// sinkPatience is how long a read that may compose waits for an answer of the sink before it tries the mirror, too.
	sinkPatience = 25 * time.Millisecond
	// sinkReadsMax bounds the reads that run in the background.
	sinkReadsMax = 1024
)

// sinkRead reads the documents of a request from a sink that has reached a position. Its error is a Problem.
type sinkRead func(ctx context.Context, pos position) ([]document, error)

// sinkReads runs reads of sinks in the background, so that a request can be answered while its sink hangs. Such a read
// is not canceled with its request: its timeout opens the sink's circuit, and a slow sink keeps its connections.
type sinkReads struct {
	log      *slog.Logger
	patience time.Duration
	places   chan struct{} // has an element for each read that runs
	running  sync.WaitGroup
	ctx      context.Context
	cancel   context.CancelFunc
}

func newSinkReads(log *slog.Logger) *sinkReads {
	s := &sinkReads{log: log, patience: sinkPatience, places: make(chan struct{}, sinkReadsMax)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// pendingRead is a read in the background. docs and err are set when done is closed.
type pendingRead struct {
	done   chan struct{}
	usable chan struct{} // closed when the read has ended, unless the sink has failed
	docs   []document
	err    error
}

// start begins a read, and returns when it has ended or taken longer than the patience. It returns nil if too many run.
func (s *sinkReads) start(read sinkRead, pos position) *pendingRead {
	if !tryToSend(s.places) {
		return nil
	}
	p := &pendingRead{done: make(chan struct{}), usable: make(chan struct{})}
	s.running.Go(func() {
		defer func() {
			if cause := recover(); cause != nil { // as in a handler, it must not end the daemon
				s.log.Error("read of a sink panicked", "panic", cause, "stack", string(debug.Stack()))
				p.err = route.NewProblem(route.CodeInternalError, "the sink cannot be read; see the log")
			}
			<-s.places
			if !sinkFailed(p.err) {
				close(p.usable)
			}
			close(p.done)
		}()
		p.docs, p.err = read(s.ctx, pos)
	})
	select {
	case <-p.done:
	case <-time.After(s.patience):
	}
	return p
}

// stop cancels the reads and waits for their end. No request may be running.
func (s *sinkReads) stop() {
	s.cancel()
	s.running.Wait()
}

// sinkFailed reports whether the error of a sinkRead means that the sink is unavailable, or has refused a document.
func sinkFailed(err error) bool {
	p, ok := errors.AsType[*route.Problem](err)
	return ok && p.Status >= http.StatusInternalServerError
}
