package e2e

import (
	"strings"
	"testing"
)

// A migration makes a running view differ from SQL. The daemon still starts with it, and its file is refused.
func TestViewsThatDifferFromSQLAreRefused(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE posts (id int PRIMARY KEY, state text NOT NULL); INSERT INTO posts VALUES (1, 'open')",
		`{view: v, from: posts, where: "row.state != 'draft'", fields: [state], postgres: {}}`, "public.posts")
	f.restart("ALTER TABLE posts ALTER state DROP NOT NULL", "UPDATE posts SET state = 'closed'")
	f.shows("1", "closed")
	for _, command := range []string{"check", "apply"} {
		code, out, stderr := f.run(command)
		if out += stderr; code == 0 || !strings.Contains(out, "row.state is null") {
			t.Errorf("%s ends with %d:\n%s", command, code, out)
		}
	}
	f.d.stop()
}

func TestViewPausesWhileItLacksAnInheritingTable(t *testing.T) {
	t.Parallel()
	const create, lacks = "CREATE TABLE old_posts (PRIMARY KEY (id)) INHERITS (posts)", "lacks the rows of public.old_posts"
	f := startFollowing(t, "follow", "CREATE TABLE posts (id int PRIMARY KEY, state text); INSERT INTO posts VALUES (1, 'open')",
		"{view: v, from: posts, fields: [state], postgres: {}}", "public.*")
	f.database.Exec(create)
	f.reports(lacks)
	f.database.Exec("UPDATE posts SET state = 'closed'", "DROP TABLE old_posts")
	f.shows("1", "closed")

	f.restart(create, "INSERT INTO old_posts VALUES (2, 'archived')")
	f.reports(lacks)
	for _, command := range []string{"check", "apply"} {
		f.want(t, 2, "old_posts: {from: public.old_posts", command)
	}
	f.put("v", "{view: v, union: {posts: {from: posts, fields: [state]}, old_posts: {from: old_posts, fields: [state]}}, postgres: {}}")
	f.want(t, 0, "", "apply", "--wait")
	f.shows("old_posts:2", "archived")
	f.d.stop()
}

func TestViewOfATableThatCannotBeCaptured(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE posts (id int PRIMARY KEY); CREATE UNLOGGED TABLE visits (id int PRIMARY KEY)",
		"{view: v, from: posts, fields: [id], postgres: {}}", "public.*")
	f.put("visit", "{view: visit, from: visits, fields: [id], postgres: {}}")
	f.want(t, 2, "public.visits is an unlogged table", "check")
	f.want(t, 2, `table "visits" does not exist, or is no logged table`, "apply")
	f.d.stop()
}
