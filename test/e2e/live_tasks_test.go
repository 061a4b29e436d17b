package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/jwttest"
)

// Markers begin texts that some callers must never get.
const (
	hiddenMarker  = "hidden"  // in a field that members do not see
	foreignMarker = "foreign" // in rows that no end user sees
)

const (
	taskCount = 24 // ids of the tasks that change; the foreign ones begin at 101

	// tasksSchema has the judge: the SQL view visible has the document that each caller must get for each task.
	tasksSchema = `
CREATE TABLE tasks (id int PRIMARY KEY, tenant text NOT NULL, status text NOT NULL, rank int NOT NULL, note text,
	secret text NOT NULL DEFAULT 'hidden', parts int NOT NULL DEFAULT 1);
CREATE TABLE task_members (task_id int, user_id text, PRIMARY KEY (task_id, user_id));
CREATE VIEW visible AS
SELECT caller, t.*, jsonb_build_object('id', id, 'tenant', tenant, 'status', status, 'rank', rank, 'note', note) ||
	CASE WHEN whole THEN jsonb_build_object('secret', secret, 'share', 100 / nullif(parts, 0), 'members', members) ELSE '{}' END AS document
FROM (VALUES ('ada', 'acme', false), ('bob', 'acme', false), ('cy', 'zenith', true), ('dee', 'zenith', false), ('key', NULL, true)) c (caller, org, whole),
	(SELECT *, ARRAY(SELECT user_id FROM task_members WHERE task_id = id ORDER BY 1) AS members FROM tasks) t
WHERE parts <> 0 AND (org IS NULL OR org = tenant AND (whole OR caller = ANY (members)));
`
	// fillTasks adds the tasks that are missing. Ada is also a member of the foreign ones.
	fillTasks = `
INSERT INTO tasks SELECT i, (ARRAY['acme', 'zenith'])[1 + i % 2], (ARRAY['open', 'held', 'done'])[1 + i % 3], i % 10, 'note ' || i
	FROM generate_series(1, 24) i ON CONFLICT DO NOTHING;
INSERT INTO tasks SELECT i, 'other', 'open', 5, 'foreign note' FROM generate_series(101, 103) i ON CONFLICT DO NOTHING;
INSERT INTO task_members SELECT id, u FROM tasks, unnest(ARRAY['ada', 'bob', 'dee']) WITH ORDINALITY m (u, n) WHERE (id + n) % 5 <> 0 ON CONFLICT DO NOTHING;
`
	// taskView cannot be composed if parts is 0. Its arguments are its name, and what follows the fields.
	taskView = `view: %s
from: public.tasks
fields:
  id:
  tenant: {as: keyword}
  status: {as: keyword}
  rank:
  note: {as: keyword}
  secret: {as: none}
  share: {cel: "100 / row.parts", as: none}
  members: {many: public.task_members, on: {task_id: id}, order_by: user_id, value: user_id}
%s`
	taskSinks = "search: {}\ncache: {lookups: [status, [tenant, status]]}\n"
	taskRules = `access:
  - {rule: manager, when: "user.role == 'manager'", rows: {tenant: user.tenant}, fields: all}
  - {rule: member, when: has(user.id), rows: {tenant: user.tenant, members: user.id}, fields: [id, tenant, status, rank, note], history: true}
`
)

var (
	taskTables  = []string{"public.tasks", "public.task_members"}
	taskCallers = []string{"ada", "bob", "cy", "dee", "key"}
)

// seesWholeTasks reports whether no field is hidden from a caller.
func seesWholeTasks(caller string) bool { return caller == "cy" || caller == "key" }

// taskViews returns two views of the same documents. Reads by id of the view found use the search engine.
func taskViews() map[string][]byte {
	return map[string][]byte{
		"task":  fmt.Appendf(nil, taskView, "task", taskSinks+taskRules),
		"found": fmt.Appendf(nil, taskView, "found", "search: {}\n"+taskRules),
	}
}

// taskUsers has the credentials of taskCallers, and of the operator.
type taskUsers struct {
	provider    *jwttest.Issuer
	credentials map[string]string
}

func newTaskUsers(t *testing.T) *taskUsers {
	u := &taskUsers{provider: jwttest.New(t), credentials: map[string]string{"key": access.NewKey(), "operator": access.NewKey()}}
	for name, org := range map[string]string{"ada": "acme", "bob": "acme", "cy": "zenith", "dee": "zenith"} {
		// The tokens outlast a long run.
		claims := map[string]any{"sub": name, "org": org, "role": "member", "exp": int64(1) << 32}
		if seesWholeTasks(name) {
			claims["role"] = "manager"
		}
		u.credentials[name] = u.provider.Token(claims)
	}
	return u
}

