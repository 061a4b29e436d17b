package docs

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/pagetest"
)

// pagesAtOnce is how many pages run at the same time. Each has a Postgres server and a daemon.
const pagesAtOnce = 2

// TestExamples runs every example page. With -update, it writes the real outputs into them.
func TestExamples(t *testing.T) {
	if testing.Short() {
		t.Skip("starts servers")
	}
	opts := pagetest.Options{Binary: devstack.Binary(t), Update: *update}
	running := make(chan struct{}, pagesAtOnce)
	eachPage(t, func(t *testing.T, page *pagetest.Page) {
		if !page.Example {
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
