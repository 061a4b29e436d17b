package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/migrationgen"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestPredictions deploys generated migrations and their corrected files one by one. For each view,
// `check --schema-only` must predict what the daemon does after the migration, and after the apply.
//
// It has the variables of TestMigrations, except REDUCE and DIR; `make predictions` sets them. Each sequence runs with
// each value of source.schema_change.
func TestPredictions(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	counts := &predictionCounts{byOutcome: map[string]int{}}
	t.Cleanup(func() { counts.report(t) })
	eachSequence(t, "testdata/predictions.txt", "all", testplan.Size("0", "6"), func(name string, s migrationgen.Sequence) {
		for _, mode := range []string{"follow", "evolve", "halt"} {
			t.Run(name+"-"+mode, func(t *testing.T) {
				t.Parallel()
				r := predictionRun{migrationRun: newMigrationRun(t, s, &migrationCounts{}), outcomes: counts}
				r.mode = mode
				if err := r.deployAll(); err != nil {
					t.Errorf("%v\nrepeat it with: make predictions SEQUENCE='%s'\nthe daemon's log ends:\n%s", err, s, tail(r.log(), 30))
				}
			})
		}
	})
}

// predictionCounts counts the correct predictions.
type predictionCounts struct {
	mu        sync.Mutex
	byOutcome map[string]int
	total     int
}

func (c *predictionCounts) add(mode, step, outcome string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byOutcome[mode+" "+step+" "+outcome]++
	c.total++
}

// report logs the counts. The stored sequences must lead to all outcomes.
func (c *predictionCounts) report(t *testing.T) {
	devstack.Cases(t, c.total, fmt.Sprint("predictions equalled the daemon: ", c.byOutcome))
	if migrationSetting("SEQUENCE", "")+migrationSetting("COUNT", "") != "" {
		return
	}
	for _, mode := range []string{"follow", "evolve"} {
		for _, outcome := range []string{"continues", "rebuilt", "pauses"} {
			if c.byOutcome[mode+" migration "+outcome] == 0 {
				t.Errorf("with %s, no migration had the outcome %q", mode, outcome)
			}
		}
	}
}

type predictionRun struct {
	*migrationRun
	outcomes    *predictionCounts
	generations map[string]int // by projector, before the present step
	schemas     []string       // before the present migration
}

type predictedEffect struct {
	Outcome          string
	Reasons, Tenants []string
}

type predictedView struct {
	View             string
	Migration, Apply *predictedEffect
}

const faultWrongPrediction migrationFault = "wrong prediction"

// deployAll deploys the changes of the sequence, up to the first one after which the files do not fit the tables.
func (r *predictionRun) deployAll() error {
	script := r.sequence.Script()
	check(r.t, r.commit(script.Create))
	r.writeFiles(script.Files)
	if err := r.start(); err != nil {
		return err
	}
	r.generations = map[string]int{}
	for view := range script.Files.Views {
		if err := r.awaitEffect(view, predictedEffect{Outcome: "rebuilt"}); err != nil {
			return err
		}
	}
	for _, change := range r.sequence.Changes() {
		if fits, err := r.deploy(change); err != nil {
			return fmt.Errorf("%w\nthe migration:\n%s", err, change.SQL)
		} else if !fits {
			break
		}
	}
	return nil
}

// deploy runs a migration and then applies the files. It reports whether these still fit the tables.
func (r *predictionRun) deploy(change migrationgen.Change) (fits bool, err error) {
	r.schemaOnly("--save")
	check(r.t, r.source.QueryRow(r.t.Context(), "SELECT array_agg(nspname::text) FROM pg_namespace").Scan(&r.schemas))
	check(r.t, r.commit(change.SQL))
	_, views := r.schemaOnly("--before")
	for _, v := range views {
		if err := r.expect(v.View, "migration", v.Migration); err != nil {
			return false, err
		}
	}
	r.writeFiles(change.Files)
	code, views := r.schemaOnly("--before")
	refused := slices.ContainsFunc(views, func(v predictedView) bool { return v.Apply != nil && v.Apply.Outcome == "refused" })
	if err := r.apply(change.Files); refused != (err != nil) || refused && code != 2 {
		return false, fmt.Errorf("%w: refused is %t, with exit code %d; apply: %w", faultWrongPrediction, refused, code, err)
	}
	if refused {
		r.outcomes.add(r.mode, "apply", "refused")
		return false, nil
	}
	for _, v := range views { // the daemon is idle now, so this also finds a build that began late
		if err := r.expect(v.View, "apply", v.Apply); err != nil {
			return false, err
		}
	}
	code, stdout, _ := r.in.run("check", "--schema-only")
	return code == 0 && !strings.Contains(stdout, "waits until its tables fit"), nil
}

