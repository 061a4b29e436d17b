package history_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// threadView finds rows by a key, by the prefix of a key, by an index, and by a form of a column.
const threadView = `
view: thread
from: notes
fields:
  id:
  body:
  author: {one: authors, on: {id: author_id}, fields: {name: , team: {one: teams, on: {"lower(code)": "lower(team)"}, value: title}}}
  lines: {many: lines, on: {note_id: id}, order_by: no, fields: {no: , words: }}
  replies: {many: replies, on: {note_id: id}, order_by: id, fields: {id: , by: {one: authors, on: {id: author_id}, value: name}}}
search: {}
`

func followThreads(t testing.TB, notes int) *world {
	t.Helper()
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE teams (code text PRIMARY KEY, title text)", "CREATE TABLE authors (id int PRIMARY KEY, name text, team text)",
		"CREATE TABLE notes (id int PRIMARY KEY, author_id int, body text, stock int DEFAULT 0)",
		"CREATE TABLE lines (note_id int, no int, words text, PRIMARY KEY (note_id, no))",
		"CREATE TABLE replies (id int PRIMARY KEY, note_id int, author_id int)",
		"INSERT INTO teams SELECT 'T' || i, 'team' FROM generate_series(0, 2) i",
		"INSERT INTO authors SELECT i, 'author', 't' || i % 3 FROM generate_series(1, 8) i",
		fmt.Sprintf("INSERT INTO notes SELECT i, 1 + i %% 8, 'old' FROM generate_series(1, %d) i", notes),
		"INSERT INTO replies SELECT i, i, 1 + i % 8 FROM generate_series(1, 1200) i")
	return follow(t, db, threadView, "public.teams", "public.authors", "public.notes", "public.lines", "public.replies")
}

// state is a document before a transaction.
type state struct {
	tx     event.Transaction
	offset event.Offset // of the transaction's first event
	body   string
}

// undoAll is the reference for a walk that passes over nothing: it undoes every event, and composes the documents
// before every transaction. The first state of each is the present one. They end where a document is not known.
func (w *world) undoAll(ids []string) map[string][]state {
	t, ctx := w.t, w.t.Context()
	snapshot, err := w.mirror.Snapshot(ctx)
	check(t, err)
	defer snapshot.Close()
	past, err := snapshot.Past(w.view.Tables())
	check(t, err)
	states, ended := map[string][]state{}, map[string]bool{}
	compose := func(s state) {
		for _, id := range ids {
			key, err := w.view.Key(id)
			check(t, err)
			doc, err := w.view.Composer().Compose(snapshot, key)
			if ended[id] = ended[id] || errors.Is(err, mirror.ErrNotKnown); !ended[id] {
				check(t, err)
				s.body = string(doc.Body)
				states[id] = append(states[id], s)
			}
		}
	}
	var s state
	compose(s)
	for sequence := past.Progress().Offset.Sequence(); sequence >= w.journal.First(); sequence-- {
		batch, err := w.journal.Read(ctx, sequence)
		check(t, err)
		for _, p := range slices.Backward(batch.Parts) {
			if p.Complete {
				s.tx = p.Transaction
			}
			past.Before(p.CommitLSN)
			for _, ev := range slices.Backward(p.Events) {
				check(t, past.Undo(&ev))
				s.offset = ev.Offset
			}
			if p.First == 0 {
				compose(s)
			}
		}
	}
	return states
}

// randomStatement changes a few of the first rows, or many of the others.
func randomStatement(r *rand.Rand, n int) string {
	a, b := 1+r.IntN(8), 1+r.IntN(8)
	statements := []string{
		"UPDATE notes SET body = 'body $n' WHERE id = $a",
		"UPDATE notes SET author_id = $b WHERE id = $a",
		"UPDATE notes SET stock = $n WHERE id = $a",
		"UPDATE notes SET id = $b WHERE id = $a AND NOT EXISTS (SELECT FROM notes WHERE id = $b)",
		"DELETE FROM notes WHERE id = $a",
		"INSERT INTO notes (id, author_id, body) VALUES ($a, $b, 'new $n') ON CONFLICT DO NOTHING",
		"UPDATE authors SET name = 'name $n' WHERE id = $a",
		"UPDATE authors SET team = 't' || $b % 4 WHERE id = $a",
		"UPDATE teams SET title = 'title $n' WHERE code = 'T' || $a % 3",
		"INSERT INTO lines VALUES ($a, $b, 'words') ON CONFLICT (note_id, no) DO UPDATE SET words = 'words $n'",
		"UPDATE lines SET note_id = $b, no = 100 + $n WHERE (note_id, no) = (SELECT note_id, no FROM lines WHERE note_id = $a LIMIT 1)",
		"UPDATE replies SET note_id = $b WHERE id = $a",
		"UPDATE replies SET note_id = NULL WHERE id = $a",
		"UPDATE replies SET author_id = $b WHERE note_id = $a",
		"UPDATE replies SET id = 2000 + $n WHERE id = (SELECT max(id) FROM replies WHERE note_id = $a)",
		"INSERT INTO replies (id, note_id, author_id) VALUES ($a, $b, $a) ON CONFLICT DO NOTHING",
		"UPDATE notes SET body = 'many $n' WHERE id > 8",
		"UPDATE replies SET author_id = $b WHERE note_id > 8",
	}
	return strings.NewReplacer("$a", fmt.Sprint(a), "$b", fmt.Sprint(b), "$n", fmt.Sprint(n)).Replace(statements[r.IntN(len(statements))])
}

