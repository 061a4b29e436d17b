package docs

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/pagetest"
	"github.com/lanternist/lanternist/test/testplan"
)

// pagesAtOnce is how many pages run at the same time. Each has a Postgres server and a daemon.
const pagesAtOnce = 2

// corePages lists the example pages that every run of the tests includes.
var corePages = []string{
	"README.md", "docs/start/tutorial.md",
	"docs/guides/materialized-view.md", "docs/guides/schema-changes.md",
}

var update = flag.Bool("update", false, "write real outputs into example pages")

// TestExamples runs the example pages of the core. With -update, it writes the real outputs into them.
func TestExamples(t *testing.T) {
	for _, name := range corePages {
		if _, err := os.Stat(filepath.Join("..", name)); err != nil {
			t.Error(err)
		}
	}
	runExamples(t, true)
}

// TestExamplesOfOtherPages is TestExamples for the rest of the manual.
func TestExamplesOfOtherPages(t *testing.T) {
	testplan.Subject(t, "tools/manual")
	runExamples(t, false)
}

// TestCorePathInOneDatabase follows the core path as a reader does, with the database of the tutorial.
func TestCorePathInOneDatabase(t *testing.T) {
	testplan.Subject(t, "tools/manual")
	t.Parallel()
	const between = "lanternist remove --yes\nrm -rf views lanternist.yaml"
	if text, err := os.ReadFile("start/sample-database.md"); err != nil || !strings.Contains(string(text), between) {
		t.Fatalf("the page of the sample database lacks the command %q: %v", between, err)
	}
	err := pagetest.Run(t, "start/tutorial.md", pagetest.Options{Binary: harness.Binary(t), Between: between, Patience: 20 * time.Second, Then: []string{
		"start/sample-database.md", "views/views.md", "guides/shop-search.md", "reading/tokens.md", "access/rules.md",
		"views/changing-views.md", "guides/schema-changes.md", "operation/sizing.md", "operation/monitoring.md",
	}})
	if err != nil {
		t.Fatal(err)
	}
}

func runExamples(t *testing.T, core bool) {
	opts := pagetest.Options{Binary: harness.Binary(t), Update: *update, Warnings: true}
	running := make(chan struct{}, pagesAtOnce)
	eachPage(t, func(t *testing.T, page *pagetest.Page) {
		if !page.Example || slices.Contains(corePages, strings.TrimPrefix(page.Path, "../")) != core {
			return
		}
		t.Parallel()
		running <- struct{}{}
		t.Cleanup(func() { <-running }) // after the cleanups that stop the page's servers
		if err := pagetest.Run(t, page.Path, opts); err != nil {
			t.Fatal(err)
		}
	})
}

// eachPage runs a subtest for README.md and each page below docs/. If LANTERNIST_PAGES is set, it runs one for each
// path in it. These are separated by spaces, and are absolute or relative to the repository.
func eachPage(t *testing.T, test func(*testing.T, *pagetest.Page)) {
	t.Helper()
	names := strings.Fields(os.Getenv("LANTERNIST_PAGES"))
	if len(names) == 0 {
		names = []string{"README.md"}
		for _, page := range manualPages(t) {
			names = append(names, "docs/"+page)
		}
	}
	for _, name := range names {
		t.Run(strings.TrimPrefix(name, "docs/"), func(t *testing.T) {
			path := name
			if !filepath.IsAbs(path) {
				path = filepath.Join("..", name)
			}
			page, err := pagetest.Read(path)
			if err != nil {
				t.Fatal(err)
			}
			mustRun := slices.Contains([]string{"README.md", "docs/start/tutorial.md"}, name) || strings.HasPrefix(name, "docs/guides/")
			if mustRun && !page.Example {
				t.Fatalf("%s must begin with <!-- example -->", name)
			}
			test(t, page)
		})
	}
}