// section returns the access section of the configuration.
func (u *taskUsers) section() string {
	return fmt.Sprintf(`access:
  keys:
    reader: {sha256: [%s], scopes: [read]}
    operator: {sha256: [%s], scopes: [admin]}
  issuers:
    shop: {issuer: %q, audience: %s, claims: {id: jwt.sub, tenant: jwt.org, role: jwt.role}}
  limits: {rate: 0, concurrent: 1000, live: 1000}
`, hashOfKey(u.credentials["key"]), hashOfKey(u.credentials["operator"]), u.provider.URL, jwttest.Audience)
}

// install returns the operator's installation of the views. Without engines, Postgres is the only sink.
func (u *taskUsers) install(t *testing.T, engines bool, views map[string][]byte) *installation {
	o := options{tables: taskTables, views: views, more: u.section()}
	if !engines {
		o.search, o.cache, o.more = "none", "none", o.more+"postgres: {url: \"${DATABASE_URL}\"}\n"
	}
	in := install(t, o)
	if !engines {
		in.edit("elasticsearch: {", "# elasticsearch: {", "redis: {", "# redis: {")
	}
	in.database.Exec(tasksSchema, fillTasks)
	return in.withCredential(u.credentials["operator"])
}

// taskStates has every document that a caller could see after some transaction. It is safe for concurrent use.
type taskStates struct{ known sync.Map }

// key returns the same text for equal documents. It leaves out the field extra, which comes and goes with a definition.
func (*taskStates) key(caller string, document []byte) (string, error) {
	var fields map[string]any
	if err := json.Unmarshal(document, &fields); err != nil {
		return "", err
	}
	delete(fields, "extra")
	return fmt.Sprint(caller, fields), nil
}

// has reports whether a caller could ever see a document.
func (s *taskStates) has(caller string, document []byte) bool {
	key, err := s.key(caller, document)
	_, known := s.known.Load(key)
	return known && err == nil
}

// commit runs statements in one transaction. It records the resulting states before anything can read them.
func (s *taskStates) commit(ctx context.Context, conn *pgx.Conn, statements ...string) error {
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, strings.Join(statements, ";\n")); err != nil {
			return fmt.Errorf("%q: %w", statements, err)
		}
		rows, err := tx.Query(ctx, "SELECT caller, document::text FROM visible")
		if err != nil {
			return err
		}
		var caller, document string
		_, err = pgx.ForEachRow(rows, []any{&caller, &document}, func() error {
			key, err := s.key(caller, []byte(document))
			s.known.Store(key, true)
			return err
		})
		return err
	})
}

// changeTasks returns the statements of a random transaction.
func changeTasks(r *rand.Rand) []string {
	statements := make([]string, oneOf(r, 1, 1, 1, 2, 5))
	for i := range statements {
		statements[i] = changeTask(r)
	}
	return statements
}

func changeTask(r *rand.Rand) string {
	id, marker := 1+r.IntN(taskCount), r.Uint64()
	tenant, status, user := oneOf(r, "acme", "zenith"), oneOf(r, "open", "held", "done"), oneOf(r, "ada", "bob", "dee")
	set := func(format string, args ...any) string {
		return fmt.Sprintf("UPDATE tasks SET %s WHERE id = %d", fmt.Sprintf(format, args...), id)
	}
	insert := fmt.Sprintf("INSERT INTO tasks VALUES (%d, '%s', '%s', %d, 'new %x') ON CONFLICT DO NOTHING", id, tenant, status, r.IntN(10), marker)
	join := fmt.Sprintf("INSERT INTO task_members VALUES (%d, '%s') ON CONFLICT DO NOTHING", id, user)
	return oneOf(r,
		set("note = 'note %x'", marker), set(`note = E'%x "é"\n\ndata: {}'`, marker), set("note = NULL"),
		set("status = '%s'", status), set("rank = %d", r.IntN(10)),
		set("secret = '%s %x'", hiddenMarker, marker),
		set("tenant = '%s', note = 'moved %x'", tenant, marker),
		// The document becomes a dead letter, and may have changed its owner.
		set("parts = 0, tenant = '%s', note = 'parked %x'", tenant, marker),
		fmt.Sprintf("UPDATE tasks SET parts = %d WHERE parts = 0 AND id %% 2 = %d", 1+r.IntN(4), id%2),
		insert, insert, fmt.Sprintf("DELETE FROM tasks WHERE id = %d", id),
		fmt.Sprintf("UPDATE tasks SET id = %[1]d WHERE id = %[2]d AND NOT EXISTS (SELECT FROM tasks WHERE id = %[1]d)", 1+r.IntN(taskCount), id),
		join, join, fmt.Sprintf("DELETE FROM task_members WHERE task_id = %d AND user_id = '%s'", id, user),
		fmt.Sprintf("UPDATE tasks SET status = '%s', rank = (rank + 3) %% 10 WHERE id %% 5 = %d", status, id%5),
		fmt.Sprintf("UPDATE tasks SET note = '%s %x' WHERE tenant = 'other'", foreignMarker, marker),
	)
}
