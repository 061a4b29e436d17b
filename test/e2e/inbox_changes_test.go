package e2e

import (
	"fmt"
	"math/rand/v2"
)

var inboxUsers = []string{"manager", "designer", "host"}

// inboxRows extends the guide's rows to 4 teams, 6 projects and inboxTaskCount tasks. Many tasks have equal times.
const (
	inboxTaskCount = 48
	inboxRows      = `
INSERT INTO teams SELECT i, 1 + i % 2, 'Team' FROM generate_series(2, 4) i;
INSERT INTO projects SELECT i, 1 + i % 2, 'Project' FROM generate_series(4, 6) i;
INSERT INTO members VALUES (2, 'designer', 'member'), (1, 'host', 'member');
INSERT INTO team_members VALUES (2, 'host'), (3, 'designer'), (4, 'manager');
INSERT INTO shares VALUES (4, 2), (5, 3), (6, 4), (1, 4);
INSERT INTO tasks SELECT i, 1 + i % 6, (ARRAY['manager', 'designer', 'host'])[i % 5], (ARRAY['Plan', 'Draw'])[1 + i / 7 % 2],
	(ARRAY['open', 'open', 'held', 'done'])[1 + i / 6 % 4], to_timestamp(i % 11) FROM generate_series(6, 48) i;
`
)

// inboxChanges returns a random statement of each kind. Each is valid in every state, and may change nothing.
func inboxChanges(r *rand.Rand) map[string]string {
	user, org, team, project, task := oneOf(r, inboxUsers...), 1+r.IntN(2), 1+r.IntN(4), 1+r.IntN(6), 1+r.IntN(inboxTaskCount)
	role, status, created := oneOf(r, "admin", "member", "member"), oneOf(r, "open", "open", "held", "done"), r.IntN(12)
	f := fmt.Sprintf
	insert := func(format string, args ...any) string {
		return "INSERT INTO " + f(format, args...) + " ON CONFLICT DO NOTHING"
	}
	join := insert("members SELECT %d, id, '%s' FROM users WHERE id = '%s'", org, role, user)
	signUp := insert("users VALUES ('%s')", user) + "; " + join
	joinTeam := insert("team_members SELECT t.id, u.id FROM teams t, users u WHERE t.id = %d AND u.id = '%s'", team, user)
	share := insert("shares SELECT %d, id FROM teams WHERE id = %d", project, team)
	addTeam := insert("teams VALUES (%d, %d, 'Team')", team, org) + "; " + joinTeam + "; " + share
	owner := f("(SELECT id FROM users WHERE id = '%s')", user)
	addTask := insert("tasks VALUES (%d, %d, %s, 'Plan', '%s', to_timestamp(%d))", task, project, owner, status, created)
	return map[string]string{
		"user":        oneOf(r, signUp, signUp, signUp, f("DELETE FROM users WHERE id = '%s'", user)),
		"guest":       f("UPDATE users SET guest = %t WHERE id = '%s'", r.IntN(4) == 0, user),
		"member":      oneOf(r, join, join, f("DELETE FROM members WHERE org_id = %d AND user_id = '%s'", org, user)),
		"role":        f("UPDATE members SET role = '%s' WHERE org_id = %d AND user_id = '%s'", role, org, user),
		"team":        oneOf(r, addTeam, addTeam, addTeam, f("DELETE FROM teams WHERE id = %d", team)),
		"team member": oneOf(r, joinTeam, f("DELETE FROM team_members WHERE team_id = %d AND user_id = '%s'", team, user)),
		"share":       oneOf(r, share, f("DELETE FROM shares WHERE project_id = %d", project)),
		"project":     f("UPDATE projects SET org_id = %d WHERE id = %d", org, project),
		"owner":       f("UPDATE tasks SET owner = %s WHERE id %% 12 = %d", oneOf(r, owner, owner, "NULL"), task%12),
		"task":        oneOf(r, addTask, f("DELETE FROM tasks WHERE id = %d", task), f("UPDATE tasks SET project_id = %d WHERE id = %d", project, task)),
		"edit": f("UPDATE tasks SET %s WHERE id %% 5 = %d", oneOf(r,
			f("status = '%s'", status), f("created = to_timestamp((id + %d) %% 12)", created), f("title = '%s %d'", oneOf(r, "Plan", "Draw"), r.IntN(1000)),
		), task%5),
	}
}
