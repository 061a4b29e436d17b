package viewgen_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/test/viewgen"
)

// setting returns the value of the variable LANTERNIST_VIEWGEN_name.
func setting[T any](t *testing.T, name string, fallback T, parse func(string) (T, error)) T {
	t.Helper()
	text := os.Getenv("LANTERNIST_VIEWGEN_" + name)
	if text == "" {
		return fallback
	}
	value, err := parse(text)
	if err != nil {
		t.Fatalf("LANTERNIST_VIEWGEN_%s: %v", name, err)
	}
	return value
}

// TestViewsEqualSQL compares the documents of generated views with those of their queries, after each transaction.
func TestViewsEqualSQL(t *testing.T) {
	cases, first := setting(t, "CASES", testplan.Size(25, 50), strconv.Atoi), testplan.Seed(t)
	failures, shrinkTime := setting(t, "FAILURES", 1, strconv.Atoi), setting(t, "SHRINK", 30*time.Second, time.ParseDuration)
	features := setting(t, "FEATURES", viewgen.All, viewgen.ParseFeatures)
	s := newSource(t)
	counts, ran := map[string]int{}, 0
	for seed := first; ran < cases && failures > 0; seed++ {
		c := viewgen.Generate(seed, features...)
		for name, n := range c.Constructs {
			counts[name] += n
		}
		ran++
		if err := (&run{source: s, c: c, counts: counts}).check(t.Context()); err != nil {
			err = shrink(t, &run{source: s, c: c}, err, shrinkTime)
			t.Errorf("LANTERNIST_SEED=%d, features %v: %v\n\n%s", seed, features, err, c)
			failures--
		}
	}
	var table strings.Builder
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(&table, "\n%9d  %s", counts[name], name)
	}
	t.Logf("%d cases:%s", ran, &table)
	devstack.Cases(t, ran, "generated views equal their SQL")
}

var particulars = regexp.MustCompile(`[0-9]+`)

// kindOf returns the part of an error that a smaller case must reproduce.
func kindOf(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return particulars.ReplaceAllString(line, "")
}

// shrink makes the case of a failed run smaller, and returns the error of the result.
func shrink(t *testing.T, failed *run, err error, limit time.Duration) error {
	end := time.Now().Add(limit)
	failed.c.Shrink(func(c *viewgen.Case) bool {
		if time.Now().After(end) {
			return false
		}
		next := (&run{source: failed.source, c: c, tamper: failed.tamper, counts: map[string]int{}}).check(t.Context())
		if next == nil || kindOf(next) != kindOf(err) {
			return false
		}
		err = next
		return true
	})
	return err
}

// TestLostBeforeImageIsFound hides from the views where an updated row was. The comparison must notice it.
func TestLostBeforeImageIsFound(t *testing.T) {
	s := newSource(t)
	asInsert := func(ev *event.Event) {
		if ev.Op == event.Update {
			ev.Op, ev.Before = event.Insert, nil
		}
	}
	for seed := range uint64(10) {
		err := (&run{source: s, c: viewgen.Generate(seed), tamper: asInsert, counts: map[string]int{}}).check(t.Context())
		if err == nil {
			continue
		}
		if !strings.HasPrefix(err.Error(), "the copy that Affected keeps differs") {
			t.Fatalf("seed %d: %v", seed, err)
		}
		return
	}
	t.Fatal("no case has failed")
}

func TestSeedDecidesTheCase(t *testing.T) {
	for seed := range uint64(100) {
		if a, b := viewgen.Generate(seed, viewgen.All...).String(), viewgen.Generate(seed, viewgen.All...).String(); a != b {
			t.Fatalf("seed %d gives\n%s\nand\n%s", seed, a, b)
		}
	}
}

func TestShrinkKeepsOnlyTheCause(t *testing.T) {
	hasCause := func(c *viewgen.Case) bool {
		return strings.Contains(c.YAML(), "limit:") && strings.Contains(c.String(), "DELETE FROM")
	}
	shrunk := 0
	for seed := range uint64(10) {
		c := viewgen.Generate(seed)
		if !hasCause(c) {
			continue
		}
		c.Shrink(hasCause)
		if !hasCause(c) || len(c.Views) != 1 || len(c.Steps) != 1 || strings.Count(c.Steps[0].SQL(), ";") != 1 || strings.Contains(c.Create(), "INSERT") {
			t.Fatalf("seed %d shrinks to\n%s", seed, c)
		}
		shrunk++
	}
	if shrunk == 0 {
		t.Fatal("no case has the cause")
	}
}
