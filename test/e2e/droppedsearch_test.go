package e2e

import (
	"net/http"
	"testing"
)

func TestSearchByADroppedColumn(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE posts (id int PRIMARY KEY, title text, deleted int); INSERT INTO posts VALUES (1, 'first', 1)",
		"{view: v, from: posts, fields: [title, deleted], postgres: {}}", "public.posts")
	f.database.Exec("ALTER TABLE posts DROP deleted")
	f.awaitAnswer("/v1/views/v/search?filter=title:first&sort=title", http.StatusOK, `"deleted":null`)
	for _, query := range []string{
		"filter=-deleted:*", "filter=(title:a%20%7C%20deleted:1)", "sort=-deleted", "facets=deleted", "stats=deleted", "ranges=deleted:1",
		"group_by=deleted", "group_by=title&stats=deleted",
	} {
		f.awaitAnswer("/v1/views/v/search?"+query, http.StatusUnprocessableEntity, "has dropped its column")
	}
	f.d.stop()
}
