package check

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestCheckWarnsOfAStartOver(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE users (id int PRIMARY KEY, hash text)`, `CREATE PUBLICATION lanternist FOR TABLE users WITH (publish_via_partition_root = true)`)
	db.Exec(`SELECT pg_create_logical_replication_slot('` + db.Name() + `', 'pgoutput')`)
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := fmt.Sprintf("source:\n  url: %q\n  slot: %s\n  tables: [public.*]\n  exclude_columns: [public.users.pw if exists]\nhttp: {listen: '127.0.0.1:0'}\n", db.URL(), db.Name())
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	problems, notes, _, _ := check(t.Context(), file, &daemonQuery{})
	if hasCode(problems, codeStartOver) || hasCode(problems, "exclude-missing") || !hasCode(notes, "exclude-missing") {
		t.Errorf("with a slot that was never read: problems %v, notes %v", problems, notes)
	}

	db.Exec(`INSERT INTO users VALUES (1, 'a')`)
	db.Exec(`SELECT count(*) FROM pg_logical_slot_get_binary_changes('` + db.Name() + `', NULL, NULL, 'proto_version', '1', 'publication_names', 'lanternist')`)
	problems, notes, _, _ = check(t.Context(), file, &daemonQuery{})
	for _, code := range []string{codeStartOver, "exclude-missing"} {
		if !slices.ContainsFunc(problems, func(p kind.Problem) bool { return p.Code == code && p.Warning }) || hasCode(notes, code) {
			t.Errorf("%s is not a warning: problems %v, notes %v", code, problems, notes)
		}
	}
}

func TestNextStep(t *testing.T) {
	for _, c := range []struct{ code, against, want string }{
		{"", againstRecord, "lanternist run"},
		{"", AgainstDaemon, "lanternist apply"},
		{"slot-active", againstNone, "stop the other reader of the slot or set another source.slot, and check again"},
		{codeStartOver, againstNone, "lanternist run, if you want to start over"},
	} {
		r := Report{Against: c.against, Problems: []kind.Problem{{Code: c.code, Warning: true}}}
		if got := r.NextStep(); got != c.want {
			t.Errorf("with %q against %s: %s, want %s", c.code, c.against, got, c.want)
		}
	}
}
