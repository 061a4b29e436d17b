package check

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/edition"
	"github.com/lanternist/lanternist/internal/engine/healing"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/views"
)

// Edition checks the files as if the configuration named an edition, and lists what that would change.
func Edition(ctx context.Context, file string, year int) *Report {
	now, then := schemaCheckOf(config.Load(file)), schemaCheckOf(config.LoadInEdition(file, year))
	if !then.valid {
		return then.Report
	}
	if !now.valid {
		return now.Report
	}
	memory := new(daemonQuery).memory(ctx, now.cfg)
	now.checkTables(ctx, memory)
	then.checkTables(ctx, memory)
	settings, err := changedSettings(now.cfg, then.cfg)
	then.add(problemsOf("configuration", err))
	then.Changes, then.Notes = slices.Concat(settings, changedBehavior(now.cfg, then.cfg), rebuiltViews(now.compiled, then.compiled)), nil
	if !anyBlocks(then.Problems) { // otherwise warnings are missing
		then.Changes = append(then.Changes, correctedLines(now.Problems, then.Problems)...)
	}
	return then.Report
}

func changedSettings(now, then *config.Config) (changes []string, err error) {
	before, errBefore := now.Settings()
	after, errAfter := then.Settings()
	for _, was := range before {
		i := slices.IndexFunc(after, func(s config.Setting) bool { return s.Name == was.Name })
		if i >= 0 && after[i] != was {
			changes = append(changes, fmt.Sprintf("%s changes from %s to %s", was.Name, was.Value, after[i].Value))
		}
	}
	return changes, errors.Join(errBefore, errAfter)
}

// changedBehavior returns the changes that no setting shows.
func changedBehavior(now, then *config.Config) (changes []string) {
	if now.Edition == then.Edition {
		return nil
	}
	for name, consumer := range now.Events.Consumers {
		if was, is := now.FirstRedelivery("queue."+name), then.FirstRedelivery("queue."+name); consumer.Queue != nil && was != is {
			changes = append(changes, fmt.Sprintf("queue %s waits up to %v after a first nack, and not %v", name, is, was))
		}
	}
	slices.Sort(changes)
	if then.Edition < edition.Of2027 {
		return changes
	}
	if healing.Of(then).AwaitsMigrations {
		changes = append(changes, "apply lets files wait that name missing tables or columns, and claims outlast a dropped table for access.max_staleness")
	}
	changes = append(changes, "a search for typed text corrects more typos of rare, long words")
	if now.HTTP.WaitFor == "mirror" {
		changes = append(changes, "sync with ids waits for the sink")
	}
	if len(now.Events.Rules) > 0 {
		changes = append(changes, "an event rule fails if it divides by zero")
	}
	return changes
}

func rebuiltViews(now, then []*views.View) (changes []string) {
	for _, v := range then {
		if slices.ContainsFunc(now, func(was *views.View) bool { return was.Name() == v.Name() && !v.Renews(was) }) {
			changes = append(changes, fmt.Sprintf("view %s is rebuilt", v.Name()))
		}
	}
	return changes
}

// correctedLines returns the warnings that the edition ends, without their advice. Those lines get other results.
func correctedLines(now, then []kind.Problem) (changes []string) {
	for _, p := range now {
		if advice := strings.LastIndex(p.What, "; "); advice > 0 && p.Warning && !slices.Contains(then, p) {
			changes = append(changes, "this no longer holds: "+p.What[:advice])
		}
	}
	return changes
}
