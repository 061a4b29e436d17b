// Command report prints a page with the results that tests stored in a folder (see package faults):
//
//	report DIR > DIR/report.md
//
// It fails if a promise was broken, if two results describe the same fault, or if a test named TestFault… in or below
// the working folder has stored no result.
package main

import (
	"bufio"
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/test/faults"
)

//go:embed preface.md
var preface string

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

func run(args []string, out io.Writer) error {
	if len(args) != 1 {
		return errors.New("usage: report DIR")
	}
	results, err := read(args[0])
	if err != nil {
		return err
	}
	if err := write(out, results); err != nil {
		return err
	}
	var broken []string
	for _, r := range results {
		if r.Outcome != "held" {
			broken = append(broken, r.ID)
		}
	}
	if len(broken) > 0 {
		return fmt.Errorf("did not hold: %s", strings.Join(broken, ", "))
	}
	if twice := repeated(results); len(twice) > 0 {
		return fmt.Errorf("described twice: %s", strings.Join(twice, ", "))
	}
	missing, err := uncaused(results)
	if err == nil && len(missing) > 0 {
		err = fmt.Errorf("not caused, see why their tests were skipped: %s", strings.Join(missing, ", "))
	}
	return err
}

// repeated returns the faults whose description also belongs to another result.
func repeated(results []*faults.Result) (twice []string) {
	seen := map[string]bool{}
	for _, r := range results {
		if seen[r.Fault.Fault] {
			twice = append(twice, r.ID)
		}
		seen[r.Fault.Fault] = true
	}
	return twice
}

var declaration = regexp.MustCompile(`(?m)^func (TestFault\w*)\(`)

// uncaused returns the TestFault… functions without a stored result, each after its package. The result of a subtest is
// enough.
func uncaused(results []*faults.Result) (missing []string, err error) {
	caused := map[string]bool{}
	for _, r := range results {
		test, _, _ := strings.Cut(r.Test, "/")
		caused[r.Package+" "+test] = true
	}
	err = filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path) //nolint:gosec // a file of the repository
		for _, m := range declaration.FindAllSubmatch(text, -1) {
			if name := filepath.ToSlash(filepath.Dir(path)) + " " + string(m[1]); !caused[name] {
				missing = append(missing, name)
			}
		}
		return err
	})
	return missing, err
}

// read returns the results, sorted by area and id.
func read(dir string) ([]*faults.Result, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return nil, err
	}
	var results []*faults.Result
	for _, file := range files {
		content, err := os.ReadFile(file) //nolint:gosec // the folder that was named
		if err != nil {
			return nil, err
		}
		r := new(faults.Result)
		if err := json.Unmarshal(content, r); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		results = append(results, r)
	}
	slices.SortFunc(results, func(a, b *faults.Result) int {
		return cmp.Or(cmp.Compare(slices.Index(faults.Areas, a.Area), slices.Index(faults.Areas, b.Area)), cmp.Compare(a.ID, b.ID))
	})
	return results, nil
}

func write(to io.Writer, results []*faults.Result) error {
	out := bufio.NewWriter(to)
	fmt.Fprintln(out, preface)
	fmt.Fprintf(out, "%d faults.\n", len(results))
	for _, area := range faults.Areas {
		if !slices.ContainsFunc(results, func(r *faults.Result) bool { return r.Area == area }) {
			continue
		}
		fmt.Fprintf(out, "\n## %s\n\n| Fault | Promise | What you do | Test | Last result |\n|---|---|---|---|---|\n", area)
		for _, r := range results {
			if r.Area == area {
				fmt.Fprintf(out, "| %s | %s | %s | `%s` %s | %s |\n", cell(r.Fault.Fault), cell(r.Promise), cell(r.Answer), r.Package, r.Test, cell(measured(r)))
			}
		}
	}
	return out.Flush()
}

func cell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ").Replace(text)
}

// measured describes what a test has measured.
func measured(r *faults.Result) string {
	words := []string{r.Outcome}
	if r.Recovery > 0 {
		words = append(words, "recovered in "+r.Recovery.Round(roundTo(r.Recovery)).String())
	}
	if r.Resent != nil {
		words = append(words, fmt.Sprintf("%d sent again", *r.Resent))
	}
	if r.Letters != nil {
		words = append(words, fmt.Sprintf("%d parked", *r.Letters))
	}
	if r.Note != "" {
		words = append(words, r.Note)
	}
	return strings.Join(words, "; ")
}

func roundTo(d time.Duration) time.Duration {
	if d > time.Second {
		return 100 * time.Millisecond
	}
	return time.Millisecond
}
