package capture

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster/pgstate"
)

// outageWatch waits while the stream has ended or has not begun, and the rest of the daemon runs.
type outageWatch struct {
	source    *Source
	stats     func() cdc.Stats
	accepting sync.Mutex // held from the examination of a gap until it is stored
}

// ErrResumable ends a daemon whose source or state can be read again. A new start continues.
var ErrResumable = errors.New("the daemon opens its stores again")

// outageEvery is how often the source is examined during an outage.
const outageEvery = time.Second

// remedy is what ends an outage. The zero value means that nothing is left to wait for.
type remedy struct {
	text  string
	heals bool // the daemon needs no person
}

// selfHealing returns a remedy that needs no person. The API promises its first word.
func selfHealing(text string) remedy { return remedy{text: "nothing: " + text, heals: true} }

// nextRetry is the remedy for an outage that a later attempt may end.
var nextRetry = selfHealing("the daemon keeps trying; if this lasts, run: lanternist check")

// unusableError has problems of the source that do not end by themselves.
type unusableError struct{ error }

// StateCopied is the reason of an outage in which journal.url leads to a restored dump of the state.
const StateCopied = "state-copied"

// Outage implements httpapi.Outages.
func (w *outageWatch) Outage() *wire.Outage {
	since := w.source.stores.RefusesStateCopy()
	if since == nil {
		return w.source.outage.Load()
	}
	// Without its state, the daemon cannot examine the source.
	return &wire.Outage{
		Since: since.UTC(), Reasons: []string{StateCopied}, What: []string{pgstate.ErrCopy.Error()},
		Next: "correct journal.url or, if that database replaces the old one, run: " + identity.AcceptCommand,
	}
}

// setOutage publishes why the source is not read. Either findings or failure may be nil. It logs only what is new.
func (s *Source) setOutage(findings identity.Findings, failure error, next remedy) {
	now := &wire.Outage{Since: time.Now().UTC(), Next: next.text, Heals: next.heals}
	if now.Reasons, now.What = describeFindings(findings); failure != nil {
		now.Reasons, now.What = append(now.Reasons, "source-unavailable"), append(now.What, strings.Join(strings.Fields(failure.Error()), " "))
	}
	if system := s.system.Load(); system != nil {
		now.System = *system
	}
	was := s.outage.Load()
	if was != nil {
		now.Since = was.Since
	}
	if s.outage.Store(now); was == nil || was.Next != now.Next || !slices.Equal(was.Reasons, now.Reasons) {
		s.log.Warn("source not read; documents are served as they are", "reasons", now.Reasons, "what", now.What, "next", now.Next)
	}
}

// outlast waits for the end of an outage if the error of the stream begins one. Otherwise it returns that error.
func (w *outageWatch) outlast(ctx context.Context, ended error) error {
	findings, differs := errors.AsType[identity.Findings](ended)
	switch {
	case !w.source.waits || ctx.Err() != nil || slices.ContainsFunc(ofOtherReaders, findings.Has):
		return ended
	case differs:
		w.source.setOutage(findings, nil, nextRetry)
	case errors.Is(ended, errUnexamined) || errors.As(ended, new(*pgconn.ConnectError)):
		w.source.setOutage(nil, ended, nextRetry)
	default:
		return ended
	}
	return w.awaitSource(ctx)
}

// awaitSource returns ErrResumable when a new start can read the source, or the cause of the end of ctx. With
// source.on_gap: exit, it also returns that when a person must act. The new start then ends with the reason.
func (w *outageWatch) awaitSource(ctx context.Context) error {
	for {
		findings, next, err := w.tryToResume(ctx)
		if errors.As(err, new(unusableError)) {
			next = remedy{text: "correct these problems; the daemon then continues"}
		} else if err != nil {
			next = nextRetry
		}
		switch {
		case ctx.Err() != nil:
		case next == (remedy{}), !next.heals && w.source.cfg.Source.Exits():
			return ErrResumable
		default:
			w.source.setOutage(findings, err, next)
		}
		if backoff.Sleep(ctx, outageEvery) != nil {
			return context.Cause(ctx)
		}
	}
}

