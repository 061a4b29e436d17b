// Package faults stores, for each fault, what is promised and what a test has measured. The test that causes the fault
// calls Cause with both descriptions. When the test ends, the package stores the result, and the command in
// faults/report prints a page of all results. The tests themselves cause the faults and check the outcome.
// docs/about/reliability.md summarizes the promises for users.
package faults

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// VariableDir names the folder for the results, with a file for each fault. Without it, they are only logged.
const VariableDir = "LANTERNIST_FAULTS_DIR"

// Areas are the parts of the table, in its order.
var Areas = []string{"Source", "Journal", "Mirror", "Schema", "Values", "Sinks", "Process", "Resources", "API", "Archive"}

// Fault describes a fault and what is promised when it happens.
type Fault struct {
	ID      string // unique, lower case with dashes: "journal-bit-flipped"
	Area    string // one of Areas
	Fault   string // what happens, in the words of an operator
	Promise string // what the product does then
	Answer  string // what the operator does: a text with a command in backquotes, or "nothing: " and the reason
}

// Result is what a test measured. It is safe for concurrent use.
type Result struct {
	Fault
	Package  string
	Test     string
	Outcome  string    // "held" or "broken"
	Measured time.Time // only the day is stored

	Recovery time.Duration // from the end of the fault until everything works again; 0: not measured
	Resent   *int          `json:",omitempty"` // writes or transactions sent again
	Letters  *int          `json:",omitempty"` // dead letters parked
	Note     string        // more figures, in a few words

	mu sync.Mutex
}

var idPattern = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)

// Cause declares that the test causes the fault. The result is stored when the test ends. A test may cause several
// faults, but a fault belongs to one test.
func Cause(t testing.TB, f Fault) *Result {
	t.Helper()
	if !idPattern.MatchString(f.ID) || !slices.Contains(Areas, f.Area) || f.Fault == "" || f.Promise == "" || f.Answer == "" {
		t.Fatalf("fault %q is not described in full: %+v", f.ID, f)
	}
	if !strings.Contains(f.Answer, "`") && !strings.HasPrefix(f.Answer, "nothing: ") {
		t.Fatalf("fault %q: the answer %q has no command", f.ID, f.Answer)
	}
	r := &Result{Fault: f, Package: caller(2), Test: t.Name()}
	t.Cleanup(func() {
		if !t.Skipped() {
			r.keep(t)
		}
	})
	return r
}

// Recovered adds the time from the fault's end until everything worked again. The longest time is stored.
func (r *Result) Recovered(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Recovery = max(r.Recovery, d)
}

// Repeated adds writes or transactions that were sent again.
func (r *Result) Repeated(n int) { r.add(&r.Resent, n) }

// Parked adds dead letters.
func (r *Result) Parked(n int) { r.add(&r.Letters, n) }

func (r *Result) add(to **int, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if *to != nil {
		n += **to
	}
	*to = &n
}

// Notef adds figures in a few words.
func (r *Result) Notef(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.Note != "" {
		r.Note += "; "
	}
	r.Note += fmt.Sprintf(format, args...)
}

func (r *Result) keep(t testing.TB) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Outcome, r.Measured = "held", time.Now().UTC().Truncate(24*time.Hour)
	if t.Failed() {
		r.Outcome = "broken"
	}
	line, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		t.Errorf("fault %s: %v", r.ID, err)
		return
	}
	dir := os.Getenv(VariableDir)
	if dir == "" {
		t.Logf("fault %s: %s, recovery %v, %s", r.ID, r.Outcome, r.Recovery.Round(time.Millisecond), r.Note)
		return
	}
	path := filepath.Join(dir, r.ID+".json")
	if other := r.other(path); other != "" {
		t.Errorf("fault %s is also that of %s: one result would take the place of the other", r.ID, other)
		return
	}
	if err := os.WriteFile(path, append(line, '\n'), 0o644); err != nil { //nolint:gosec // a report
		t.Errorf("fault %s: %v", r.ID, err)
	}
}

// other returns the test whose result is in a file, or "" if it is the result's own test.
func (r *Result) other(path string) string {
	var there Result
	text, err := os.ReadFile(path) //nolint:gosec // a report
	if err != nil || json.Unmarshal(text, &there) != nil || there.Package == r.Package && there.Test == r.Test {
		return ""
	}
	return there.Package + " " + there.Test
}

// caller returns the package of the caller, as a path inside the module.
func caller(skip int) string {
	pc, _, _, _ := runtime.Caller(skip)
	name := runtime.FuncForPC(pc).Name()
	slash := strings.LastIndexByte(name, '/') + 1
	dot := strings.IndexByte(name[slash:], '.')
	path := strings.TrimSuffix(name[:slash+dot], "_test")
	return strings.TrimPrefix(path, "github.com/lanternist/lanternist/")
}
