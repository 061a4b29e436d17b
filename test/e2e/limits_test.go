package e2e

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// limitRow tests one line of the tables in docs/reference/limits.md.
type limitRow struct {
	what   string // the beginning of the first column, without links and backticks
	figure string // the whole second column, likewise
	probes []limitProbe
	tests  []string // "folder.TestName", for what is no size of an input
}

func probed(what, figure string, probes ...limitProbe) limitRow {
	return limitRow{what: what, figure: figure, probes: probes}
}

func testedBy(what, figure string, tests ...string) limitRow {
	return limitRow{what: what, figure: figure, tests: tests}
}

// limitProbe tries an input at a limit, just above it, and far above it.
type limitProbe struct {
	size   int // a number of the row's figure
	margin int // the distance of the first two inputs from size, if the input cannot have an exact size
	times  int // the factor of the last input, if a hundred times the limit is too large to make

	try            func(s *limitSite, n int) (result string)
	within, beyond string // regular expressions for the result

	setup  func(*limitSite) // prepares a daemon for this probe alone, which then runs outside the core
	memory int64            // the cap on that daemon's resident memory; default: limitMemory

	inProcess bool // it counts the allocations of this process, so nothing may run beside it
}

const limitMemory = 400 << 20

func limitRows() []limitRow {
	return slices.Concat(fileLimits(), requestLimits(), rowLimits(), accessLimits(), postgresLimits(), processLimits(), otherLimits())
}

func TestEveryLimitHasARow(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/limits.md")
	check(t, err)
	plain := regexp.MustCompile(`\[(.*?)\]\(.*?\)|`).ReplaceAllString(strings.ReplaceAll(string(page), "`", ""), "$1")
	rows := limitRows()
	for line := range strings.Lines(plain) {
		if !strings.HasPrefix(line, "|") || strings.HasPrefix(line, "|--") || strings.HasPrefix(line, "| What |") {
			continue
		}
		cells := strings.Split(line, " | ")
		i := slices.IndexFunc(rows, func(r limitRow) bool { return strings.HasPrefix(line, "| "+r.what) && cells[1] == r.figure })
		if i < 0 {
			t.Errorf("no row has the name and the figure of this line: %s", line)
			continue
		}
		rows[i].checkEvidence(t)
		rows = slices.Delete(rows, i, i+1)
	}
	for _, r := range rows {
		t.Errorf("the page has no line %q with the figure %q", r.what, r.figure)
	}
}

// checkEvidence checks that the row's probes use its figure, and that its tests exist.
func (r limitRow) checkEvidence(t *testing.T) {
	if len(r.probes)+len(r.tests) == 0 {
		t.Errorf("%s: no probe and no test", r.what)
	}
	var sizes []int
	units := map[string]int{"": 1, " KiB": 1 << 10, " MiB": 1 << 20, " MB": 1e6}
	for _, m := range regexp.MustCompile(`(\d+)( [KM]i?B)?`).FindAllStringSubmatch(strings.ReplaceAll(r.figure, ",", ""), -1) {
		n, err := strconv.Atoi(m[1])
		check(t, err)
		sizes = append(sizes, n*units[m[2]])
	}
	for _, p := range r.probes {
		if !slices.Contains(sizes, p.size) {
			t.Errorf("%s: a probe has the size %d, and the page %v", r.what, p.size, sizes)
		}
	}
	for _, test := range r.tests {
		folder, name, _ := strings.Cut(test, ".")
		files, err := filepath.Glob(filepath.Join("../..", folder, "*_test.go"))
		check(t, err)
		if !slices.ContainsFunc(files, func(file string) bool {
			text, err := os.ReadFile(file)
			check(t, err)
			return strings.Contains(string(text), "\nfunc "+name+"(")
		}) {
			t.Errorf("%s: there is no test %s", r.what, test)
		}
	}
}

// TestLimits is not parallel, because probes of files count the allocations of this process.
func TestLimits(t *testing.T) {
	site := startLimitSite(t, (*limitSite).addItems)
	for _, r := range limitRows() {
		for _, p := range r.probes {
			if p.setup == nil {
				t.Run(r.what, func(t *testing.T) { p.run(site.inSubtest(t)) })
			}
		}
	}
}

func TestLargeLimits(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	for _, r := range limitRows() {
		for _, p := range r.probes {
			if p.setup != nil {
				t.Run(r.what, func(t *testing.T) {
					if !p.inProcess {
						t.Parallel()
					}
					p.run(startLimitSite(t, p.setup))
				})
			}
		}
	}
}

func (p limitProbe) run(s *limitSite) {
	for _, n := range []int{p.size - p.margin, p.size + max(p.margin, 1), p.size * cmp.Or(p.times, 100)} {
		want := ifElse(n <= p.size, p.within, p.beyond)
		if got := p.try(s, n); !regexp.MustCompile(want).MatchString(got) {
			s.t.Errorf("size %d: want %s, got %.700s", n, want, got)
		}
		s.checkMemory(fmt.Sprint("size ", n), cmp.Or(p.memory, limitMemory))
	}
}

// numberedList joins n copies of an item. Each has its number in place of #.
func numberedList(n int, item, separator string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(item, "#", strconv.Itoa(i))
	}
	return strings.Join(items, separator)
}

// limitInput makes a text of size n. Its constructors put the part that grows in place of each § of a text.
type limitInput func(n int) string

func withNumber(text string) limitInput {
	return func(n int) string { return strings.ReplaceAll(text, "§", strconv.Itoa(n)) }
}

func withItems(text, item, separator string) limitInput {
	return func(n int) string { return strings.ReplaceAll(text, "§", numberedList(n, item, separator)) }
}

// withPadding repeats a character. present is the number of bytes of the text that count already.
func withPadding(text, character string, present int) limitInput {
	return func(n int) string { return strings.ReplaceAll(text, "§", strings.Repeat(character, n-present)) }
}

func withLevels(text, opening, core, closing string) limitInput {
	return func(n int) string {
		return strings.ReplaceAll(text, "§", strings.Repeat(opening, n)+core+strings.Repeat(closing, n))
	}
}

// allOrOnly returns "all" if the count got equals n, and otherwise "only" followed by that count.
func allOrOnly(got any, n int) string {
	return ifElse(fmt.Sprint(got) == strconv.Itoa(n), "all", fmt.Sprint("only ", got))
}