// schemaOnly runs the command with --save or --before.
func (r *predictionRun) schemaOnly(flag string) (code int, views []predictedView) {
	code, stdout, stderr := r.in.run("check", "--schema-only", "--json", flag, filepath.Join(r.in.dir, "before.json"))
	var report struct{ Views []predictedView }
	if err := json.Unmarshal([]byte(stdout), &report); err != nil || flag == "--save" && code != 0 || flag == "--before" && len(report.Views) != len(r.in.views) {
		r.t.Fatalf("%s exited with %d in '%s':\n%s%s", flag, code, r.sequence, stdout, stderr)
	}
	return code, report.Views
}

// expect waits for a predicted effect, and counts it. nil means that the step does nothing.
func (r *predictionRun) expect(view, step string, want *predictedEffect) error {
	if want == nil {
		return r.awaitEffect(view, predictedEffect{Outcome: "continues"})
	}
	if err := r.awaitEffect(view, *want); err != nil {
		return fmt.Errorf("%s: %w", step, err)
	}
	r.outcomes.add(r.mode, step, want.Outcome)
	return nil
}

// awaitEffect waits until the daemon shows an effect. A pause must have the predicted reasons. A view that runs must
// answer a read with the migration's token.
func (r *predictionRun) awaitEffect(view string, want predictedEffect) error {
	if want.Outcome != "pauses" || len(want.Tenants) > 0 {
		want.Reasons = nil
	}
	return r.await(faultWrongPrediction, func() error {
		var unread error
		if want.Outcome != "pauses" {
			_, unread = r.list(r.in, "/v1/views/"+view+"/search?size=1")("1s")
		}
		projectors, err := r.in.projectorsOf(view)
		if err != nil {
			return err
		}
		got, generations := r.observed(projectors)
		if len(got.Tenants) > 0 {
			got.Tenants, unread = r.servedTenants(got.Tenants), nil // a new tenant that waits also holds searches
		}
		if len(got.Tenants) > 0 {
			got.Outcome = "pauses"
		}
		if unread != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			return fmt.Errorf("view %s\npredicted %+v\nobserved  %+v\nstatus %+v\nread: %w", view, want, got, projectors, unread)
		}
		maps.Copy(r.generations, generations)
		return nil
	})
}

// servedTenants returns those of some tenants that existed before the migration.
func (r *predictionRun) servedTenants(tenants []string) []string {
	return slices.DeleteFunc(tenants, func(name string) bool { return !slices.Contains(r.schemas, name) })
}

var pausedTenant = regexp.MustCompile(`^tenant (\S+) is paused`)

// observed returns the effect that the projectors of a view show, and their generations.
func (r *predictionRun) observed(projectors []viewProjector) (e predictedEffect, generations map[string]int) {
	e.Outcome, generations = "continues", map[string]int{}
	for _, p := range projectors {
		if p.Build != nil || p.State != projectors[0].State || p.State != "running" && p.State != "paused" {
			return predictedEffect{Outcome: "busy"}, nil
		}
		if generations[p.Projector] = p.Generation; p.Generation != r.generations[p.Projector] {
			e.Outcome = "rebuilt"
		}
	}
	if reasons := projectors[0].Paused; len(reasons) > 0 {
		return predictedEffect{Outcome: "pauses", Reasons: reasons}, generations
	}
	for _, warning := range projectors[0].Warnings {
		if match := pausedTenant.FindStringSubmatch(warning); match != nil {
			e.Tenants = append(e.Tenants, match[1])
		}
	}
	return e, generations
}
