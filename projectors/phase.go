package projectors

// phase is a step in the life of the generation that a runner serves, or is about to serve. Only the supervisor sets
// it. It is not stored: each run begins by asking the sink.
type phase string

const (
	phaseStopped   phase = "stopped"   // Run is not running
	phaseOpening   phase = "opening"   // asks the sink for the live generation and its checkpoint
	phaseLoading   phase = "loading"   // waits for the tables that a build needs
	phaseBuilding  phase = "building"  // fills a new generation, or lets an older one catch up
	phasePromoting phase = "promoting" // readers may see that generation already
	phaseBlocked   phase = "blocked"   // another client of the sink blocks the promotion
	phaseFollowing phase = "following" // applies the journal to the live generation
	phasePaused    phase = "paused"    // keeps the live generation open until Resume
	phaseDeferred  phase = "deferred"  // needs a build, which waits for Resume
	phasePending   phase = "pending"   // needs a build, which waits for a request
	phaseMisfit    phase = "misfit"    // like phaseRetrying, but accepts a definition that fits the tables
	phaseRetrying  phase = "retrying"  // waits before it opens the sink again
)

// shownStates has the State that each phase shows in Status. The other phases leave the State unchanged.
var shownStates = map[phase]State{
	phaseOpening: StateStarting, phaseLoading: StateWaiting, phaseBuilding: StateBuilding, phaseFollowing: StateRunning,
	phasePaused: StatePaused, phaseDeferred: StatePaused, phasePending: StatePending,
}

// builds reports whether the runner has a generation that it has not promoted yet.
func (p phase) builds() bool { return p == phaseBuilding || p == phasePromoting || p == phaseBlocked }

// exclusive reports whether the runner holds generationSet.building.
func (p phase) exclusive() bool { return p == phaseOpening || p == phaseLoading || p.builds() }

// active reports whether the runner does work that can fail.
func (p phase) active() bool { return p.exclusive() || p == phaseFollowing || p == phasePaused }

// goal is the generation that the phases lead to.
type goal uint8

const (
	goalLive             goal = iota // the live one, or a new one if that cannot be opened
	goalReplacement                  // a new one, because the live one could not follow the journal
	goalRequested                    // that of a request
	goalPendingRebuilt               // that of a Rebuild or Rollback in phasePending
	goalPendingRedefined             // that of a Redefine in phasePending
)

// requested reports whether a caller waits for the generation.
func (g goal) requested() bool { return g >= goalRequested }

// wasPending reports whether the live generation is known to need a build.
func (g goal) wasPending() bool { return g >= goalPendingRebuilt }

// input is what ends a phase.
type input string

const (
	inStart    input = "start"    // Run was called
	inDone     input = "done"     // the work or the wait of the phase is over
	inUnusable input = "unusable" // there is no live generation to continue
	inOutdated input = "outdated" // the live generation has a definition that cannot be followed
	inBlocked  input = "blocked"  // ErrBlocked
	inPause    input = "pause"    // Pause is in force
	inRebuild  input = "rebuild"  // a request of Rebuild or Rollback
	inRedefine input = "redefine" // a request of Redefine
	inStop     input = "stop"     // the context has ended, or the lease is lost

	// Failures of an active phase.
	inAbandoned input = "abandoned" // the request's caller has left, or its definition no longer fits
	inRefused   input = "refused"   // a MissingError
	inFenced    input = "fenced"    // the sink has refused the term
	inUncertain input = "uncertain" // the sink must be asked what it has
	inMisfit    input = "misfit"    // the tables are of another version than the definition
	inGap       input = "gap"       // the generation cannot follow the journal
	inFatal     input = "fatal"     // any other error
)

// transitions has the next phase for each input but inStop and the failures.
var transitions = map[phase]map[input]phase{
	phaseStopped:   {inStart: phaseOpening, inRebuild: phaseOpening, inRedefine: phaseOpening},
	phaseOpening:   {inDone: phaseFollowing, inUnusable: phaseLoading, inOutdated: phasePending, inPause: phaseDeferred},
	phaseLoading:   {inDone: phaseBuilding, inRedefine: phaseOpening, inPause: phaseDeferred},
	phaseBuilding:  {inDone: phasePromoting, inRedefine: phaseOpening, inPause: phaseDeferred},
	phasePromoting: {inDone: phaseFollowing, inBlocked: phaseBlocked},
	phaseBlocked:   {inDone: phasePromoting, inRedefine: phaseOpening},
	phaseFollowing: {inPause: phasePaused},
	phasePaused:    {inDone: phaseFollowing},
	phaseDeferred:  {inDone: phaseOpening, inRebuild: phaseOpening, inRedefine: phaseOpening},
	phasePending:   {inRebuild: phaseOpening, inRedefine: phaseOpening},
	phaseMisfit:    {inDone: phaseOpening, inRedefine: phaseOpening},
	phaseRetrying:  {inDone: phaseOpening},
}

// life is the state of a run.
type life struct {
	phase phase
	goal  goal
}

// next returns the state after an input. It reports false if the input cannot occur in this state.
func (l life) next(in input) (life, bool) {
	switch in {
	case inStop:
		return life{phaseStopped, goalLive}, true
	case inAbandoned, inRefused, inFenced, inUncertain, inMisfit, inGap, inFatal:
		return l.afterFailure(in), l.phase.active() && (in != inAbandoned || l.goal.requested())
	}
	to, ok := transitions[l.phase][in]
	switch {
	case in == inRebuild && l.phase == phasePending:
		return life{to, goalPendingRebuilt}, ok
	case in == inRedefine && (l.phase == phasePending || l.goal.wasPending()):
		return life{to, goalPendingRedefined}, ok
	case in == inRebuild, in == inRedefine:
		return life{to, goalRequested}, ok
	case in == inPause:
		return life{to, l.goal}, ok && !l.goal.requested()
	case to == phaseFollowing, to == phasePending:
		return life{to, goalLive}, ok && (l.goal == goalLive || l.phase == phasePromoting)
	}
	return life{to, l.goal}, ok
}

func (l life) afterFailure(in input) life {
	switch {
	case in == inAbandoned, in == inMisfit && l.goal.requested(), in == inRefused && l.goal == goalRequested:
		return life{phaseOpening, goalLive} // the live generation may still be usable
	case in == inRefused, l.goal == goalPendingRebuilt && in != inFenced:
		return life{phasePending, goalLive}
	case in == inFatal:
		return life{phaseStopped, goalLive}
	case in == inMisfit:
		return life{phaseMisfit, l.goal}
	case in == inGap && l.goal == goalLive:
		return life{phaseRetrying, goalReplacement}
	case l.goal == goalPendingRedefined:
		return life{phaseRetrying, goalRequested} // its promotion may have succeeded
	}
	return life{phaseRetrying, l.goal}
}
