package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/testing/pagetest"
)

var (
	editionLine = regexp.MustCompile(`(?m)^edition: 2027\b`)
	// sourceTables matches a configuration that a reader can take as the start of a file.
	sourceTables = regexp.MustCompile(`(?m)^source:(.*\n )*.*\btables:`)
)

// TestExamplesUseTheEdition finds configurations that would give a reader the older defaults, and settings that only
// repeat the edition.
func TestExamplesUseTheEdition(t *testing.T) {
	repeated := editionDefaults(t)
	check := func(t *testing.T, file string, line int, text string) {
		if sourceTables.MatchString(text) && !editionLine.MatchString(text) {
			t.Errorf("%s:%d: the configuration needs edition: 2027", file, line)
		}
		for _, setting := range repeated.FindAllString(text, -1) {
			t.Errorf("%s:%d: remove %q, which the edition sets", file, line, setting)
		}
	}
	eachPage(t, func(t *testing.T, page *pagetest.Page) {
		for b, e := range yamlExamples(page) {
			check(t, page.Path, b.Line, e.text)
		}
	})
	err := filepath.WalkDir("../examples", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		text, err := os.ReadFile(path)
		check(t, path, 1, string(text))
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// editionDefaults returns a pattern for each "key: value" that the edition sets.
func editionDefaults(t *testing.T) *regexp.Regexp {
	settingsWith := func(line string) []config.Setting {
		text := "source: {url: 'postgres://localhost/shop', tables: [public.t]}\nevents: {consumers: {}}\n" + line
		c, err := config.Parse(untitled, []byte(text), os.LookupEnv)
		if err != nil {
			t.Fatal(err)
		}
		settings, err := c.Settings()
		if err != nil {
			t.Fatal(err)
		}
		return settings
	}
	older, lines := settingsWith(""), []string{"values: sql"}
	for _, s := range settingsWith("edition: 2027") {
		if s.Name != "edition" && !slices.Contains(older, s) {
			key := s.Name[strings.LastIndex(s.Name, ".")+1:]
			lines = append(lines, regexp.QuoteMeta(key+": "+s.Value))
		}
	}
	return regexp.MustCompile(`\b(` + strings.Join(lines, "|") + `)\b`)
}
