package projectors

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
)

// MissingError means that a generation was not promoted, because readers would lose documents. The live generation has
// these documents, but in the new one they are dead letters. Its class is Fatal.
type MissingError struct {
	Projector  string `json:"projector"`
	Generation int    `json:"generation"`
	Missing    int64  `json:"missing"`  // how many documents readers would lose
	Document   string `json:"document"` // the id of the first one
	Reason     string `json:"reason"`   // why that one is a dead letter
	Hint       string `json:"hint"`     // what a person can do
}

// Error implements error.
func (e *MissingError) Error() string {
	return fmt.Sprintf("generation %d was not promoted: dead letters keep %d of the present documents out of it; the first: %s",
		e.Generation, e.Missing, e.Reason)
}

func isRefusal(err error) bool {
	_, ok := errors.AsType[*MissingError](err)
	return ok
}

type allowMissingKey struct{}

// AllowMissing returns a context with which Rebuild, Redefine and Rollback promote a generation instead of returning a
// MissingError.
func AllowMissing(ctx context.Context) context.Context {
	return context.WithValue(ctx, allowMissingKey{}, true)
}

// ForgetRefusal clears Status.Refused, unless the runner waits for a rebuild because of it. Call it when the refused
// change is no longer wanted.
func (r *Runner) ForgetRefusal() {
	if state, _ := r.projector.status.get(); state != StatePending {
		r.generations.refused.Store(nil)
	}
}

// reasonMax is how many bytes of a letter's reason a MissingError has.
const reasonMax = 1000

// checkComplete is findMissing for a promotion that is due. It logs the refusal, and shows it in Status.
func (gs *generationSet) checkComplete(ctx context.Context, u *updater, request switchRequest) error {
	err := gs.findMissing(ctx, u, request)
	if refusal, ok := errors.AsType[*MissingError](err); ok {
		gs.refused.Store(refusal)
		gs.log.Error("generation not promoted", "generation", u.info.Number, "missing", refusal.Missing, "document", refusal.Document)
	}
	return err
}

// findMissing returns a MissingError if readers would lose documents by the promotion of a generation.
func (gs *generationSet) findMissing(ctx context.Context, u *updater, request switchRequest) error {
	if u.letters.empty() || request.allowMissing || gs.cfg.AllowMissing != nil && gs.cfg.AllowMissing() {
		return nil
	}
	if gs.liveStanding() != Current { // the live generation cannot stay
		return nil
	}
	c := missingCount{next: u, shown: []*generationSet{gs}}
	if gs.status.live.Load() == 0 && gs.cfg.Replaces != nil {
		c.shown = nil
		for _, r := range gs.cfg.Replaces() {
			c.shown = append(c.shown, r.generations)
		}
	}
	if err := c.run(ctx); err != nil {
		return fmt.Errorf("compare generation %d with the live one: %w", u.info.Number, err)
	}
	if c.missing == 0 {
		return nil
	}
	reason := c.first.Reason
	if len(reason) > reasonMax {
		reason = strings.ToValidUTF8(reason[:reasonMax], "") + "…"
	}
	refusal := &MissingError{
		Projector: gs.cfg.Name, Generation: u.info.Number, Missing: c.missing, Document: c.first.DocumentID, Reason: reason,
		Hint: "correct the view, the rows or the sink and try again, or continue without these documents: " + gs.allowingCommand(request),
	}
	return sink.Fatalf(refusal.Hint, "%w", refusal)
}

// allowingCommand returns the command that repeats a request and promotes its generation.
func (gs *generationSet) allowingCommand(request switchRequest) string {
	view := gs.wanted.Load().View.Name()
	switch {
	case request.back:
		return "lanternist rebuild --rollback --allow-missing " + view
	case request.def != nil || gs.status.live.Load() == 0:
		return "lanternist apply --allow-missing"
	}
	return "lanternist rebuild --allow-missing " + view
}

// missingCount counts the documents that readers see now, but that a new generation has only as dead letters.
type missingCount struct {
	next  *updater
	shown []*generationSet // whose live generations readers see

	missing int64
	first   deadletter.Letter
}

func (c *missingCount) run(ctx context.Context) error {
	gs := c.next.set
	size := int(max(1, min(verifyBatch, verifyBytes/max(1, gs.documentSizes.largest.Load()))))
	var batch []deadletter.Letter
	err := gs.visitLetters(ctx, c.next.letters.name, func(l deadletter.Letter) error {
		if l.IsStub() {
			return nil
		}
		if batch = append(batch, l); len(batch) < size {
			return nil
		}
		err := c.add(ctx, batch)
		batch = batch[:0]
		return err
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return c.add(ctx, batch)
}

// add counts some letters. A generation that has an older version of a parked document does not lack it.
func (c *missingCount) add(ctx context.Context, letters []deadletter.Letter) error {
	ids := make([]string, len(letters))
	for i := range letters {
		ids[i] = letters[i].DocumentID
	}
	seen := make([]bool, len(ids))
	for _, gs := range c.shown {
		if err := gs.markShown(ctx, ids, seen); err != nil {
			return err
		}
	}
	held, err := c.next.set.readBack(ctx, c.next.generation, ids)
	if err != nil {
		return err
	}
	for i := range letters {
		if !seen[i] || held[i].Body != nil {
			continue
		}
		if c.missing++; c.missing == 1 {
			c.first = letters[i]
		}
	}
	return nil
}

// markShown sets seen for each id whose document readers get from the live generation. A document that may have
// expired, or that cannot be read back, counts as seen unless it is a dead letter.
func (gs *generationSet) markShown(ctx context.Context, ids []string, seen []bool) error {
	live := gs.shown.Load()
	if live == nil || *live == nil {
		return nil
	}
	// Reading the checkpoint is the only way to detect a missing generation that works in every sink.
	err := gs.ask(ctx, "read checkpoint", func() error {
		_, _, err := (*live).Checkpoint(ctx)
		return err
	})
	var held []sink.Held
	if err == nil {
		held, err = gs.readBack(ctx, *live, ids)
	}
	if isMissing(err) {
		return nil
	}
	if err != nil {
		return err
	}
	for i, id := range ids {
		shown := held[i].Body != nil
		if held[i].Expired {
			_, parked, err := gs.letters.Failed(ctx, gs.cfg.Name, id)
			if err != nil {
				return err
			}
			shown = !parked
		}
		seen[i] = seen[i] || shown
	}
	return nil
}

// readBack returns what a generation has under the ids.
func (p *projector) readBack(ctx context.Context, g sink.Generation, ids []string) (held []sink.Held, err error) {
	err = p.ask(ctx, "read documents back", func() (err error) {
		held, err = g.Documents(ctx, ids)
		return err
	})
	if err == nil && len(held) != len(ids) {
		return nil, sink.Fatalf("", "read documents back: %d for %d ids", len(held), len(ids))
	}
	return held, err
}
