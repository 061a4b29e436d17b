package docs

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/pagetest"
	"github.com/lanternist/lanternist/views"
)

// TestYAMLExamples passes every YAML block of the manual to the parser that would read it.
func TestYAMLExamples(t *testing.T) {
	eachPage(t, func(t *testing.T, page *pagetest.Page) {
		for _, err := range yamlProblems(page) {
			t.Error(err)
		}
	})
}

// untitled is the name of a block without a title.
const untitled = "block"

// yamlExample is a YAML block with the files that its page has written up to there.
type yamlExample struct {
	name  string
	text  string
	whole bool // it is a whole file
	files map[string]string
}

// yamlKinds has the parser for each value of the option as.
var yamlKinds = map[string]func(yamlExample) error{
	"config":       parseConfig,
	"view":         parserOf(views.Parse),
	"fields":       parseFields,
	"process":      parserOf(processfile.Parse),
	"process-test": parseProcessTests,
	"rules":        parserOf(envelopes.ParseRules),
	"folds":        parserOf(envelopes.ParseFolds),
	"contract":     parseContract,
	"other":        func(yamlExample) error { return nil },
}

// yamlTitles gives a block without the option as its kind. The first pattern that matches the title counts.
var yamlTitles = []struct{ pattern, kind string }{
	{`(^|/)lanternist[^/]*\.yaml$`, "config"},
	{`(^|/)views/`, "view"},
	{`(^|/)tests/|\.test\.yaml$`, "process-test"},
	{`(^|/)processes/`, "process"},
	{`(^|/)rules(/|\.yaml$)`, "rules"},
	{`(^|/)folds(/|\.yaml$)`, "folds"},
	{`/type\.yaml$`, "contract"},
}

// yamlExamples returns the YAML blocks of a page. The files of an example are valid until the next one.
func yamlExamples(page *pagetest.Page) iter.Seq2[pagetest.Block, yamlExample] {
	return func(yield func(pagetest.Block, yamlExample) bool) {
		files := map[string]string{}
		for _, b := range page.Blocks {
			e := yamlExample{name: cmp.Or(b.Title, untitled), text: b.Text, whole: b.Title != "" && !b.Append, files: files}
			if b.Append {
				e.text = files[b.Title] + b.Text
			}
			if b.Title != "" {
				files[b.Title] = e.text
			}
			if (b.Language == "yaml" || b.Language == "yml") && !yield(b, e) {
				return
			}
		}
	}
}

func yamlProblems(page *pagetest.Page) (problems []error) {
	for b, e := range yamlExamples(page) {
		kind := yamlKind(b)
		err := fmt.Errorf("unknown kind; write as= with one of %v", slices.Sorted(maps.Keys(yamlKinds)))
		if parse := yamlKinds[kind]; parse != nil {
			err = parse(e)
		}
		// A page may show a mistake, to show what the program says about it.
		if b.Invalid && err == nil {
			err = errors.New("the block has the option invalid, but the parser accepts it")
		} else if b.Invalid && yamlKinds[kind] != nil {
			err = nil
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("%s:%d: yaml as=%s: %w", page.Path, b.Line, kind, err))
		}
	}
	return problems
}

func yamlKind(b pagetest.Block) string {
	for _, t := range yamlTitles {
		if b.As == "" && regexp.MustCompile(t.pattern).MatchString(b.Title) {
			return t.kind
		}
	}
	return b.As
}

func parserOf[T any](parse func(file string, data []byte) (T, error)) func(yamlExample) error {
	return func(e yamlExample) error {
		_, err := parse(e.name, []byte(e.text))
		return err
	}
}

func parseFields(e yamlExample) error {
	e.text = viewOfFields(e.text)
	return parserOf(views.Parse)(e)
}

func viewOfFields(text string) string {
	return "view: example\nfrom: public.example\ncache: {}\nfields:\n  " + strings.ReplaceAll(text, "\n", "\n  ")
}

