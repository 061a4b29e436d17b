package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// Commands that read print the same bytes with and without a daemon. Those that change something differ only in counts,
// positions and times.
func TestCommandsPrintTheSameWithoutADaemon(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	s := installShares(t)
	s.write("lanternist.yaml", []byte(s.configuration()+withArchive))
	s.Exec("INSERT INTO shares VALUES ('a'), ('b')")
	d := s.start()
	d.ready()
	s.Exec("INSERT INTO shares VALUES ('x', 0), ('y', 0), ('z', 0)")
	check(t, s.api().Wait(t.Context(), "share", s.position()))
	s.checkpointed()

	change := func(discarded string) {
		t.Helper()
		prints := func(command, pattern string) {
			t.Helper()
			code, stdout, stderr := s.run(strings.Fields(command)...)
			if code != 0 || !regexp.MustCompile("^"+pattern+"\n$").MatchString(stdout) {
				t.Errorf("%s exited with %d, and does not print %s:\n%s%s", command, code, pattern, stdout, stderr)
			}
		}
		const letters = `\nshare.postgres: \d dead letters?; see: lanternist deadletters list --projector share.postgres`
		prints("rebuild share --as-of "+s.position()+" --into earlier", `earlier: \d documents of share as of .*\nread them as view earlier.*\n3 documents were refused.*`)
		prints("rebuild --drop earlier", `earlier: removed`)
		prints("rebuild share", `postgres: \d documents in \S+, live now`+letters)
		prints("rebuild share --rollback", `postgres: caught up with .*, the generation before is live now`+letters)
		prints("deadletters discard --projector share.postgres --document "+discarded, `1 dead letter discarded\.`)
		prints("mirror checkpoint", `\S+: \d tables?, \d+ rows, .*, up to \S+`)
		prints("journal archive", `archived up to batch \d+: \d+ files?, .*B`)
	}
	change("x")

	_, list, _ := s.run("deadletters", "list", "--projector", "share.postgres")
	_, id, _ := strings.Cut(list, "deadletters show ")
	id, _, _ = strings.Cut(id, "\n")
	reads := map[string]int{ // with their exit codes
		"deadletters list": 0, "deadletters list --json --limit 1": 0, "deadletters show " + id: 0, "deadletters show none": 2,
		"deadletters discard --view share --dry-run": 0, "deadletters discard --all --dry-run --json": 0, "deadletters discard --document none": 1,
		"events export --table public.shares": 0, "events export --table public.sharse": 2, "events export --consumer none": 2,
		"schemas list": 0, "schemas list --types --json": 0, "schemas show shares --json": 0, "schemas usage": 0,
		"mirror list": 0, "mirror list --json": 0,
		"rebuild none": 1, "rebuild --drop none": 2, "rebuild none --as-of 0/1 --into earlier": 2,
	}
	read := func(command string) string {
		t.Helper()
		code, stdout, stderr := s.run(strings.Fields(command)...)
		if code != reads[command] {
			t.Errorf("%s exited with %d, want %d: %s", command, code, reads[command], stderr)
		}
		return fmt.Sprintf("stdout:\n%sstderr:\n%s", stdout, stderr)
	}
	withDaemon := map[string]string{}
	for command := range reads {
		withDaemon[command] = read(command)
	}
	d.stop()
	for command, want := range withDaemon {
		if got := read(command); got != want {
			t.Errorf("%s without a daemon:\n%s\nwith one:\n%s", command, got, want)
		}
	}
	change("y")
}
