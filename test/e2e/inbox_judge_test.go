package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/livetest"
)

// inboxPolicy states the guide's rule and inboxGuestRule with row-level security. The setting app.id names the user.
const inboxPolicy = `
ALTER TABLE users ADD guest boolean NOT NULL DEFAULT false;
CREATE VIEW me AS SELECT * FROM users WHERE id = current_setting('app.id');
ALTER TABLE tasks ENABLE ROW LEVEL SECURITY;
CREATE POLICY member ON tasks AS RESTRICTIVE USING (project_id IN (
	SELECT p.id FROM projects p JOIN members USING (org_id) JOIN me ON me.id = user_id));
CREATE POLICY owner ON tasks USING (owner = (SELECT id FROM me WHERE NOT guest));
CREATE POLICY team ON tasks USING (project_id IN (
	SELECT project_id FROM shares JOIN team_members USING (team_id) JOIN me ON me.id = user_id));
CREATE POLICY admin ON tasks USING (project_id IN (
	SELECT p.id FROM projects p JOIN members USING (org_id) JOIN me ON me.id = user_id WHERE role = 'admin' AND NOT guest));
`

// inboxGuestRule comes before the guide's rule, so that a claim from the view also selects the rule and its fields.
const inboxGuestRule = "  - {rule: guest, when: user.guest, rows: {org: user.orgs, teams: user.teams}, fields: [id, title, status, created, org]}\n"

// inboxDocuments has no condition: only the policy selects its rows.
const inboxDocuments = `(SELECT t.*, org_id AS org, jsonb_build_object('id', t.id, 'title', title, 'status', status, 'org', org_id,
		'created', to_char(created AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"+00:00"')) ||
		CASE WHEN (SELECT guest FROM me) THEN '{}' ELSE jsonb_build_object('owner', owner) END AS document
	FROM tasks t JOIN projects p ON p.id = project_id) t`

// inboxJudge runs SQL under the policy. It also sees the open transaction of its connection.
type inboxJudge struct {
	t    *testing.T
	conn *pgx.Conn
}

// judgeAs returns the only value of a user's query. The role pg_read_all_data does not bypass row-level security.
func judgeAs[T any](j inboxJudge, user, sql string) (value T) {
	j.t.Helper()
	var batch pgx.Batch
	batch.Queue("SELECT set_config('role', 'pg_read_all_data', false), set_config('app.id', $1, false)", user)
	batch.Queue(sql).QueryRow(func(row pgx.Row) error { return row.Scan(&value) })
	batch.Queue("RESET ROLE")
	check(j.t, j.conn.SendBatch(j.t.Context(), &batch).Close())
	return value
}

// tasks returns a user's tasks that meet a condition, in an order.
func (j inboxJudge) tasks(user, where, order string) inboxTasks {
	j.t.Helper()
	return judgeAs[inboxTasks](j, user, fmt.Sprintf(`SELECT coalesce(json_agg(json_build_object('id', id::text, 'document', document)
		ORDER BY %s), '[]') FROM %s WHERE %s`, order, inboxDocuments, where))
}

// facet counts a user's tasks that meet a condition, for each value of a field.
func (j inboxJudge) facet(user, where, field string) map[string]int {
	j.t.Helper()
	return judgeAs[map[string]int](j, user, fmt.Sprintf(`SELECT coalesce(json_object_agg(value, count), '{}')
		FROM (SELECT %s AS value, count(*) FROM %s WHERE %s GROUP BY 1) counts`, field, inboxDocuments, where))
}

// inboxTasks is a list of documents.
type inboxTasks []livetest.Document

func (list inboxTasks) ids() (ids []string) {
	for _, d := range list {
		ids = append(ids, d.ID)
	}
	return ids
}

func (list inboxTasks) bodies() documents {
	all := documents{}
	for _, d := range list {
		all[d.ID] = d.Body
	}
	return all
}

// hasMoreThan reports whether the list has an id that another one lacks.
func (list inboxTasks) hasMoreThan(other inboxTasks) bool {
	known := other.bodies()
	return slices.ContainsFunc(list, func(d livetest.Document) bool { return known[d.ID] == nil })
}

// inboxQuery is a request for tasks, and its meaning in SQL. A limit of 0 means all tasks, in any order.
type inboxQuery struct {
	request, where, order string
	limit                 int
}

// firstPage returns the part of all matches that the query selects.
func (q inboxQuery) firstPage(matches inboxTasks) inboxTasks {
	if q.limit == 0 {
		return matches
	}
	return matches[:min(q.limit, len(matches))]
}

// compare returns an error unless a result is the first page of the matches.
func (q inboxQuery) compare(order []string, got documents, matches inboxTasks) error {
	want := q.firstPage(matches)
	err := sameDocuments(got, want.bodies())
	if q.limit > 0 && !slices.Equal(order, want.ids()) {
		err = errors.Join(fmt.Errorf("the order is %v, want %v", order, want.ids()), err)
	}
	return err
}

// inboxWindows serve as searches and as live queries. Equal tasks are ordered by their id as a text.
var inboxWindows = []inboxQuery{
	{"?filter=status:open&sort=-created", "status = 'open'", `created DESC, id::text COLLATE "C" DESC`, 4},
	{"?sort=status,-created", "true", `status, created DESC, id::text COLLATE "C"`, 7},
	{"?filter=org:1&sort=id", "org = 1", "id", 1},
	{"?filter=-status:done&sort=created", "status <> 'done'", `created, id::text COLLATE "C"`, 50},
}

var inboxLookup = inboxQuery{"?org=1&status=open", "org = 1 AND status = 'open'", "id", 0}
