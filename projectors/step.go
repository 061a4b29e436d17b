package projectors

import (
	"slices"
	"sync"

	"github.com/lanternist/lanternist/internal/faultpoint"
)

// Kind is the way in which another generation becomes the live one.
type Kind string

// The kinds of changes.
const (
	KindRebuild  Kind = "rebuild"  // a new one is built
	KindRollback Kind = "rollback" // an older one catches up
)

// Step is a step of a rebuild or a rollback. The process may be killed during any of them. The old generation is live
// until StepPromoting, and the other one after it. At the next start, the runner completes or removes what was
// unfinished.
type Step string

// The steps, in the order in which they are taken. Only a rebuild takes the first three and StepVerifying. Only a
// rollback takes StepOpening. Kind.Steps does not list StepEmbedding and StepWaiting, which few rebuilds take.
const (
	StepCreating         Step = "creating"                   // the new generation in the sink, which no reader sees
	StepFilling          Step = "filling"                    // the new generation, from one snapshot of the mirror
	StepSaving           Step = "saving the checkpoint"      // of what was filled
	StepOpening          Step = "opening"                    // the older generation and its checkpoint
	StepCatchingUp       Step = "catching up"                // with what was committed since
	StepVerifying        Step = "verifying"                  // a sample of its documents against the mirror
	StepEmbedding        Step = "embedding"                  // the texts, if the live generation has vectors of another embedding hash
	StepPreparing        Step = "preparing the promotion"    // does what is possible before the live updater stops
	StepWaiting          Step = "waiting for its switch"     // it follows the journal meanwhile; see Prepare and Config.Switch
	StepHandingOver      Step = "handing over"               // to the runner's loop, which then catches up with the rest
	StepSavingLive       Step = "saving the live checkpoint" // of the generation that is still live, for a later rollback
	StepPromoting        Step = "promoting"                  // readers are sent to the other generation, in one atomic step
	StepAdoptingLetters  Step = "adopting letters"           // dead letters of the other generation become those of the projector
	StepReleasingJournal Step = "releasing the journal"      // the former live generation saves its checkpoint and releases the journal
	StepRetiring         Step = "retiring"                   // generations beyond those that are kept are removed
)

var rebuildSteps = []Step{
	StepCreating, StepFilling, StepSaving, StepCatchingUp, StepVerifying, StepPreparing, StepHandingOver, StepSavingLive,
	StepPromoting, StepAdoptingLetters, StepReleasingJournal, StepRetiring,
}

var rollbackSteps = []Step{
	StepOpening, StepCatchingUp, StepPreparing, StepHandingOver, StepSavingLive, StepPromoting, StepAdoptingLetters,
	StepReleasingJournal, StepRetiring,
}

// Steps returns the steps of a change in order.
func (k Kind) Steps() []Step {
	if k == KindRollback {
		return slices.Clone(rollbackSteps)
	}
	return slices.Clone(rebuildSteps)
}

// changeProgress has the progress of the present change. It is safe for concurrent use; the zero value is no change.
type changeProgress struct {
	projector string

	mu    sync.Mutex
	now   *BuildProgress // nil if no change is in progress
	taken []Step         // by the last change
}

func (c *changeProgress) begin(kind Kind) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now, c.taken = &BuildProgress{Kind: kind}, nil
}

func (c *changeProgress) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = nil
}

// enter records that a step begins.
func (c *changeProgress) enter(s Step) {
	c.mu.Lock()
	var kind Kind
	if c.now != nil {
		kind, c.now.Step = c.now.Kind, s
		c.taken = append(c.taken, s)
	}
	c.mu.Unlock()
	faultpoint.Hit(c.projector, string(kind), string(s))
}

// partDone records that a part of the step is done.
func (c *changeProgress) partDone() {
	if faultpoint.Enabled {
		kind, s := c.at()
		faultpoint.Hit(c.projector, string(kind), string(s), "within")
	}
}

// stepDone records that the step is done.
func (c *changeProgress) stepDone() {
	if faultpoint.Enabled {
		kind, s := c.at()
		faultpoint.Hit(c.projector, string(kind), string(s), "done")
	}
}

func (c *changeProgress) at() (Kind, Step) {
	if now := c.progress(); now != nil {
		return now.Kind, now.Step
	}
	return "", ""
}

// setHeldBack records why the step is held back; "" if it is not.
func (c *changeProgress) setHeldBack(why string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.now != nil {
		c.now.HeldBack = why
	}
}

// count records how much of the step is done.
func (c *changeProgress) count(done, total int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.now != nil {
		c.now.Done, c.now.Total = done, total
	}
}

// progress returns a copy of the progress, or nil without a change.
func (c *changeProgress) progress() *BuildProgress {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.now == nil {
		return nil
	}
	return new(*c.now)
}
