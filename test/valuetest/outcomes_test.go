package valuetest_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

var update = flag.Bool("update", false, "write "+outcomesFile)

const outcomesFile = "testdata/outcomes.txt"

const outcomesHeader = `# The uses of each type that do not simply give the result of Postgres. Written by go test -update.
# A domain is named only if it differs from its base, and a locale only if the locales differ.
`

// outcome is the set of the results of a subject's cases in one use.
type outcome uint8

const (
	equal outcome = 1 << iota
	refused
	found      // differs, and check names the line
	withoutSQL // accepted, but Postgres has no such operation
	different
)

// listedOutcomes are in the order of the file.
var listedOutcomes = []struct {
	outcome
	name string
}{
	{refused, "refused"}, {equal | refused, "refused in some cases"}, {found, "named by check"}, {found | refused, "named by check, or refused"},
	{withoutSQL, "not in Postgres"}, {withoutSQL | refused, "not in Postgres, or refused"},
}

type cell struct {
	subject string
	locale  devstack.Locale
	use     string
}

// outcomes has the results of a run.
type outcomes struct {
	cells map[cell]outcome
	uses  []string // sorted
	cases map[outcome]int

	exactTotals int // see isExactTotal
}

func newOutcomes() *outcomes { return &outcomes{cells: map[cell]outcome{}, cases: map[outcome]int{}} }

// record notes the result of a case. It reports the first difference of each cell.
func (b *batch) record(s *subject, use string, optional bool, err error) {
	o, at, result := b.outcomes, cell{s.name, b.locale, use}, different
	switch {
	case err == nil:
		result = equal
	case errors.Is(err, errRefused):
		result = refused
	case errors.Is(err, errFound):
		result = found
	case errors.Is(err, errNoSQL):
		result = withoutSQL
	case o.cells[at]&different == 0:
		b.t.Errorf("%s, %s, locale %s: %v", use, s.name, b.locale, err)
	}
	o.cases[result]++
	if !optional || result == different {
		o.cells[at] |= result
	}
	if o.cells[at]&found != 0 { // whether further cases are equal depends on the random values
		o.cells[at] &^= equal
	}
	if i, known := slices.BinarySearch(o.uses, use); !known {
		o.uses = slices.Insert(o.uses, i, use)
	}
}

func (o *outcomes) counts() string {
	return fmt.Sprintf("cases: %d equal, %d refused, %d named by check, %d without such an operation in Postgres, %d different; "+
		"%d sums and averages of floats are exact where Postgres rounds",
		o.cases[equal], o.cases[refused], o.cases[found], o.cases[withoutSQL], o.cases[different], o.exactTotals)
}

// describe returns the lines of the file for a subject in a locale. It reports false if that was not tried.
func (o *outcomes) describe(name string, locale devstack.Locale) (text string, tried bool) {
	for _, listed := range listedOutcomes {
		var uses []string
		for _, use := range o.uses {
			if o.cells[cell{name, locale, use}] == listed.outcome {
				uses = append(uses, use)
			}
		}
		if uses != nil {
			text += wrap("  "+listed.name+":", "    ", uses)
		}
	}
	return text, o.cells[cell{name, locale, "field"}] != 0
}

func wrap(line, indent string, words []string) (text string) {
	for _, word := range words {
		if len(line)+len(word) >= 120 {
			text, line = text+line+"\n", indent+word
		} else {
			line += " " + word
		}
	}
	return text + line + "\n"
}

// table returns the content of the file. Subjects with the same outcomes share an entry.
func (o *outcomes) table(subjects []*subject) string {
	var entries []string
	names := map[string][]string{}
	add := func(name, entry string) {
		if names[entry] == nil {
			entries = append(entries, entry)
		}
		names[entry] = append(names[entry], name+";")
	}
	for _, s := range subjects {
		own := o.byLocale(s.name)
		if !s.isRecorded() || s.over != "" && slices.Equal(own, o.byLocale(s.over)) {
			continue
		}
		if len(slices.Compact(slices.Clone(own))) == 1 {
			add(s.name, own[0])
			continue
		}
		for i, entry := range own {
			add(fmt.Sprintf("%s in %s", s.name, locales[i]), entry)
		}
	}
	text := outcomesHeader
	for _, entry := range entries {
		text += "\n" + strings.TrimSuffix(wrap(names[entry][0], "", names[entry][1:]), ";\n") + "\n" + entry
	}
	return text
}

// byLocale describes a subject in each locale in which it was tried.
func (o *outcomes) byLocale(name string) (entries []string) {
	for _, locale := range locales {
		if entry, tried := o.describe(name, locale); tried {
			entries = append(entries, entry)
		}
	}
	return entries
}

// compare compares the outcomes with the file, or writes it.
func (o *outcomes) compare(t *testing.T, subjects []*subject) {
	got := o.table(subjects)
	if *update {
		must(t, os.WriteFile(outcomesFile, []byte(got), 0o644))
	}
	want, err := os.ReadFile(outcomesFile)
	must(t, err)
	if got == string(want) || t.Failed() { // a difference is no outcome
		return
	}
	t.Errorf("the outcomes differ from %s; if that is intended, run the test with -update", outcomesFile)
	recorded := strings.Split(string(want), "\n\n")
	for entry := range strings.SplitSeq(got, "\n\n") {
		if !slices.Contains(recorded, entry) {
			t.Logf("now:\n%s", entry)
		}
	}
}
