package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/migrationgen"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestMigrations runs generated sequences of migrations, each on its own daemon with `schema_change: follow`.
//
//   - Each read with a token equals SQL on the source, or is an error.
//   - In the end each view equals SQL, or is paused because it cannot be compiled. The fix then resumes it.
//   - The copy that the consumer of a relay keeps equals the tables.
//   - No value of the excluded column is in an answer, an event, a file or the log.
//
// The first generated sequence has the seed LANTERNIST_SEED, and each further one the next.
// These variables control it. Their names begin with LANTERNIST_MIGRATIONS_, which `make migrations` adds.
//
//	COUNT     the number of sequences. Without it, the test runs those of testdata/migrations.txt and a few seeds
//	KINDS     the steps: all (the default), or a list such as columns,daemon,-retype-column. all,source adds gaps,
//	          and all,uses runs with source.columns: used
//	SEQUENCE  sequences to run instead, one on each line, as a failure prints them
//	SEARCH    the engine for searches: postgres (the default) or elasticsearch
//	PATIENCE  how long the daemon may take to catch up; 2m by default
//	REDUCE    the time in which a failed sequence is made shorter; 0s by default
//	DIR       a folder for the SQL and the daemon's log of each failure; by default they are printed
func TestMigrations(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	judgeMigrations(t, "testdata/migrations.txt", "all")
}

func judgeMigrations(t *testing.T, file, kinds string) {
	counts := &migrationCounts{}
	t.Cleanup(func() {
		devstack.Cases(t, int(counts.sequences.Load()), fmt.Sprintf(
			"sequences of migrations with %d transactions; %d reads with a token equalled SQL, and %d were errors; %d pauses",
			counts.commits.Load(), counts.answers.Load(), counts.refusals.Load(), counts.pauses.Load()))
	})
	eachSequence(t, file, kinds, defaultMigrationCount, func(name string, s migrationgen.Sequence) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			t.Log(s)
			if result := runMigrations(t, s, counts); result.err != nil {
				result.reduce(t).report(t, name)
			}
		})
	})
}

// eachSequence calls run with the sequences that the variables select. By default these are those of a file, and
// defaultCount generated ones.
func eachSequence(t *testing.T, file, kinds, defaultCount string, run func(name string, s migrationgen.Sequence)) {
	stored, count := migrationSetting("SEQUENCE", ""), migrationSetting("COUNT", "")
	if stored != "" {
		count = "0"
	} else if count == "" {
		text, err := os.ReadFile(file)
		check(t, err)
		stored, count = string(text), defaultCount
	}
	for i, line := range strings.Split(stored, "\n") {
		if line != "" && !strings.HasPrefix(line, "#") {
			s, err := migrationgen.Parse(line)
			check(t, err)
			run(fmt.Sprint("line-", i+1), s)
		}
	}
	first := testplan.Seed(t)
	seeds, err := strconv.ParseUint(count, 10, 64)
	check(t, err)
	for i := range seeds {
		s, err := migrationgen.Generate(first+i, migrationSetting("KINDS", kinds))
		check(t, err)
		run(fmt.Sprint("seed-", first+i), s)
	}
}

var defaultMigrationCount = testplan.Size("4", "12")

func migrationSetting(name, otherwise string) string {
	return cmp.Or(os.Getenv("LANTERNIST_MIGRATIONS_"+name), otherwise)
}

func migrationDuration(t *testing.T, name, otherwise string) time.Duration {
	d, err := time.ParseDuration(migrationSetting(name, otherwise))
	check(t, err)
	return d
}

type migrationCounts struct{ sequences, commits, answers, refusals, pauses atomic.Int64 }

// migrationFault is a kind of failure. A shorter sequence must fail in the same way.
type migrationFault string

const (
	faultWrongRead migrationFault = "wrong read"
	faultStuckView migrationFault = "stuck view"
	faultWrongCopy migrationFault = "wrong copy"
	faultFailedFix migrationFault = "failed fix"
	faultFailedSQL migrationFault = "failed SQL"
	faultNoDaemon  migrationFault = "no daemon"
	faultLeak      migrationFault = "excluded value"
)

func (f migrationFault) Error() string { return string(f) }

type migrationResult struct {
	sequence migrationgen.Sequence
	err      error
	log      string // of the daemon, with the actions in between
}

// runMigrations runs a sequence in a subtest, whose end removes the daemon and the database.
func runMigrations(t *testing.T, s migrationgen.Sequence, counts *migrationCounts) migrationResult {
	result := migrationResult{sequence: s}
	t.Run("run", func(t *testing.T) {
		r := newMigrationRun(t, s, counts)
		result.err = r.run()
		result.log = r.log()
		counts.sequences.Add(1)
	})
	return result
}

func (r migrationResult) reduce(t *testing.T) migrationResult {
	end := time.Now().Add(migrationDuration(t, "REDUCE", "0s"))
	fault, _ := errors.AsType[migrationFault](r.err)
	r.sequence.Reduce(func(s migrationgen.Sequence) bool {
		if !time.Now().Before(end) {
			return false
		}
		shorter := runMigrations(t, s, &migrationCounts{})
		if errors.Is(shorter.err, fault) {
			r = shorter
		}
		return errors.Is(shorter.err, fault)
	})
	return r
}

func (r migrationResult) report(t *testing.T, name string) {
	t.Errorf("%s: %v\nrepeat it with: make migrations SEQUENCE='%s'", name, r.err, r.sequence)
	script, dir := fmt.Sprintf("-- %s\n%s", r.sequence, r.sequence.Script()), migrationSetting("DIR", "")
	if dir == "" {
		t.Logf("%s\nthe daemon's log ends:\n%s", script, tail(r.log, 100))
		return
	}
	file := filepath.Join(dir, name)
	check(t, os.MkdirAll(dir, 0o700))
	check(t, os.WriteFile(file+".sql", []byte(script), 0o600))
	check(t, os.WriteFile(file+".log", fmt.Appendln(nil, r.log, r.err), 0o600))
	t.Logf("see %s.sql and .log", file)
}
