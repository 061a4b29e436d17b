package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// Commands beside a running daemon find nothing wrong with it. They need only the environment variables that they use,
// and do not use the daemon of another deployment.
func TestCommandsBesideADaemon(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	w := newWard(t, options{})
	w.begin()
	if code, problems := w.check(); code != 0 || len(problems) != 0 {
		t.Errorf("check exits with %d: %+v", code, problems)
	}
	_, sql, _ := w.run("check", "--sql")
	if !strings.Contains(sql, "GRANT SELECT") {
		t.Errorf("check --sql prints %q", sql)
	}
	w.database.Exec(sql)

	whole := w.environment
	w.environment = slices.DeleteFunc(slices.Clone(whole), func(v string) bool {
		return strings.HasPrefix(v, "DATABASE_URL=") || strings.HasPrefix(v, "REDIS_URL=")
	})
	for _, command := range [][]string{{"status"}, {"deadletters", "list"}, {"verify", "parcels"}} {
		if code, stdout, stderr := w.run(command...); code != 0 {
			t.Errorf("%v without the environment exits with %d:\n%s%s", command, code, stdout, stderr)
		}
	}
	w.environment = whole
	for _, command := range [][]string{{"rebuild", "nothing"}, {"verify", "nothing"}, {"replay", "nothing.search", "--from", "0/1"}, {"history", "nothing", "1"}, {"deadletters", "list", "--view", "nothing"}} {
		if code, _, stderr := w.run(command...); code != 1 || !strings.Contains(stderr, "there is no") {
			t.Errorf("%v exits with %d: %s", command, code, stderr)
		}
	}

	other := newWard(t, options{})
	text := other.configuration()
	other.write("lanternist.yaml", []byte(strings.Replace(text, strings.TrimPrefix(other.base, "http://"), strings.TrimPrefix(w.base, "http://"), 1)))
	code, problems := other.check()
	if code != 2 {
		t.Errorf("check exits with %d, want 2", code)
	}
	expect(t, problems, []expected{{"http", []string{"another deployment", w.slot, "http.listen"}}})
	for _, command := range []string{"status", "apply", "run"} {
		if code, stdout, stderr := other.run(command); code != 1 || !strings.Contains(stderr, "another deployment") {
			t.Errorf("%s exits with %d:\n%s%s", command, code, stdout, stderr)
		}
	}
	w.d.stop()
}
