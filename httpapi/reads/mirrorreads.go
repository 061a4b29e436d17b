package reads

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// sinkHeadStart is how long a read waits for the sink before it may compose. A sink that keeps up answers within it,
// and reading it costs less.
const sinkHeadStart = 10 * time.Millisecond

// The outcomes of an attempt to compose, as labels of a metric.
const (
	outcomeComposed    = "composed"
	outcomeFailed      = "failed"
	outcomeTooLarge    = "too_large"
	outcomeUnavailable = "unavailable"
)

// composingProjector is a Projector that can compose documents for a reader. A *projectors.Runner is one; a view as of
// a moment has none.
type composingProjector interface {
	Projector
	Compose(ctx context.Context, ids []string) (projectors.Composed, error)
}

var _ composingProjector = (*projectors.Runner)(nil)

// mirrorReader answers reads by id from the sink or the mirror, whichever has the requested position first.
type mirrorReader struct {
	cfg       *route.Config
	log       *slog.Logger
	mirror    *mirror.Mirror
	wait      *waiter
	sinkReads *sinkReads
	slots     chan struct{}          // has an element for each request that composes
	attempts  *prometheus.CounterVec // by outcome
}

// readResult has the documents that a read has found.
type readResult struct {
	docs []document // in the order of the ids; one that does not exist has no Body
	pos  position
	from string // FromSink or FromMirror
}

// mirrorRead is one request to a mirrorReader.
type mirrorRead struct {
	*mirrorReader
	reader    *viewReader
	projector composingProjector
	ids       []string
	readSink  sinkRead

	want    goal
	last    awaited // the result of the last wait
	repeats bool    // the request waits for a change of the documents
	refused bool    // the mirror cannot answer this request
}

// begin returns a read of documents, or nil if the request must wait for the sink. waitFor is its parameter.
func (m *mirrorReader) begin(r *viewReader, waitFor string, ids []string, readSink sinkRead) *mirrorRead {
	composing := traitsOf(r.projector()).composing
	if IsUnreadable(r.projector()) {
		waitFor = cmp.Or(waitFor, route.FromMirror)
	}
	if composing == nil || len(ids) == 0 || cmp.Or(waitFor, m.cfg.WaitFor) != route.FromMirror {
		return nil
	}
	return &mirrorRead{mirrorReader: m, reader: r, projector: composing, ids: ids, readSink: readSink}
}

// run returns documents that reflect a token and an offset. If accept is not nil, it reads newer documents until accept
// returns true. Its error is a Problem, except that it is errNotAccepted if the time ends during these further reads.
func (r *mirrorRead) run(ctx context.Context, f Freshness, least event.Offset, accept func(readResult) bool) (readResult, error) {
	wait, err := r.cfg.ReadWait(f.Wait)
	if err != nil {
		return readResult{}, err
	}
	waiting, drained := route.UntilDrained(ctx, r.wait.ending)
	defer drained()
	scope := r.reader.scope().byIDs(r.ids...)
	waiting, cancel := context.WithDeadline(waiting, scope.deadline(wait))
	defer cancel()
	if r.want, err = r.wait.goalOf(waiting, r.projector, scope, f.After, least); err != nil {
		return readResult{}, err
	}
	r.repeats = accept != nil
	got, err := r.read(ctx, waiting)
	pauses := rowVersionPauses()
	for err == nil && accept != nil && !accept(got) {
		last := got
		r.want.offset = got.pos.offset + 1
		if err = pauses.Wait(waiting); err == nil {
			got, err = r.read(ctx, waiting)
		}
		if errors.Is(err, context.DeadlineExceeded) {
			return last, errNotAccepted
		}
	}
	if _, isProblem := errors.AsType[*route.Problem](err); err == nil || isProblem {
		return got, err
	}
	return got, r.wait.problem(waiting, r.projector, r.want, r.last, got.pos, err)
}

// errNotAccepted means that no document was accepted in time.
var errNotAccepted = errors.New("no document was accepted in time")

// read returns documents that reflect r.want. waiting bounds the wait, and ctx the work after it. The error is a
// Problem, or says why the wait has ended.
func (r *mirrorRead) read(ctx, waiting context.Context) (readResult, error) {
	got, err := r.await(ctx, waiting, true, nil)
	if err != nil || got.from == route.FromMirror {
		return got, err
	}
	pending := r.sinkReads.start(r.readSink, got.pos)
	if pending == nil { // too many reads of the sink are running, so try the mirror first
		if composed, err := r.await(ctx, waiting, false, nil); err == nil {
			return composed, nil
		}
		got.docs, err = r.readSink(ctx, got.pos)
		return got, err
	}
	if !isClosed(pending.usable) { // the sink is slow or unavailable, or has refused a document
		if composed, err := r.await(ctx, waiting, false, pending.usable); err == nil {
			return composed, nil
		}
	}
	select {
	case <-pending.done:
		got.docs = pending.docs
		return got, pending.err
	case <-ctx.Done():
		return got, route.NewProblem(route.CodeClientGone, "the client has gone")
	}
}

