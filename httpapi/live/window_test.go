package live

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/lanternist/lanternist/store/mirror"
)

// byNote is a Window.SortKey.
func byNote(id string, body []byte) string {
	_, rest, _ := bytes.Cut(body, []byte(`"note":"`))
	note, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(note) + " " + id
}

func sortedByNote(documents []Document) []Document {
	byKey := map[string]Document{}
	for _, d := range documents {
		byKey[byNote(d.ID, d.Body)] = d
	}
	for i, key := range slices.Sorted(maps.Keys(byKey)) {
		documents[i] = byKey[key]
	}
	return documents
}

// ranking is a sink with Ada's orders. Their ids and notes are numbers.
type ranking struct {
	*world
	stored    sync.Map // of Document, by id
	reads     int
	afterRead func() error // runs before a read returns; may be nil
}

// deleted is the rank that deletes a document.
const deleted = -1

// inRanking runs a test with the documents 0 to n-1, whose ranks begin at 1000.
func inRanking(t *testing.T, cfg Config, n int, test func(t *testing.T, r *ranking)) {
	inWorld(t, cfg, func(t *testing.T, w *world) {
		r := &ranking{world: w}
		r.rank(0, n, 1000)
		test(t, r)
	})
}

// rank runs a round that gives n documents ascending ranks.
func (r *ranking) rank(from, n, first int) { r.rankWith(from, n, first, func() {}) }

// rankWith is rank with a call after every 1,000 writes.
func (r *ranking) rankWith(from, n, first int, pause func()) {
	version := r.commit()
	for i := range n {
		id, body := strconv.Itoa(from+i), ""
		if first == deleted {
			r.stored.Delete(id)
		} else {
			body = order("ada", fmt.Sprintf("%07d", first+i), "")
			r.stored.Store(id, Document{id, version, withoutSecret([]byte(body))})
		}
		if r.write(id, body, version); i%1000 == 999 {
			pause()
		}
	}
	r.reach(version)
}

func (r *ranking) first(limit int) Query {
	q := ownedBy("ada")
	q.Window = &Window{Limit: limit, SortKey: byNote, Read: func(_ context.Context, _ mirror.Progress, size int) (all []Document, _ bool, err error) {
		for _, d := range r.stored.Range {
			all = append(all, d.(Document))
		}
		if r.reads++; r.afterRead != nil {
			err = r.afterRead()
		}
		return sortedByNote(all)[:min(len(all), size)], len(all) > size, err
	}}
	return q
}

func (r *ranking) wantReads(want int) {
	r.t.Helper()
	if r.reads != want {
		r.t.Fatalf("%d reads, want %d", r.reads, want)
	}
}

func TestWindowReadsOnlyWithoutSpareDocuments(t *testing.T) {
	inRanking(t, Config{}, 100, func(t *testing.T, r *ranking) {
		s := r.follow(r.first(2))
		r.rank(5, 50, 1004)
		r.round("0", order("ada", "0001000", "hidden"))
		if synctest.Wait(); len(s.Ready()) > 0 {
			t.Error("a change outside the window has woken the client")
		}
		r.rank(100, 1, 5)
		r.want(s, "+100 -1 order[100 0] @5")
		r.rank(100, 1, 6)
		r.want(s, "+100 @6")
		r.rank(0, 1, 1)
		r.want(s, "+0 order[0 100] @7")
		r.rank(100, 1, deleted)
		r.want(s, "+1 -100 order[0 1] @8")
		r.wantReads(1)
		r.rank(0, 60, deleted)
		r.want(s, "+60 +61 -0 -1 order[60 61] @9")
		r.rank(60, 40, deleted)
		r.want(s, "-60 -61 order[] @10")
		r.wantReads(3)
	})
}

func TestBulkUpdateDoesNotGrowAWindow(t *testing.T) {
	inRanking(t, Config{}, 100, func(t *testing.T, r *ranking) {
		s := r.follow(r.first(2))
		before := r.hubs.Stats().Bytes
		wantSmall := func() {
			if synctest.Wait(); r.hubs.Stats().Bytes > before*11/10 {
				t.Fatalf("%d bytes after %d", r.hubs.Stats().Bytes, before)
			}
		}
		r.rankWith(100, 100_000, 0, wantSmall)
		r.want(s, "+100 +101 -0 -1 order[100 101] @3")
		r.rankWith(100, 100_000, 500_000, wantSmall)
		r.want(s, "+0 +1 -100 -101 order[0 1] @4")
		wantSmall()
		r.wantReads(2)
	})
}

