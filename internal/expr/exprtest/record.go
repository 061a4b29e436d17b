// Package exprtest compares the expressions of each place with those of release 5451cac.
//
// A record has the types and results that the release gave random expressions over one row. The folder testdata has
// the first lines of each record. LANTERNIST_EXPRESSION_RECORDS names a folder with longer ones.
//
// To make records, copy this package and the tests that call Run into a checkout of the release. Run them with
// LANTERNIST_EXPRESSION_RECORDS set, and LANTERNIST_RECORD_EXPRESSIONS set to the number of lines.
package exprtest

import (
	"embed"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

//go:embed testdata
var samples embed.FS

// Results that are not JSON.
const (
	Refused = "refused" // the expression does not compile
	Failed  = "failed"  // its evaluation fails
)

// Place is a part of the program that has expressions.
type Place struct {
	Name     string // views, rules, contracts, relays or processes
	Variable string // that has the row
	// Evaluate returns the type of an expression, or "" if the place has no use for types, and its result as JSON.
	Evaluate func(text string) (typ, result string)
}

// examples must give the same result in every place.
var examples = map[string]string{
	"r.b + r.j.d >= 30.30":                       "true", // 10.10 + 20.20
	"int(r.a * 100)":                             "1999",
	"math.round(r.a * 100)":                      "1999",
	"r.j.i / 2":                                  "49",
	"r.nd * 2.0":                                 "null",
	"r.a - coalesce(r.nd, 0)":                    "19.99",
	"r.?j.x.orValue(1) + 1":                      "2",
	"dyn([{'order': r.id, 'cents': r.a * 100}])": `[{"cents":1999,"order":1234567890123456789}]`,
	"'/orders/' + string(r.k) + '?cents=' + string(r.a * 100)": `"/orders/1234567?cents=1999"`,
}

// Run tests the expressions of a place: some examples, and the record.
func Run(t *testing.T, p Place) {
	t.Run("examples", func(t *testing.T) {
		for text, want := range examples {
			if _, got := p.evaluate(text); got != want {
				t.Errorf("%s is %s, want %s", text, got, want)
			}
		}
	})
	t.Run("record", p.compare)
}

// compare evaluates the recorded expressions of a place. Each must keep its type. Each result must be that of a
// reference evaluator that calculates with big.Rat. It must also keep its bytes, unless the reference shows that the
// recorded result was wrong.
func (p Place) compare(t *testing.T) {
	folder, name := os.Getenv("LANTERNIST_EXPRESSION_RECORDS"), p.Name+".tsv"
	if lines, err := strconv.Atoi(os.Getenv("LANTERNIST_RECORD_EXPRESSIONS")); err == nil {
		if err := os.WriteFile(filepath.Join(folder, name), p.record(lines), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	record, err := samples.ReadFile("testdata/" + name)
	if folder != "" {
		record, err = os.ReadFile(filepath.Join(folder, name))
	}
	if err != nil {
		t.Fatal(err)
	}
	counts := map[string]int{}
	for line := range strings.Lines(string(record)) {
		was := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(was) != 3 {
			t.Fatalf("%s has the line %q", name, line)
		}
		typ, result := p.evaluate(was[0])
		verdict, ok := p.judge(was[0], typ, was[2], result)
		if was[2] != Refused && typ != was[1] {
			verdict, ok = "another type", false
		}
		if !ok {
			t.Errorf("%s: %s\nwas %s %s\nis  %s %s", was[0], verdict, was[1], was[2], typ, result)
			verdict = "different"
		}
		if counts[verdict]++; counts["different"] == 20 {
			t.FailNow()
		}
	}
	t.Log(counts)
	if counts["same"] == 0 {
		t.Errorf("%s has no result that stayed the same", name)
	}
}

// evaluate evaluates an expression in which r is the row.
func (p Place) evaluate(text string) (typ, result string) {
	typ, result = p.Evaluate(rowVariable.ReplaceAllString(text, p.Variable+"."))
	return nullableType.ReplaceAllString(typ, "$1"), result
}

// record returns lines with an expression, its type and its result. The name of the place is the seed.
func (p Place) record(lines int) (record []byte) {
	g := &generator{random: rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE([]byte(p.Name))), 1))}
	for seen := map[string]bool{}; len(seen) < lines; {
		if text := g.expression(); !seen[text] {
			seen[text] = true
			typ, result := p.evaluate(text)
			record = fmt.Appendf(record, "%s\t%s\t%s\n", text, typ, result)
		}
	}
	return record
}

// judge compares a result with the recorded one and with the reference. It reports whether the result is acceptable.
func (p Place) judge(text, typ, was, is string) (verdict string, ok bool) {
	if is == Refused {
		return "refused", was == Refused
	}
	want, uncertain := p.reference(text)
	switch {
	case uncertain && !p.denotes(is, want):
		return "sign of zero", was == is || was == Failed || was == Refused
	case is == Failed && was != is && was != Refused:
		return "fails now", false
	case is == Failed && p.Name == "views" && strings.Contains(typ, "int") && hasFraction(want):
		return "fraction in an int", true
	case !p.denotes(is, want):
		return fmt.Sprintf("the reference has %v", want), false
	case was == is:
		return "same", true
	case was == Refused || was == Failed:
		return "was " + was, true
	case !p.denotes(was, want):
		return "corrected", true
	case p.Name == "processes" && (strings.Contains(was, "e+") || strings.Contains(was, "-0")):
		return "integer was a double", true // as 1.234567e+06 and -0 are
	}
	return "other bytes for the same value", false
}
