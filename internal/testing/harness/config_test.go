package harness

import (
	"testing"

	"github.com/lanternist/lanternist/config"
)

func TestConfigIsValid(t *testing.T) {
	const common = "source:\n  url: ${URL}\n  on_gap: exit\n  tables:\n  - public.t\nevents: {consumers: {}}\n"
	for _, rest := range []string{
		"", "mirror:\nhttp: {}", "journal: {url: \"${URL}\"}\ncluster: {node: a}\n",
		"journal: {url: \"nats://localhost\", stream_size: 3MiB}\n",
	} {
		text := MustConfig(t, common+rest)
		c, err := config.Parse("lanternist.yaml", []byte(text), func(string) (string, bool) { return "postgres://localhost/db", true })
		if err != nil {
			t.Fatalf("%v, in:\n%s", err, text)
		}
		if !c.Source.Follows() || c.Source.Spool == 0 || c.Source.OnGap != "exit" || !c.Mirror.IndexColumns ||
			c.HTTP.WaitFor != "mirror" || c.Snapshot.RangeRows != 1_000_000 || MustConfig(t, text) != text {
			t.Errorf("wrong settings in:\n%s", text)
		}
	}
	if _, err := Config("source: {"); err == nil {
		t.Error("invalid YAML was accepted")
	}
}

func TestAddKeepsTheText(t *testing.T) {
	for text, want := range map[string]string{
		"x: 1":                        "x: 1\na: {b: 2}\n",
		"a: # none\nx: 1\n":           "a: {b: 2} # none\nx: 1\n",
		"{é: {}, a: {c: 1}}":          "{é: {}, a: {b: 2, c: 1}}",
		"a:\n  c: |\n    t\nx: 1\n":   "a:\n  c: |\n    t\n  b: 2\nx: 1\n",
		"x: &x {c: 1}\na: *x\n":       "x: &x {b: 2, c: 1}\na: *x\n",
		"a: {b: }\nredis: {url: u}\n": "a: {b: }\nredis: {c: 3, url: u}\n",
		"a: [1]\n":                    "a: [1]\n",
	} {
		if got, err := Add(text, Setting{"a.b", "2"}, Setting{"redis.c", "3"}); got != want || err != nil {
			t.Errorf("%q became %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestView(t *testing.T) {
	for text, want := range map[string]string{
		"view: a\nfields:\n  values:\n":           "view: a\nfields:\n  values:\nvalues: sql\n",
		"view: a\n---\n{view: b}\n---\n":          "view: a\nvalues: sql\n---\n{values: sql, view: b}\n---\n",
		"- view: a\n- view: b\n  values: other\n": "- view: a\n  values: sql\n- view: b\n  values: other\n",
	} {
		if got := MustView(t, text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}
