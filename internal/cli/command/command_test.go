package command

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type configured struct {
	File string `name:"config" short:"c" default:"app.yaml" env:"COMMAND_TEST_CONFIG" help:"Configuration file." placeholder:"FILE"`
}

type serve struct {
	configured
	DryRun bool          `help:"Do nothing."`
	Yes    bool          `short:"y"`
	Tables []string      `default:"a,b" help:"Tables."`
	For    time.Duration `default:"20s"`
	Since  time.Time
	Seed   uint64
	Rate   int    `default:"300"`
	How    string `enum:"fast,slow" default:"fast"`
	All    bool   `xor:"what"`
	One    bool   `xor:"what"`
	Dir    string `type:"path"`
}

type show struct {
	View          string `arg:"" help:"The view."`
	ID            string `arg:"" optional:""`
	Field         string `arg:"" optional:""`
	CorrelationID string `required:"" placeholder:"ID"`
}

type program struct {
	Serve  serve `cmd:"" help:"Serve."`
	Things struct {
		Show show `cmd:"" help:"Show a thing, with a text that is so long that it does not fit into one line of the table."`
	} `cmd:"" help:"Things."`
}

func parse(t *testing.T, words ...string) (any, error) {
	t.Helper()
	c, err := New("app", "An app.", &program{}).Parse(words)
	return c.Value(), err
}

func TestParse(t *testing.T) {
	home, err := os.UserHomeDir()
	if err != nil {
		t.Fatal(err)
	}
	plain := serve{configured: configured{"app.yaml"}, Tables: []string{"a", "b"}, For: 20 * time.Second, Rate: 300, How: "fast"}
	with := func(change func(*serve)) *serve {
		s := plain
		change(&s)
		return &s
	}
	for _, test := range []struct {
		words string
		want  any
	}{
		{"serve", &plain},
		{"serve -y --dry-run", with(func(s *serve) { s.Yes, s.DryRun = true, true })},
		{"serve --dry-run=false", &plain},
		{"serve -yc other.yaml", with(func(s *serve) { s.Yes, s.File = true, "other.yaml" })},
		{"serve -cother.yaml", with(func(s *serve) { s.File = "other.yaml" })},
		{"serve --tables=x --tables y,z", with(func(s *serve) { s.Tables = []string{"x", "y", "z"} })},
		{"serve --for 1m --since 2026-01-31T12:00:00Z --seed 7 --rate=-1 --how slow", with(func(s *serve) {
			s.For, s.Since, s.Seed, s.Rate, s.How = time.Minute, time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC), 7, -1, "slow"
		})},
		{"serve --dir ~/x", with(func(s *serve) { s.Dir = filepath.Join(home, "x") })},
		{"things show v --correlation-id 7", &show{View: "v", CorrelationID: "7"}},
		{"things show --correlation-id=-7 -- v -x", &show{View: "v", ID: "-x", CorrelationID: "-7"}},
	} {
		got, err := parse(t, strings.Fields(test.words)...)
		if err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, %v; want %+v", test.words, got, err, test.want)
		}
	}
}

func TestEnvironment(t *testing.T) {
	t.Setenv("COMMAND_TEST_CONFIG", "env.yaml")
	for words, want := range map[string]string{"serve": "env.yaml", "serve -c flag.yaml": "flag.yaml"} {
		got, err := parse(t, strings.Fields(words)...)
		if err != nil || got.(*serve).File != want {
			t.Errorf("%s: %+v, %v", words, got, err)
		}
	}
}

func TestMistakes(t *testing.T) {
	for words, want := range map[string]string{
		"":                           "expected a command: serve, things",
		"things":                     "expected a command: show",
		"serv":                       `there is no command "serv" (did you mean "serve"?)`,
		"serve --dryrun":             `unknown flag --dryrun (did you mean "--dry-run"?)`,
		"serve -x":                   "unknown flag -x",
		"serve more":                 `unexpected argument "more"`,
		"serve --rate":               "--rate needs a value",
		"serve --rate --dry-run":     `--rate needs a value; if "--dry-run" is meant, write: --rate=--dry-run`,
		"serve --rate much":          `--rate: "much" is not a number`,
		"serve --seed=-1":            `--seed: "-1" is not a number of at least 0`,
		"serve --since monday":       `--since: "monday" is not a time, such as 2026-01-31T12:00:00Z`,
		"serve --how well":           `--how: "well" is none of fast, slow`,
		"serve --all --one":          "--all and --one exclude each other",
		"things show":                "expected <view>\nmissing flags: --correlation-id=ID",
		"things show --nonsense a":   "unknown flag --nonsense",
		"serve --yes=perhaps --rate": `--yes: "perhaps" is not true or false`,
	} {
		if _, err := parse(t, strings.Fields(words)...); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", words, err, want)
		}
	}
}

func TestHelp(t *testing.T) {
	for words, want := range map[string]string{
		"--help": `Usage: app <command>

An app.

Flags:
  -h, --help    Show this help.

Commands:
  serve          Serve.
  things show    Show a thing, with a text that is so long that it does not fit
                 into one line of the table.

Run "app <command> --help" for more information on a command.
`,
		"things show -h": `Usage: app things show --correlation-id=ID <view> [<id> [<field>]] [flags]

Show a thing, with a text that is so long that it does not fit into one line of
the table.

Arguments:
  <view>       The view.
  [<id>]
  [<field>]

Flags:
  -h, --help                 Show this help.
      --correlation-id=ID
`,
	} {
		c, err := New("app", "An app.", &program{}).Parse(strings.Fields(words))
		if !errors.Is(err, ErrHelp) {
			t.Fatal(err)
		}
		var b strings.Builder
		if err := c.PrintHelp(&b); err != nil || b.String() != want {
			t.Errorf("%s: %v\n%s", words, err, b.String())
		}
	}
}

func TestHelpWithHeadings(t *testing.T) {
	var root struct {
		Serve serve `cmd:"" group:"Often" help:"Serve."`
		Files files `cmd:"" group:"Now and then"`
		Show  show  `cmd:"" group:"Often" help:"Show."`
	}
	const want = `
Commands:

Often
  serve    Serve.
  show     Show.

Now and then
  files read    Read.

`
	var b strings.Builder
	if err := New("app", "An app.", &root).PrintHelp(&b); err != nil || !strings.Contains(b.String(), want) {
		t.Errorf("%v\n%s", err, b.String())
	}
}

// files is a group with a longer help, and a command whose argument is a list.
type files struct {
	Read struct {
		Names []string `arg:""`
	} `cmd:"" help:"Read."`
}

func (files) Help() string { return "Read files, and more." }

func TestListOfArguments(t *testing.T) {
	var root struct {
		Files files `cmd:"" help:"Files."`
	}
	c := New("app", "An app.", &root)
	if _, err := c.Parse([]string{"files", "read", "a", "b", "c"}); err != nil || !slices.Equal(root.Files.Read.Names, []string{"a", "b", "c"}) {
		t.Errorf("got %q, %v", root.Files.Read.Names, err)
	}
	if _, err := c.Parse([]string{"files", "read"}); err == nil {
		t.Error("a list can be empty")
	}
	if c.Commands[0].Help != (files{}).Help() {
		t.Errorf("the help is %q", c.Commands[0].Help)
	}
}
