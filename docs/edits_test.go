package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/pagetest"
)

// TestEditedAnswerFails runs a page in which the second of two equal answers has another price.
func TestEditedAnswerFails(t *testing.T) {
	if testing.Short() {
		t.Skip("starts servers")
	}
	const read = "$ curl localhost:8080/v1/views/prices/1\n"
	page := strings.Join([]string{
		"<!-- example after=start/sample-database.md -->\n`lanternist.yaml`:\n",
		`yaml title="lanternist.yaml"
source: {url: "${DATABASE_URL}", tables: [public.products]}
postgres: {url: "${DATABASE_URL}"}
views: [prices.yaml]
`, "\n`prices.yaml`:\n",
		"yaml title=\"prices.yaml\"\n{view: prices, from: public.products, fields: {price: }, cache: {}}\n", "\n",
		"console background=daemon\n$ lanternist run\n… msg=listening url=http://127.0.0.1:8080\n", "\n",
		"console retry\n" + read + `{"price":39.90}` + "\n", "\n",
		"console\n" + read + `{"price":39.91}` + "\n", "\n",
	}, "```")
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(".")); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "edited.md")
	if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
		t.Fatal(err)
	}
	err := pagetest.Run(t, path, pagetest.Options{Binary: harness.Binary(t)})
	const want = "> {\"price\":39.91}\n--- the real output:\n  {\"price\":39.90}\n"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v\nwant %s", err, want)
	}
}

// TestEditedOutputsDiffer edits each word and each number in the outputs of all example pages, one at a time. Unless
// the value varies between runs, the edited line must not match the original.
func TestEditedOutputsDiffer(t *testing.T) {
	eachPage(t, func(t *testing.T, page *pagetest.Page) {
		tested := map[string]bool{}
		for _, b := range page.Blocks {
			for _, s := range b.Steps {
				for _, line := range s.Output {
					if page.Example && !tested[line] {
						tested[line] = true
						testEdits(t, line)
					}
				}
			}
		}
	})
}

var wordOrNumber = regexp.MustCompile(`\pL+|\d+`)

func testEdits(t *testing.T, line string) {
	t.Helper()
	original := pagetest.Expect([]string{line})
	if !original.Matches([]string{line}) {
		t.Errorf("%q does not match itself", line)
	}
	variable := pagetest.Variable(line)
	for _, at := range wordOrNumber.FindAllStringIndex(line, -1) {
		start, end := at[0], at[1]
		if slices.ContainsFunc(variable, func(s pagetest.Span) bool { return start < s.End && s.Start < end }) {
			continue
		}
		edited := line[:start] + "edited" + line[end:]
		last := line[end-1]
		isNumber := last >= '0' && last <= '9'
		if isNumber {
			edited = line[:end-1] + string('0'+(last-'0'+1)%10) + line[end:]
		}
		// Expect is slow. It is called again only for numbers, which an edit could turn into a value that varies.
		if original.Matches([]string{edited}) || isNumber && pagetest.Expect([]string{edited}).Matches([]string{line}) {
			t.Errorf("these lines match:\n%s\n%s", edited, line)
		}
	}
}
