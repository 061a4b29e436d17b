package main

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestHelpCommand(t *testing.T) {
	for _, words := range [][]string{nil, {"journal"}, {"deadletters", "list"}, {"history"}} {
		_, want, _ := lanternist(append(words, "--help")...)
		if code, got, _ := lanternist(append([]string{"help"}, words...)...); code != exitOK || got != want || !strings.HasPrefix(got, "Usage: lanternist") {
			t.Errorf("help %s: exit code %d\n%s", words, code, got)
		}
	}
}

func TestCompletion(t *testing.T) {
	for line, want := range map[string]string{
		"lanternist re":                     "rebuild remove replay",
		"lanternist deadletters l":          "list",
		"lanternist deadletters l| --json":  "list",
		"lanternist verify --against=s":     "source",
		"lanternist apply --dry":            "--dry-run",
		"lanternist verify v --against ":    "mirror source",
		"lanternist remove --yes --config ": "", // the shell offers files, and the command does not run
	} {
		t.Setenv("COMP_LINE", strings.Replace(line, "|", "", 1))
		t.Setenv("COMP_POINT", strconv.Itoa(strings.Index(line+"|", "|"))) // the bar marks the cursor
		code, out, stderr := lanternist(strings.Fields(line)[1:]...)
		if got := strings.Join(slices.Sorted(strings.FieldsSeq(out)), " "); code != exitOK || got != want {
			t.Errorf("%s: exit code %d, %q; want %q\n%s", line, code, got, want, stderr)
		}
	}
}

func TestMistakesInCommandLine(t *testing.T) {
	t.Setenv("DATABASE_URL", "")
	for words, want := range map[string]string{
		"":                             "expected one of",
		"statu":                        `did you mean "status"?`,
		"help statu":                   `did you mean "status"?`,
		"apply --dryrun":               `did you mean "--dry-run"?`,
		"apply --wait=perhaps":         "See: lanternist apply --help",
		"verify v --against=x":         `--against must be one of "mirror","source"`,
		"dev --pause --clean":          "--pause and --clean can't be used together",
		"init":                         "missing flags: --url",
		"init --url=":                  "--url: the value is empty",
		"check --schema-only --before": "--before: expected",
	} {
		if code, _, got := lanternist(strings.Fields(words)...); code != exitBadInput || !strings.Contains(got, want) {
			t.Errorf("%s: exit code %d, %s; want %s", words, code, got, want)
		}
	}
}

func TestConfigurationOfCommandLine(t *testing.T) {
	for _, c := range []struct{ variable, words, want string }{
		{"", "dev", "lanternist.yaml"}, {"env.yaml", "dev", "env.yaml"}, {"env.yaml", "dev -c flag.yaml", "flag.yaml"},
	} {
		t.Setenv("LANTERNIST_CONFIG", c.variable)
		found, err := parse(append(strings.Fields(c.words), "make", "a,b", "-c", "x"), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		if got := found.Target.Interface().(devCmd); got.File != c.want || !slices.Equal(got.Command, []string{"make", "a,b", "-c", "x"}) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