// TestSkippingHidesNothing compares histories and earlier documents with those of a walk that undoes every event.
func TestSkippingHidesNothing(t *testing.T) {
	r := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	w := followThreads(t, 1200)
	migrations := map[int]string{
		r.IntN(20):      "TRUNCATE lines",
		20 + r.IntN(30): "ALTER TABLE replies ADD COLUMN mood text DEFAULT 'calm'",
		50 + r.IntN(30): "ALTER TABLE notes RENAME COLUMN stock TO held; UPDATE notes SET held = 0 WHERE id < 4; ALTER TABLE notes RENAME COLUMN held TO stock",
		80 + r.IntN(30): "ALTER TABLE replies RENAME TO answers; UPDATE answers SET author_id = 1 WHERE note_id < 4; ALTER TABLE answers RENAME TO replies",
	}
	for i := range 120 {
		var statements []string
		for k := range 1 + r.IntN(3) {
			statements = append(statements, randomStatement(r, 3*i+k))
		}
		w.db.Exec("BEGIN; " + strings.Join(statements, "; ") + "; " + migrations[i] + "; COMMIT")
	}
	w.at("1", w.now())
	ids := strings.Fields("1 2 3 4 5 6 7 8 9 1200")
	all, changes := w.undoAll(ids), 0
	for i, id := range ids {
		if i%3 == 2 {
			w.journal.Forget() // the summaries are made again, as after a restart
		}
		var got, want []string
		for k, s := range all[id][1:] {
			if after := all[id][k].body; s.body != after {
				want = append(want, fmt.Sprintln(s.tx.CommitLSN, s.tx.EndLSN, s.offset, s.body, after))
			}
			if k%7 == i%7 {
				sameDocument(t, fmt.Sprintf("document %s before %s", id, s.tx.CommitLSN), w.at(id, asof.Moment{LSN: s.tx.CommitLSN}), s.body)
			}
		}
		for at := (history.Range{Limit: 1 + r.IntN(20)}); ; {
			page := w.changes(id, at)
			for _, c := range page.Changes {
				got = append(got, fmt.Sprintln(c.CommitLSN, c.EndLSN, c.Offset, string(c.Before.Body), string(c.After.Body)))
			}
			if at.Until = page.Next; at.Until == 0 {
				break
			}
		}
		if changes += len(want); !slices.Equal(got, want) {
			t.Errorf("history of %s:\n%s\nwant\n%s", id, got, want)
		}
	}
	if t.Logf("%d changes", changes); changes == 0 {
		t.Error("no document has changed")
	}
}

func TestOtherRowsDoNotCount(t *testing.T) {
	w := followThreads(t, 5000)
	loaded := w.now()
	w.at("1", w.do("UPDATE notes SET author_id = 5 WHERE id = 1", "UPDATE notes SET body = 'many'", "UPDATE replies SET author_id = 1 WHERE id > 1"))
	w.bound(history.Config{Events: 10, Bytes: 4 << 10})
	if got := w.at("1", loaded); !strings.Contains(got, `"body":"old"`) {
		t.Errorf("before the updates: %s", got)
	}
	page := w.changes("1", history.Range{From: &loaded, Limit: 9})
	if outline(page) != "notes.updated" || page.End != "" {
		t.Errorf("history: %s; %s", outline(page), page.End)
	}
}

// A state in the middle of a transaction was never committed, so no caller may see it.
func TestUntilInsideATransaction(t *testing.T) {
	w := followThreads(t, 3000)
	w.at("1", w.do("UPDATE notes SET body = 'first' WHERE id = 1",
		"BEGIN; UPDATE notes SET body = 'inside' WHERE id = 1; UPDATE notes SET stock = 1 WHERE id > 1; UPDATE notes SET body = 'last' WHERE id = 1; COMMIT"))
	first := w.changes("1", history.Range{Limit: 1}).Changes[0].Offset
	for sequence := first.Sequence(); sequence <= w.journal.Head().Offset.Sequence(); sequence++ {
		for _, until := range []event.Offset{event.NewOffset(sequence, 1), event.NewOffset(sequence+1, 0) - 1} {
			for _, c := range w.changes("1", history.Range{Until: until, Limit: 9}).Changes {
				if bodies := string(c.Before.Body) + string(c.After.Body); strings.Contains(bodies, "inside") {
					t.Fatalf("until %s: %s", until, bodies)
				}
			}
		}
	}
}

// BenchmarkBehindOthers reads the past of a note before and after two million updates of other notes.
func BenchmarkBehindOthers(b *testing.B) {
	w := followThreads(b, 100_001)
	first := w.do("UPDATE notes SET body = 'first' WHERE id = 1")
	w.do("UPDATE notes SET author_id = 3 WHERE id = 1", "INSERT INTO lines VALUES (1, 1, 'words')", "UPDATE authors SET name = 'Ada' WHERE id = 3")
	for _, updates := range []int{0, 20} {
		for range updates {
			w.at("1", w.do("UPDATE notes SET stock = stock + 1 WHERE id > 1"))
		}
		now := w.now()
		w.at("1", now)
		b.Run(fmt.Sprint("present/others=", updates*100_000), func(b *testing.B) { // what the mirror alone costs
			for b.Loop() {
				w.changes("1", history.Range{From: &now, Limit: 20})
			}
		})
		b.Run(fmt.Sprint("history/others=", updates*100_000), func(b *testing.B) {
			for b.Loop() {
				w.changes("1", history.Range{Limit: 20})
			}
		})
		b.Run(fmt.Sprint("as_of/others=", updates*100_000), func(b *testing.B) {
			for b.Loop() {
				w.at("1", first)
			}
		})
	}
}
