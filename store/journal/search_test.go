package journal_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/testplan"
)

// insertOrders appends the n-th transaction, which inserts orders with the ids from n*10000 on.
func insertOrders(t testing.TB, j *journal.Journal, n, count int) {
	t.Helper()
	p := journal.Transaction(n, 0)
	for i := range count {
		p.Events = append(p.Events, event.Event{Ordinal: uint32(i), Op: event.Insert, Schema: journal.Orders, After: journal.Text(fmt.Sprint(n*10000+i), "new", "1")})
	}
	if _, err := j.Append(t.Context(), []journal.Part{p}); err != nil {
		t.Fatal(err)
	}
}

func searchOrder(j *journal.Journal, id int) *journal.Search {
	return j.Search(func(s *row.Schema) ([]journal.Values, bool) {
		return []journal.Values{{0: fmt.Sprint(id), 1: "new"}}, s == journal.Orders
	})
}

// candidates returns the batches that a search must read, and how many it has read for summaries.
func candidates(t *testing.T, j *journal.Journal, s *journal.Search, order []int) (must map[uint64]bool, read int) {
	t.Helper()
	must, passed := map[uint64]bool{}, map[uint64]bool{}
	for _, i := range order {
		sequence := j.First() + uint64(i)
		excluded, n, err := s.Excluded(t.Context(), sequence, 0, i%2 == 0)
		if err != nil {
			t.Fatal(err)
		}
		if read += n; excluded == nil {
			must[sequence] = true
			continue
		}
		for at := min(sequence, excluded.First); at <= max(sequence, excluded.Last); at++ {
			passed[at] = true
		}
	}
	for sequence := range must {
		if passed[sequence] {
			t.Errorf("batch %d must be read, but was passed over", sequence)
		}
	}
	return must, read
}

// TestSummaries searches a journal that has appended the batches, one that has followed them, and one that was opened
// later. All find the batch, and pass over most others. Only the last one reads batches for that, and only once.
func TestSummaries(t *testing.T) {
	r, dir := rand.New(rand.NewPCG(testplan.Seed(t), 0)), t.TempDir()
	leader := open(t, dir, journal.Config{CacheBytes: 1})
	follower := following(t, &borrowed{leader.engine})
	const batches = 60
	for n := 1; n <= batches; n++ {
		insertOrders(t, leader.Journal, n, []int{1, 300, 700, 1500}[(n+r.IntN(2))%4])
		if _, err := follower.Follow(t.Context(), uint64(n+1)); err != nil {
			t.Fatal(err)
		}
	}
	find := func(name string, j *journal.Journal, most int) {
		n := 1 + r.IntN(batches)
		must, read := candidates(t, j, searchOrder(j, n*10000), r.Perm(batches+1))
		if !must[uint64(n+1)] || len(must) > batches/4 || read > most {
			t.Errorf("%s: for batch %d, %d were read, and these are left: %v", name, n+1, read, must)
		}
	}
	find("leader", leader.Journal, 1)
	find("follower", follower, 1)
	again := cold(t, leader, dir, journal.Config{})
	find("after a restart", again.Journal, batches+1)
	find("second search", again.Journal, 0)
}

func TestSummariesAfterAnErasure(t *testing.T) {
	sealer := &mirrored{}
	j, err := journal.Open(t.Context(), segmentLog(t, t.TempDir()), journal.WithSealer(journal.Known, sealer), journal.Config{}, discard())
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	insertOrders(t, j, 1, 2000)
	insertOrders(t, j, 2, 1) // its summary is not complete yet
	if must, _ := candidates(t, j, searchOrder(j, 10007), []int{1}); !must[2] {
		t.Error("a sealed value is not found")
	}
	sealer.forgot = true
	j.Forget()
	insertOrders(t, j, 3, 2000)
	if must, _ := candidates(t, j, searchOrder(j, 5), []int{1, 2}); len(must) != 2 {
		t.Errorf("erased rows may be any row, but only these batches are read: %v", must)
	}
}

func TestSummariesAndRetention(t *testing.T) {
	j := open(t, t.TempDir(), journal.Config{Retention: journal.Retention{Size: 1 << 20}})
	for n := 1; n <= 80; n++ {
		insertOrders(t, j.Journal, n, 1024)
	}
	if count, _ := j.Summaries(); j.First() < 10 || count > int(j.Head().Offset.Sequence()-j.First())+2 {
		t.Errorf("%d summaries for the batches from %d on", count, j.First())
	}
	if excluded, _, err := searchOrder(j.Journal, 5).Excluded(t.Context(), j.First()-1, 0, false); excluded != nil || err != nil {
		t.Errorf("a trimmed batch is passed over: %v, %v", excluded, err)
	}
}

func TestSummariesOfDamagedBatches(t *testing.T) {
	dir := t.TempDir()
	j := open(t, dir, journal.Config{})
	for n := 1; n <= 5; n++ {
		insertOrders(t, j.Journal, n, 1)
	}
	j = cold(t, j, dir, journal.Config{})
	j.engine.flip(4)
	search := searchOrder(j.Journal, 5)
	if excluded, _, err := search.Excluded(t.Context(), 1, 0, false); err != nil || excluded != nil && excluded.Last != 3 {
		t.Errorf("before the damage: %+v, %v", excluded, err)
	}
	if _, _, err := search.Excluded(t.Context(), 4, 0, false); !errors.Is(err, journal.ErrCorrupt) {
		t.Errorf("at the damage: %v", err)
	}
}

func TestSeekReadsOneSummarizedBatch(t *testing.T) {
	j := open(t, t.TempDir(), journal.Config{CacheBytes: 1})
	for n := 1; n <= 20; n++ {
		insertOrders(t, j.Journal, n, 1024)
	}
	j.engine.reads = 0
	if at, err := j.SeekLSN(t.Context(), 7000); err != nil || at != event.NewOffset(8, 0)-1 || j.engine.reads != 1 {
		t.Errorf("%s, %v after %d reads", at, err, j.engine.reads)
	}
}