// parseProcessTests writes the files of the page, because the parser reads the definition that the tests name. A block
// without a title is taken to be in the directory processes.
func parseProcessTests(e yamlExample) error {
	dir, err := os.MkdirTemp("", "page")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	files := fstest.MapFS{}
	for name, text := range e.files {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, files); err != nil {
		return err
	}
	if e.name == untitled {
		dir = path.Join(dir, "processes")
	}
	_, err = processfile.ParseTests(path.Join(dir, e.name), []byte(e.text))
	return err
}

var (
	fileReference = regexp.MustCompile(`\$\{file:([^}]*)\}`)
	// otherSection matches the problems of a part of a configuration that the rest of the file would solve.
	otherSection = regexp.MustCompile(`^(source\.url|source\.tables|views) is missing`)
)

func parseConfig(e yamlExample) error {
	text := fileReference.ReplaceAllString(e.text, "$${FILE_$1}")
	_, err := config.Parse(e.name, []byte(text), func(name string) (string, bool) {
		if strings.Contains(text, "${"+name+":-") {
			return "", false
		}
		return exampleValue(name), true
	})
	var problems config.Problems
	if e.whole || !errors.As(err, &problems) {
		return err
	}
	problems = slices.DeleteFunc(problems, func(p config.Problem) bool { return otherSection.MatchString(p.Text) })
	if len(problems) == 0 {
		return nil
	}
	return problems
}

// exampleValue returns a value for a variable of the environment that fits its name.
func exampleValue(name string) string {
	for _, v := range []struct{ pattern, value string }{
		{`^LANTERNIST_ENV$`, "production"},
		{`SHA256`, fmt.Sprintf("%x", sha256.Sum256([]byte(name)))},
		{`SECRET|TOKEN|PASSWORD|KEY`, "c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3I="},
		{`DATABASE|POSTGRES`, "postgres://localhost/shop"},
		{`REDIS`, "redis://localhost"},
		{`KAFKA`, "kafka://localhost:9092"},
		{`RABBIT|AMQP`, "amqp://localhost"},
		{`NATS`, "nats://localhost"},
		{`URL|HOOK`, "https://example.com"},
		{`LISTEN`, "127.0.0.1:8080"},
	} {
		if regexp.MustCompile(v.pattern).MatchString(strings.ToUpper(name)) {
			return v.value
		}
	}
	return "example"
}

// parseContract loads a type.yaml with the schemas of its directory that the page has written before it.
func parseContract(e yamlExample) error {
	dir := path.Dir(e.name)
	files := fstest.MapFS{"order.placed/type.yaml": {Data: []byte(e.text)}}
	for name, text := range e.files {
		if dir != "." && path.Dir(name) == dir && path.Ext(name) == ".json" {
			files["order.placed/"+path.Base(name)] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	_, err := contracts.Load(contracts.Config{Files: files})
	var problems contracts.Problems
	if len(files) == 1 && errors.As(err, &problems) && len(problems) == 1 && strings.Contains(problems[0].Text, "has no version") {
		return nil
	}
	return err
}

func TestYAMLMistakesAreFound(t *testing.T) {
	for block, want := range map[string]string{
		"\na: 1":                                    "unknown kind",
		"as=veiw invalid\na: 1":                     "unknown kind",
		"as=config\nhttp: {max_wiat: 1s}":           "max_wiat",
		"title=\"lanternist.yaml\"\nlog: {}":        "source.url is missing",
		"as=config invalid\nlog: {}":                "the parser accepts it",
		"title=\"views/a.yaml\"\nveiw: a":           "veiw",
		"as=fields\nname: {sa: text}":               `"sa"`,
		"title=\"processes/a.yaml\"\nworkflow: a":   "workflow",
		"title=\"processes/tests/a.yaml\"\ntset: a": "tset",
		"as=rules\n- evnt: a":                       "evnt",
		"as=folds\nflod: a":                         "flod",
		"title=\"events/a.b/type.yaml\"\ncast: []":  "cast",
	} {
		page, err := pagetest.Parse("a.md", "```yaml "+block+"\n```")
		if err == nil {
			err = errors.Join(yamlProblems(page)...)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", block, err, want)
		}
	}
}
