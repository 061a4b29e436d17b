package capture

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/delay"
)

// In an outage the stream has ended or has not begun, and the rest of the daemon runs. It ends with ErrResumable.

// ErrResumable ends a daemon whose source can be read again. A new start continues.
var ErrResumable = errors.New("the source can be read again")

// outageEvery is how often the source is examined during an outage.
const outageEvery = time.Second

const nextRetry = "nothing: the daemon keeps trying; if this lasts, run: lanternist check"

// Outage implements httpapi.Outages.
func (c *Capture) Outage() *httpapi.Outage { return c.source.outage.Load() }

// setOutage publishes why the source is not read. Either findings or failure may be nil. It logs only what is new.
func (s *Source) setOutage(findings identity.Findings, failure error, next string) {
	now := &httpapi.Outage{Since: time.Now().UTC(), Next: next}
	if now.Reasons, now.What = describeFindings(findings); failure != nil {
		now.Reasons, now.What = append(now.Reasons, "source-unavailable"), append(now.What, failure.Error())
	}
	was := s.outage.Load()
	if was != nil {
		now.Since = was.Since
	}
	if s.outage.Store(now); was == nil || was.Next != next || !slices.Equal(was.Reasons, now.Reasons) {
		s.log.Warn("source not read; documents are served as they are", "reasons", now.Reasons, "what", now.What, "next", next)
	}
}

// outlast waits for the end of an outage if the error of the stream begins one. Otherwise it returns that error.
func (c *Capture) outlast(ctx context.Context, ended error) error {
	findings, differs := errors.AsType[identity.Findings](ended)
	switch {
	case !c.source.waits || ctx.Err() != nil || slices.ContainsFunc(ofOtherReaders, findings.Has):
		return ended
	case differs:
		c.source.setOutage(findings, nil, nextRetry)
	case errors.Is(ended, errUnexamined) || errors.As(ended, new(*pgconn.ConnectError)):
		c.source.setOutage(nil, ended, nextRetry)
	default:
		return ended
	}
	return c.awaitSource(ctx)
}

// awaitSource returns ErrResumable when a new start can read the source, or the cause of the end of ctx.
func (c *Capture) awaitSource(ctx context.Context) error {
	for {
		findings, next, err := c.tryToResume(ctx)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			c.source.setOutage(findings, err, nextRetry)
		case next != "":
			c.source.setOutage(findings, nil, next)
		default:
			return ErrResumable
		}
		if delay.For(ctx, outageEvery) != nil {
			return context.Cause(ctx)
		}
	}
}

// tryToResume accepts a gap if it may, and creates the slot of an accepted one. That can take long, so it is not left
// to the next start. next is what must happen first, or "" if that start is due.
func (c *Capture) tryToResume(ctx context.Context) (_ identity.Findings, next string, err error) {
	s := c.source
	c.accepting.Lock()
	e, err := s.examineOutage(ctx)
	if err == nil && e.pending == nil && e.findings.Stops() {
		if next, err = s.mayRecover(ctx, e); err == nil && next == "" {
			err = c.accept(ctx, &e)
		}
	}
	c.accepting.Unlock()
	if err != nil || next != "" || e.pending == nil || e.pending.isReady(e.facts) {
		return e.findings, next, err
	}
	if err := s.stillLeads(ctx); err != nil {
		return e.findings, "", err
	}
	ctx = cdc.WithWaitReport(ctx, func(reason string) {
		if reason != "" {
			s.setOutage(e.findings, errors.New(reason), "nothing: a new slot is being created")
		}
	})
	_, err = s.renewSlot(ctx, e.config, e.facts, e.pending)
	return e.findings, "", err
}

// examination is the state of the source during an outage.
type examination struct {
	facts    *identity.Facts
	findings identity.Findings
	pending  *PendingGap // may be nil
	config   cdc.Config  // with the names that the tables have now
}

// examineOutage compares the source with the stores. It fails for the problems that an accepted gap would not end.
func (s *Source) examineOutage(ctx context.Context) (e examination, err error) {
	ctx, cancel := context.WithTimeout(ctx, explainTimeout)
	defer cancel()
	if e.facts, err = s.factsNow(ctx, false); err != nil {
		return e, err
	}
	e.findings = s.compare(e.facts)
	if reader := e.facts.Reader(); reader != nil && e.findings.Stops() {
		return e, reader
	}
	e.pending, err = s.pendingFor(ctx, e.findings)
	if err != nil || e.pending == nil && e.findings.Stops() {
		return e, err
	}
	return e, s.checkUsable(ctx, &e)
}

// checkUsable returns the problems with which the next start would end. It sets e.config.
func (s *Source) checkUsable(ctx context.Context, e *examination) (err error) {
	e.config = s.Config()
	e.config.SystemID = e.facts.Source.ControlID
	if e.config.Tables, err = s.namesInSource(ctx, e.config.Tables); err != nil {
		return err
	}
	probe := e.config
	if probe.Columns, err = ingest.ReadColumnMemory(ctx, s.stores.Control); err != nil { // a copy, which stores nothing
		return err
	}
	report, err := cdc.Preflight(ctx, probe)
	if err == nil {
		err = s.dropKnownProblems(ctx, report)
	}
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	return problemsBesideIdentity(report)
}

// accept stores the gap of an examination.
func (c *Capture) accept(ctx context.Context, e *examination) error {
	s := c.source
	if err := s.checkUsable(ctx, e); err != nil {
		return err
	}
	if err := s.countRecovery(ctx, e.facts); err != nil {
		return err
	}
	e.pending = s.newPending(e.facts, e.findings)
	e.pending.Current = c.Stats().CurrentAt()
	return e.pending.write(ctx, s.stores.Control)
}

// AcceptGap implements httpapi.Outages.
func (c *Capture) AcceptGap(ctx context.Context) (httpapi.AcceptedGap, error) {
	if c.Outage() == nil {
		return httpapi.AcceptedGap{}, nil
	}
	c.accepting.Lock()
	defer c.accepting.Unlock()
	e, err := c.source.examineOutage(ctx)
	if err == nil && e.pending == nil && e.findings.Stops() {
		if err = checkAcceptable(e.findings); err == nil {
			err = c.accept(ctx, &e)
		}
	}
	if err != nil || e.pending == nil {
		return httpapi.AcceptedGap{}, err
	}
	return httpapi.AcceptedGap{Accepted: true, From: e.pending.Info.From, NewJournal: e.pending.Anew}, nil
}