func TestWindowOvertakesSteadyRemovals(t *testing.T) {
	inRanking(t, Config{}, 2000, func(_ *testing.T, r *ranking) {
		s := r.follow(r.first(1))
		r.afterRead = func() error {
			r.rank((r.reads-1)*200, 200, deleted)
			return nil
		}
		r.rank(0, 200, deleted)
		r.want(s, "+800 -0 order[800] @6")
	})
}

func TestWindowKeepsItsPositionWhileItIsRead(t *testing.T) {
	inRanking(t, Config{}, 100, func(_ *testing.T, r *ranking) {
		s, result, failure := r.follow(r.first(1)), make(chan error), errors.New("the sink is down")
		r.afterRead = func() error { return <-result }
		r.rank(0, 1, deleted)
		r.rank(1, 50, deleted)
		r.want(s, "+1 -0 order[1] @3")
		r.round()
		r.want(s, "@3")
		result <- failure
		r.wantEnd(s, failure)
		r.wantEnd(s, ErrInterrupted)
	})
}

func TestWindowResumes(t *testing.T) {
	inRanking(t, Config{}, 100, func(t *testing.T, r *ranking) {
		var last Batch
		resume := func(want string) {
			t.Helper()
			r.round()
			q := r.first(3)
			q.Window.Resumed = last.Edge
			s := r.subscribe(q)
			defer s.Close()
			got := <-begin(s, last.Position.Offset, nil)
			if last = got.Batch; got.err != nil || !strings.HasPrefix(text(last), want+" @") {
				t.Fatalf("got %s, %v; want %s", text(last), got.err, want)
			}
		}
		resume("[0 1 2] +0 +1 +2")
		resume("[0 1 2]")
		r.rank(0, 1, deleted)
		resume("[1 2 3] +3")
		r.rank(50, 1, 1)
		resume("[50 1 2] +50")
		r.rank(2, 1, deleted)
		resume("[50 1 3] +1 +3 +50")
	})
}

func TestWindowEnds(t *testing.T) {
	inRanking(t, Config{}, MaxDocuments, func(t *testing.T, r *ranking) {
		whole, limited := r.follow(r.first(0)), r.follow(r.first(MaxDocuments))
		r.rank(MaxDocuments, 1, 9000)
		r.wantEnd(whole, ErrTooLarge)
		r.want(limited, "@3")

		unsorted, withheld := r.first(1), r.first(1)
		unsorted.Window.SortKey = func(id string, _ []byte) string { return id }
		withheld.Window.Read = func(context.Context, mirror.Progress, int) ([]Document, bool, error) { return nil, true, nil }
		for want, q := range map[error]Query{ErrOrder: unsorted, ErrOverrun: withheld, ErrTooLarge: r.first(0)} {
			if _, err := r.subscribe(q).Begin(t.Context(), 0, nil); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}

func TestWindowsCountInTheBudget(t *testing.T) {
	inRanking(t, Config{Memory: 8 << 20}, 100, func(t *testing.T, r *ranking) {
		base, all := heapBytes(), []*Subscription{r.follow(r.first(1))}
		for range 200 {
			all = append(all, r.follow(r.first(50)))
		}
		if counted, heap := r.hubs.Stats().Bytes, heapBytes()-base; heap > counted*5/4 || len(r.hubs.budget.interned) != 75 {
			t.Errorf("%d bytes counted, %d on the heap, %d bodies", counted, heap, len(r.hubs.budget.interned))
		}
		r.round("60", order("ada", "0001060"+kib(64), ""))
		r.want(all[0], "@3")
		if stats := r.hubs.Stats(); stats.Bytes > stats.Limit || stats.Subscriptions == len(all) {
			t.Errorf("after a spare document has grown: %+v", stats)
		}
	})
}
