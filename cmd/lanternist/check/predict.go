package check

import (
	"context"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
)

// Predict is like Schema, for a daemon that runs with what Save has stored. It predicts what that daemon does with
// each view after the migration, and when the present files are applied.
func Predict(ctx context.Context, file, before string) *Report {
	c := newSchemaCheck(file)
	saved, err := readSaved(before)
	if err != nil {
		c.add([]kind.Problem{{Where: "--before", What: err.Error(), Fix: saveAgain}})
	}
	if err != nil || !c.valid {
		return c.Report
	}
	forecast, err := c.migrate(ctx, saved)
	if err != nil {
		c.add(problemsOf("--before", fmt.Errorf("%s: %w", before, err)))
		c.checkTables(ctx, follow.Memory{})
		return c.Report
	}
	tables := c.checkTables(ctx, forecast.Memory())
	c.Views, err = forecast.Apply(ctx, c.defs, c.source.Tables, tables)
	c.add(problemsOf("--before", err), forecast.Caveats())
	for _, p := range c.Views {
		c.add(judge(p))
		c.Notes = append(c.Notes, effectsOnReaders(c.cfg, p)...)
	}
	return c.Report
}

// migrate returns the forecast of a daemon that has seen the source change from the saved tables to the present ones.
func (c *schemaCheck) migrate(ctx context.Context, saved *savedSchema) (*daemon.Forecast, error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	conn, err := cdc.Connect(ctx, c.source)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	now, err := readDatabase(ctx, conn)
	if err != nil {
		return nil, err
	}
	if err := now.checkMigratedFrom(saved.Database); err != nil {
		return nil, fmt.Errorf("%w, so renames cannot be recognized; %s", err, saveAgain)
	}
	if c.source.Columns, err = cdc.ReadColumnMemory(saved.Withheld); err != nil {
		return nil, err
	}
	forecast := daemon.NewForecast(c.cfg, saved.Baseline)
	return forecast, forecast.Migrate(ctx, conn, c.source.Columns)
}

// judge returns a problem if a change breaks a view. A pause is only a warning if it is intended: the change also has
// the file that ends it, or source.schema_change asks for it.
func judge(p daemon.Prediction) []kind.Problem {
	problem := func(what, fix string, warning bool) []kind.Problem {
		return []kind.Problem{{Where: "migration", What: "view " + p.View + " " + what, Fix: fix, Warning: warning}}
	}
	pauses := p.Migration.Is(daemon.ViewPauses)
	fails := p.Apply.Is(daemon.ViewPauses) || p.Apply.Is(daemon.ViewRefused)
	switch {
	case pauses && !fails && p.Edited:
		return problem("pauses between the migration and `lanternist apply`", "apply before the migration if the daemon takes the files, or else directly after it; reads with a token wait during a pause", true)
	case pauses && len(p.Migration.Tenants) > 0:
		return problem("pauses for the tenants "+strings.Join(p.Migration.Tenants, ", "), p.Migration.Fix, false)
	case pauses:
		return problem("pauses", p.Migration.Fix, p.Migration.Halted && !fails)
	case fails:
		return problem("does not run with the present files", p.Apply.Fix, false)
	case p.Migration.Is(daemon.ViewUnknown):
		return problem("did not fit the saved tables, so nothing is predicted for it", p.Migration.Fix, true)
	}
	return nil
}

// effectsOnReaders returns notes on what readers notice of a migration.
func effectsOnReaders(cfg *config.Config, p daemon.Prediction) (notes []kind.Problem) {
	note := func(what, fix string) {
		notes = append(notes, kind.Problem{Where: "migration", What: fmt.Sprintf(what, p.View), Fix: fix})
	}
	pauses, rebuilt := p.Migration.Is(daemon.ViewPauses), p.Migration.Is(daemon.ViewRebuilt)
	if rebuilt {
		note("reads of view %s with a token wait until it is rebuilt, or fail with 504", "let clients repeat such reads")
	}
	if (pauses || rebuilt) && callers.GivesClaims(cfg, p.View) {
		note("end users get their claims from view %s; until it continues, they may get 503 for every view", `see "When claims are not available" in docs/access/claims.md`)
	}
	return notes
}
