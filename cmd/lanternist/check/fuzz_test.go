package check

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/mutate"
)

// definitionKinds has the first key of each kind of file.
var definitionKinds = []string{"view", "event", "fold", "process"}

// fuzzProject checks one definition at a time against the manual's sample database, with the settings of init.
type fuzzProject struct {
	dir      string
	tables   *cdc.Report
	examples []string // the manual's definitions
	kinds    []uint8  // of each example, as an index of definitionKinds
}

func newFuzzProject(t testing.TB) *fuzzProject {
	p, db := &fuzzProject{dir: t.TempDir()}, devstack.Postgres(t)
	pages, _ := filepath.Glob("../../../docs/*/*.md")
	blocks := regexp.MustCompile("(?s)```(sql title=\"shop.sql\"|yaml)[^\n]*\n(?:#[^\n]*\n)*(.*?)```")
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range blocks.FindAllStringSubmatch(string(text), -1) {
			key, _, _ := strings.Cut(m[2], ":")
			if kind := slices.Index(definitionKinds, key); kind >= 0 {
				p.examples, p.kinds = append(p.examples, m[2]), append(p.kinds, uint8(kind))
			} else if m[1] != "yaml" && filepath.Base(page) == "sample-database.md" {
				db.Exec(m[2])
			}
		}
	}
	conn := db.Conn(t.Context())
	defer conn.Close(t.Context())
	if _, err := migrations.Apply(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	t.Setenv("URL", db.URL())
	for kind, setting := range []string{"}\nviews: [f.yaml]", "rules: [f.yaml]}\nviews: []", "folds: [f.yaml]}\nviews: []", "processes: [f.yaml]}\nviews: []"} {
		p.write(t, definitionKinds[kind], `source: {url: "${URL}", tables: [public.*, lanternist.events, lanternist.locks]}
postgres: {url: "${URL}"}
access: {keys: {k: {sha256: [`+strings.Repeat("ab", 32)+`], claims: {customer: 1, roles: [support]}}}}
events: {store: {url: "${URL}"}, consumers: {q: {queue: {}}}, `+setting+"\n")
	}
	var err error
	if p.tables, err = cdc.PreflightSchema(t.Context(), newSchemaCheck(filepath.Join(p.dir, "view")).source); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *fuzzProject) write(t testing.TB, name, text string) {
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// accepts does what Schema does, but reads no catalog. It fails the test for a panic, a broken message, or a cost that
// is out of proportion to the text.
func (p *fuzzProject) accepts(t *testing.T, kind uint8, text string) bool {
	defer func() {
		if cause := recover(); cause != nil {
			t.Errorf("panic: %v\n%s\n%s", cause, text, debug.Stack())
		}
	}()
	p.write(t, "f.yaml", text)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c := newSchemaCheck(filepath.Join(p.dir, definitionKinds[int(kind)%len(definitionKinds)]))
	c.add(checkFit(t.Context(), c.cfg, &daemonQuery{remembered: &follow.Memory{}}, c.defs, p.tables).problems)
	runtime.ReadMemStats(&after)
	messages, allocated := fmt.Sprint(c.Problems), int(after.TotalAlloc-before.TotalAlloc)
	if allocated > 128<<20+20_000*len(text) || len(messages) > 64<<10+100*len(text) {
		t.Errorf("%d MiB allocated, and %d bytes of messages: %.500s\n%.3000s", allocated>>20, len(messages), messages, text)
	}
	for _, broken := range []string{"%!", "runtime error", "<nil>"} {
		if strings.Contains(messages, broken) && !strings.Contains(text, broken) {
			t.Errorf("%.2000s\n%.3000s", messages, text)
		}
	}
	return !anyBlocks(c.Problems)
}

func FuzzCheck(f *testing.F) {
	p := newFuzzProject(f)
	for i, text := range p.examples {
		f.Add(p.kinds[i], text)
	}
	f.Fuzz(func(t *testing.T, kind uint8, text string) { p.accepts(t, kind, text) })
}

func TestMutatedDefinitions(t *testing.T) {
	p := newFuzzProject(t)
	valid := map[uint8]bool{}
	for i, text := range p.examples {
		valid[p.kinds[i]] = valid[p.kinds[i]] || p.accepts(t, p.kinds[i], text)
	}
	for kind, name := range definitionKinds {
		if !valid[uint8(kind)] {
			t.Errorf("no example of the kind %s is accepted, so its mutants reach little", name)
		}
	}
	accepted := 0
	for i, text := range mutate.Mutants(t, 300, p.examples) {
		if p.accepts(t, p.kinds[i], text) {
			accepted++
		}
	}
	t.Logf("%d were accepted", accepted)
}