// tryToResume accepts a gap if it may, and creates the slot of an accepted one. That can take long, so it is not left
// to the next start. next is what must happen first, or zero if that start is due.
func (w *outageWatch) tryToResume(ctx context.Context) (_ identity.Findings, next remedy, err error) {
	s := w.source
	w.accepting.Lock()
	e, err := w.examineOutage(ctx)
	if err == nil && e.pending == nil && e.findings.Stops() {
		if next, err = w.mayRecover(ctx, e); err == nil && next == (remedy{}) {
			err = w.accept(ctx, &e)
		}
	}
	w.accepting.Unlock()
	if err != nil || next != (remedy{}) || e.pending == nil || e.pending.isReady(e.facts) {
		return e.findings, next, err
	}
	if err := s.stillLeads(ctx); err != nil {
		return e.findings, remedy{}, err
	}
	if err := (catalogCheck{s}).recordLosses(ctx, e.losses); err != nil { // the old slot is part of their evidence
		return e.findings, remedy{}, err
	}
	ctx = cdc.WithWaitReport(ctx, func(reason string) {
		if reason != "" {
			s.setOutage(e.findings, errors.New(reason), selfHealing("a new slot is being created"))
		}
	})
	_, err = s.renewSlot(ctx, e.config, e.facts, e.pending)
	return e.findings, remedy{}, err
}

// examination is the state of the source during an outage.
type examination struct {
	facts    *identity.Facts
	findings identity.Findings
	pending  *PendingGap // may be nil
	config   cdc.Config  // with the names that the tables have now
	losses   catalogLosses
}

// examineOutage compares the source with the stores. It fails for the problems that an accepted gap would not end.
func (w *outageWatch) examineOutage(ctx context.Context) (e examination, err error) {
	s := w.source
	ctx, cancel := context.WithTimeout(ctx, explainTimeout)
	defer cancel()
	if e.facts, err = s.factsNow(ctx, false); err != nil {
		return e, err
	}
	e.findings = compareFor(s.cfg, e.facts)
	if reader := e.facts.Reader(); reader != nil && e.findings.Stops() {
		return e, reader
	}
	e.pending, err = pendingFor(ctx, s.stores.Control, e.facts, e.findings)
	if err != nil || e.pending == nil && e.findings.Stops() {
		return e, err
	}
	return e, w.checkUsable(ctx, &e)
}

// checkUsable returns the problems with which the next start would end. It sets e.config and e.losses.
func (w *outageWatch) checkUsable(ctx context.Context, e *examination) (err error) {
	s := w.source
	e.config = s.Config()
	e.config.SystemID = e.facts.Source.ControlID
	if e.losses, err = (catalogCheck{s}).findLosses(ctx, e.facts); err != nil {
		return err
	}
	captured := e.config.Tables
	if e.config.Tables, err = s.namesInSource(ctx, captured, e.losses.tables); err != nil {
		return err
	}
	sameDatabase := cmp.Or(e.pending, newPending(e.facts, e.findings)).SameDatabase
	if e.config.Columns, err = s.readColumns(ctx, sameDatabase); err != nil {
		return err
	}
	if !sameDatabase { // a missing table was not dropped: the restore may be incomplete
		stored, err := storedTables(ctx, s.stores)
		if err != nil {
			return err
		}
		e.config.Tables, _ = follow.TablesOf(s.stores.Registry).Current(captured, stored)
	}
	report, err := cdc.Preflight(ctx, e.config)
	if err == nil {
		err = s.dropKnownProblems(ctx, report)
	}
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	if err = problemsBesideIdentity(report); err != nil && !isTemporary(report.Without(AboutIdentity...)) {
		return unusableError{err}
	}
	return err
}

// accept stores the gap of an examination.
func (w *outageWatch) accept(ctx context.Context, e *examination) error {
	s := w.source
	if err := w.checkUsable(ctx, e); err != nil {
		return err
	}
	if err := w.countRecovery(ctx, e.facts); err != nil {
		return err
	}
	e.pending = newPending(e.facts, e.findings)
	e.pending.Current = w.stats().CurrentAt()
	return e.pending.write(ctx, s.stores.Control)
}

// AcceptGap implements httpapi.Outages.
func (w *outageWatch) AcceptGap(ctx context.Context) (wire.AcceptedGap, error) {
	if w.Outage() == nil {
		if !w.stats().Connected {
			return wire.AcceptedGap{}, errors.New("the daemon cannot reach the source now; see: lanternist status")
		}
		return wire.AcceptedGap{}, nil
	}
	w.accepting.Lock()
	defer w.accepting.Unlock()
	e, err := w.examineOutage(ctx)
	if err == nil && e.pending == nil && e.findings.Stops() {
		if err = checkAcceptable(e.findings); err == nil {
			err = w.accept(ctx, &e)
		}
	}
	if err != nil || e.pending == nil {
		return wire.AcceptedGap{}, err
	}
	return wire.AcceptedGap{Accepted: true, From: e.pending.Info.From, NewJournal: e.pending.Anew}, nil
}
