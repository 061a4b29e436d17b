package projectors

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var (
	failureInputs = []input{inAbandoned, inRefused, inFenced, inUncertain, inMisfit, inGap, inFatal}
	allInputs     = append([]input{inStart, inDone, inUnusable, inOutdated, inBlocked, inPause, inRebuild, inRedefine, inStop}, failureInputs...)
)

// livesFrom returns the states that some inputs can lead to, beginning with the given one.
func livesFrom(first life, inputs ...input) []life {
	all := []life{first}
	for i := 0; i < len(all); i++ {
		for _, in := range inputs {
			if to, ok := all[i].next(in); ok && !slices.Contains(all, to) {
				all = append(all, to)
			}
		}
	}
	return all
}

func TestEveryPhaseWithEveryInput(t *testing.T) {
	reached := map[phase]bool{}
	for _, from := range livesFrom(life{phase: phaseStopped}, allInputs...) {
		reached[from.phase] = true
		heals := slices.Contains(livesFrom(from, inDone, inUnusable), life{phaseFollowing, goalLive})
		if needsCaller := from.phase == phaseStopped || from.phase == phasePending; heals == needsCaller {
			t.Errorf("%v reaches a followed generation without a caller: %v", from, heals)
		}
		for _, in := range allInputs {
			to, ok := from.next(in)
			failure, request := slices.Contains(failureInputs, in), in == inRebuild || in == inRedefine
			if !ok {
				if in == inStop || failure && in != inAbandoned && from.phase.active() {
					t.Errorf("%v does not handle %s", from, in)
				}
				continue
			}
			rule := func(text string, applies, holds bool) {
				if applies && !holds {
					t.Errorf("%v with %s becomes %v, but %s", from, in, to, text)
				}
			}
			rule("a stop is immediate", in == inStop, to.phase == phaseStopped)
			rule("only a fatal error stops a runner by itself", to.phase == phaseStopped, in == inStop || in == inFatal)
			rule("a fatal error is not retried", in == inFatal, to.phase == phaseStopped || to.phase == phasePending)
			rule("work begins by asking the sink", to.phase.active() && (failure || !from.phase.active()), to.phase == phaseOpening)
			rule("no failure repeats without a wait", failure && to.phase.active(), from.goal.requested() && !to.goal.requested())
			rule("a build has its tables", to.phase == phaseBuilding, from.phase == phaseLoading && in == inDone)
			rule("only a finished build is promoted", to.phase == phasePromoting, from.phase.builds() && in == inDone)
			rule("a promotion is not interrupted", from.phase == phasePromoting, !request && in != inPause)
			rule("a rejected generation is not followed", to.phase == phaseFollowing && from.goal != goalLive, from.phase == phasePromoting)
			rule("a generation with a gap is replaced", in == inGap, to.goal != goalLive || to.phase == phasePending)
			rule("a refused build is not repeated", in == inRefused, to.goal == goalLive && to.phase != phaseRetrying)
			rule("a request is taken up", request, to.goal.requested() && to.phase == phaseOpening)
			rule("only a caller makes a request", to.goal.requested(), request || from.goal.requested())
			rule("no caller waits for a person", to.goal.requested(), to.phase.exclusive() || to.phase == phaseRetrying)
			rule("only a promotion fulfills a request", from.goal.requested() && !to.goal.requested() && in == inDone, from.phase == phasePromoting)
			rule("a rebuild interrupts no work", in == inRebuild, !from.phase.active())
			rule("a pause forgets no goal", in == inPause || from.phase == phaseDeferred && in == inDone, to.goal == from.goal)
			rule("a refused term ends no request", in == inFenced, to.goal.requested() == from.goal.requested())
			rule("a failed rebuild leaves a view pending", from.goal == goalPendingRebuilt && in == inFatal, to.phase == phasePending)
		}
	}
	if len(reached) != len(transitions) {
		t.Errorf("only %v can be reached", reached)
	}
}

// phaseDiagram draws what a runner does by itself, and the requests that end phasePending.
func phaseDiagram() string {
	var edges []string
	labels := map[string][]string{}
	var active strings.Builder
	for _, from := range livesFrom(life{phase: phaseStopped}, allInputs...) {
		if from.goal != goalLive {
			continue
		}
		if from.phase.active() {
			fmt.Fprintf(&active, "        %s\n", from.phase)
		}
		for _, in := range allInputs {
			to, ok := from.next(in)
			if !ok || in == inStop || to.goal == goalRequested {
				continue
			}
			source := from.phase
			if slices.Contains(failureInputs, in) {
				source = "active"
			}
			edge := fmt.Sprintf("    %s --> %s", source, to.phase)
			if !slices.Contains(edges, edge) {
				edges = append(edges, edge)
			}
			if in != inDone && !slices.Contains(labels[edge], string(in)) {
				labels[edge] = append(labels[edge], string(in))
			}
		}
	}
	for i, edge := range edges {
		edges[i] = strings.TrimSuffix(edge+": "+strings.Join(labels[edge], ", "), ": ")
	}
	return "```mermaid\nstateDiagram-v2\n    state active {\n" + active.String() + "    }\n" + strings.Join(edges, "\n") + "\n```\n"
}

func TestDesignHasThePhases(t *testing.T) {
	page, err := os.ReadFile("DESIGN.md")
	check(t, err)
	if want := phaseDiagram(); !strings.Contains(string(page), want) {
		t.Errorf("DESIGN.md lacks this diagram:\n%s", want)
	}
}
