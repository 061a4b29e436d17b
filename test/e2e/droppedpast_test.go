package e2e

import (
	"net/http"
	"testing"
)

// The daemon is stopped during the drop, so it can notice that before it has read the earlier changes.
func TestPastOfADroppedColumn(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE posts (id int PRIMARY KEY, title text, note text); INSERT INTO posts VALUES (1, 'first')",
		"{view: v, from: posts, fields: [title, note], postgres: {}}\n---\n{view: titles, from: posts, fields: [title], postgres: {}}", "public.posts")
	f.d.stop()
	f.database.Exec("UPDATE posts SET note = 'former'")
	before := f.position()
	f.database.Exec("ALTER TABLE posts DROP note")
	f.d = f.start()
	f.d.ready()

	const reason = "shows column public.posts.note, which was dropped"
	f.awaitAnswer("/v1/views/v/1?as_of="+before, http.StatusGone, reason)
	f.awaitAnswer("/v1/views/v/1/history", http.StatusOK, reason)
	f.awaitAnswer("/v1/views/titles/1?as_of="+before, http.StatusOK, "first")
	f.database.Exec("UPDATE posts SET title = 'second'")
	f.awaitAnswer("/v1/views/v/1?as_of="+f.position(), http.StatusOK, `{"title":"second","note":null}`)
	f.awaitAnswer("/v1/views/v/1/history", http.StatusOK, `"was":"first"`)
	f.awaitAnswer("/v1/views/v/1/history", http.StatusOK, reason)
	f.d.stop()
}

func TestHistoryOfAColumnThatIsAddedAgain(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE posts (id int PRIMARY KEY, note text, tag text); INSERT INTO posts VALUES (1)",
		"{view: v, from: posts, fields: [note], postgres: {}}\n---\n{view: tags, from: posts, fields: [tag], postgres: {}}", "public.posts")
	f.database.Exec("UPDATE posts SET note = 'former', tag = 'former'")
	f.awaitAnswer("/v1/views/tags/1/history", http.StatusOK, `"is":"former"`)
	f.database.Exec("ALTER TABLE posts DROP note")
	f.awaitAnswer("/v1/views/v/1/history", http.StatusOK, "which was dropped")
	f.database.Exec("ALTER TABLE posts ADD note text, DROP tag, ADD tag text")
	for _, view := range []string{"v", "tags"} {
		f.awaitAnswer("/v1/views/"+view+"/1/history", http.StatusOK, "public.posts may have changed without events")
	}
	f.d.stop()
}
