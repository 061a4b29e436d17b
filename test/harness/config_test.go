package harness

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views/starter"
)

// This fails when init begins to write a setting that tests do not get.
func TestConfigEqualsThatOfInit(t *testing.T) {
	settings := func(text string) string {
		c, err := config.Parse("lanternist.yaml", []byte(text), func(string) (string, bool) { return "postgres://localhost/db", true })
		if err != nil {
			t.Fatalf("%v, in:\n%s", err, text)
		}
		all, err := c.Settings()
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(all)
	}
	got := settings(`source: {url: "${DATABASE_URL}", slot: lanternist_n, tables: [public.t]}
postgres: {url: "${DATABASE_URL}"}
http: {listen: "127.0.0.1:1"}
views: [views/*.yaml]`)
	want := settings(starter.Config{Name: "n", Tables: []string{"public.t"}, Listen: "127.0.0.1:1"}.Text())
	if got != want {
		t.Errorf("tests get\n%s\nand init writes\n%s", got, want)
	}
	if _, err := Add("source: {", Setting{"a", "1"}); err == nil {
		t.Error("invalid YAML was accepted")
	}
}

func TestAddKeepsTheText(t *testing.T) {
	for text, want := range map[string]string{
		"x: 1":                      "x: 1\na: {b: 2}\n",
		"a: # none\nx: 1\n":         "a: {b: 2} # none\nx: 1\n",
		"{é: {}, a: {c: 1}}":        "{é: {}, a: {b: 2, c: 1}}",
		"a:\n  c: |\n    t\nx: 1\n": "a:\n  c: |\n    t\n  b: 2\nx: 1\n",
		"x: &x {c: 1}\na: *x\n":     "x: &x {b: 2, c: 1}\na: *x\n",
		"a: {b: }\n":                "a: {b: }\n",
		"a: [1]\n":                  "a: [1]\n",
	} {
		if got, err := Add(text, Setting{"a.b", "2"}); got != want || err != nil {
			t.Errorf("%q became %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestAddReachesEachDocument(t *testing.T) {
	for text, want := range map[string]string{
		"view: a\nfields:\n  where:\n":           "view: a\nfields:\n  where:\nwhere: x\n",
		"view: a\n---\n{view: b}\n---\n":         "view: a\nwhere: x\n---\n{where: x, view: b}\n---\n",
		"- view: a\n- view: b\n  where: other\n": "- view: a\n  where: x\n- view: b\n  where: other\n",
	} {
		if got, err := Add(text, Setting{"where", "x"}); got != want || err != nil {
			t.Errorf("%q became %q, %v; want %q", text, got, err, want)
		}
	}
}