// errLeftToSink means that the request must use the sink's answer, even if that is an error.
var errLeftToSink = errors.New("the documents were not composed")

// await waits until it has composed the documents, or until answered is closed. answered may be nil. With orSink it
// also returns when the watermark reaches r.want; the result then has only the position.
func (r *mirrorRead) await(ctx, waiting context.Context, orSink bool, answered <-chan struct{}) (got readResult, err error) {
	if !orSink && r.refused {
		return got, errLeftToSink
	}
	rest := awaited{answered: answered}
	first := r.want.check(r.projector)
	if orSink && first.lack != lacksNothing && r.sinkMayArrive(waiting) {
		rest.headStart = time.After(sinkHeadStart)
	}
	r.last, err = r.wait.until(waiting, r.orMirror(first, rest, orSink), func(by wakeup) (_ awaited, err error) {
		switch by {
		case byHeadStart:
			rest.headStart = nil
		case byMirror:
			rest.applied = nil
		case bySlot:
			_, rest.applied = r.mirror.Progress() // the mirror must move before the next attempt
			if got, err = r.compose(ctx); err != nil || got.from != "" {
				return awaited{}, err
			}
		}
		if by == byAnswer || !orSink && r.refused {
			err = errLeftToSink
		}
		return r.orMirror(r.want.check(r.projector), rest, orSink), err
	})
	if got.from == "" {
		got = readResult{pos: r.wait.position(r.projector, r.want.scope, r.last.at), from: route.FromSink}
	}
	return got, err
}

// orMirror extends a, the wait for the watermark, with the channels that a read needs for composing. rest has the
// channels that remain from earlier steps of the wait.
func (r *mirrorRead) orMirror(a, rest awaited, orSink bool) awaited {
	if !orSink {
		a.lack = lacksDocuments
	}
	a.headStart, a.applied, a.answered = rest.headStart, rest.applied, rest.answered
	if a.lack == lacksNothing || a.headStart != nil || a.applied != nil || r.refused {
		return a
	}
	if inMirror := r.want.check(mirrored{r.mirror}); inMirror.lack == lacksNothing {
		a.slots = r.slots
	} else {
		a.applied = inMirror.moved
	}
	return a
}

// tryToSend sends a value if that does not block, and reports whether it did.
func tryToSend(c chan<- struct{}) bool {
	select {
	case c <- struct{}{}:
		return true
	default:
		return false
	}
}

// sinkMayArrive reports whether the sink gets its head start. It gets none if its lag already exceeds sinkHeadStart, or
// if too little time would be left for the mirror.
func (r *mirrorRead) sinkMayArrive(waiting context.Context) bool {
	if end, _ := waiting.Deadline(); time.Until(end) < 2*sinkHeadStart {
		return false
	}
	return r.projector.Status().LagSeconds <= sinkHeadStart.Seconds()
}

// compose composes the documents, and frees the slot that the caller has taken. If the mirror cannot answer now, the
// result is empty. Its error is a Problem.
func (r *mirrorRead) compose(ctx context.Context) (readResult, error) {
	defer func() { <-r.slots }()
	ctx, cancel := context.WithTimeout(ctx, r.cfg.ReadTimeout)
	defer cancel()
	asOf, _ := r.wait.lastHeard() // before the snapshot, which is therefore not older
	asOf = r.want.scope.currentAt(r.projector, r.mirror, asOf)
	composed, err := r.reader.compose(ctx, r.projector, r.ids)
	if err != nil {
		return readResult{}, r.notComposed(err)
	}
	r.attempts.WithLabelValues(outcomeComposed).Inc()
	at := composed.Progress
	got := readResult{docs: make([]document, len(r.ids)), pos: position{lsn: at.LSN, epoch: r.cfg.Epoch, offset: at.Offset, at: asOf}, from: route.FromMirror}
	for i, d := range composed.Documents {
		got.docs[i] = document{ID: r.ids[i], Body: d.Body, Version: at.Offset, Definition: composed.Hash}
	}
	return got, nil
}

// notComposed records why documents were not composed. It returns a Problem if the sink cannot get them either.
func (r *mirrorRead) notComposed(err error) error {
	view := r.projector.Status().View
	r.log.Debug("documents not composed for a reader", "view", view, "error", err)
	outcome := outcomeUnavailable
	switch {
	case errors.Is(err, views.ErrTooLarge):
		outcome = outcomeTooLarge
	case errors.Is(err, views.ErrEvaluate):
		r.attempts.WithLabelValues(outcomeFailed).Inc()
		return route.NewProblem(route.CodeDocumentFailed, "a requested document of view %s cannot be composed, and becomes a dead letter; "+
			"see: lanternist deadletters list --view %s", view, view)
	}
	r.attempts.WithLabelValues(outcome).Inc()
	mayChange := errors.Is(err, projectors.ErrMirrorNotReady) || r.repeats && errors.Is(err, errNotVisible)
	if r.refused = !mayChange; r.refused && IsUnreadable(r.projector) {
		return upgradeProblem(r.projector)
	}
	return nil
}
