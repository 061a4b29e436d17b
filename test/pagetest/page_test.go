package pagetest

import (
	"reflect"
	"strings"
	"testing"
)

// markdown turns ~~~ into fences and ´ into backticks, which a raw string cannot contain.
var markdown = strings.NewReplacer("~~~", "```", "´", "`").Replace

func TestParse(t *testing.T) {
	p, err := Parse("a.md", markdown(`<!-- example after=b.md services=redis,elasticsearch -->
1. Add this to ´a b.yaml´:

   ~~~yaml title="a b.yaml" append as=view
   a:
     b: 1
   ~~~

<!-- not run: it needs a cluster -->
~~~sh
kubectl apply
~~~
~~~console retry exit=2
$ one \
  two
out
$ three
~~~
~~~console background=daemon
more
^C
$ again
~~~
`))
	if err != nil {
		t.Fatal(err)
	}
	if !p.Example || p.After != "b.md" || len(p.Services) != 2 || len(p.Blocks) != 4 {
		t.Fatalf("page: %+v", p)
	}
	want := Block{Line: 4, Language: "yaml", Text: "a:\n  b: 1\n", Title: "a b.yaml", Append: true, As: "view", indent: "   "}
	if !reflect.DeepEqual(p.Blocks[0], want) {
		t.Errorf("file: %+v", p.Blocks[0])
	}
	steps := []Step{{14, "one \\\n  two", []string{"out"}, 16}, {17, "three", nil, 18}}
	if b := p.Blocks[2]; !b.Retry || b.Exit != 2 || !reflect.DeepEqual(b.Steps, steps) {
		t.Errorf("console: %+v", b)
	}
	steps = []Step{{20, "", []string{"more"}, 20}, {21, "^C", nil, 22}, {22, "again", nil, 23}}
	if b := p.Blocks[3]; b.Background != "daemon" || !reflect.DeepEqual(b.Steps, steps) {
		t.Errorf("background: %+v", b)
	}
}

func TestParseReportsMistakes(t *testing.T) {
	const example = "<!-- example -->\n"
	for text, want := range map[string]string{
		"<!-- example before=b.md -->":                    `a.md:1: unknown option "before"`,
		"<!-- example services=kafka -->":                 `a.md:1: unknown service "kafka"`,
		"<!-- example-->":                                 "a.md:1: the marker",
		"# Title\n" + example:                             "a.md:2: the marker",
		example + "~~~console\n$ a":                       "a.md:2: the block has no closing fence",
		example + "~~~console\na\n~~~":                    `begins with "$ "`,
		example + "~~~console\n$ echo 'a\n~~~":            "the command in line 3 does not end",
		example + "~~~console rety\n$ a\n~~~":             `no option "rety"`,
		example + "~~~console exit=x\n$ a\n~~~":           "invalid syntax",
		example + "~~~console retry background=a\n~~~":    "cannot have retry",
		example + "~~~yaml append\n~~~":                   "append needs a title",
		example + "~~~sh\na\n~~~":                         "not run: REASON",
		example + "´a´\n\nSave:\n~~~sql title=\"a\"\n~~~": "must name `a`",
	} {
		if _, err := Parse("a.md", markdown(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestCommandEndsWhereItWouldInAShell(t *testing.T) {
	for _, command := range []string{
		"a \\\n b",
		"a 'b\n\"c' d",
		"a \"b \\\"\n'c\" d",
		"a |\n b &&\n c",
		"a=$(b\n)",
		"f() {\n a\n}",
		"for i in 1 2; do\n echo done\ndone",
		"if a; then\n b\nfi",
		"a <<'END' | b\nit's (\n$ c\nEND",
		"a=$(b <<END\nc\nEND\n)",
		"a <<<b # it's one line",
	} {
		lines := strings.Split(command, "\n")
		for n := 1; n <= len(lines); n++ {
			if part := strings.Join(lines[:n], "\n"); incomplete(part) != (n < len(lines)) {
				t.Errorf("incomplete(%q) = %t", part, incomplete(part))
			}
		}
	}
}
