package postgres

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

func TestCheckpointMergesPendingLists(t *testing.T) {
	c := testClient(t, nil)
	s := c.Store(sinktest.Shop(t, "postgres:"))
	g := createdWith(t, s, 1, "1", `{"id":1}`)
	promote(t, s, 1)
	table := tableName(s.view, 1)
	if _, err := c.pool.Exec(t.Context(), `ALTER TABLE `+c.table(table)+` SET (autovacuum_enabled = off)`); err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		documents int
		merged    bool
	}{{10, false}, {pendingLeast, true}, {pendingMost + 1, false}, {pendingLeast, true}} {
		version, docs := event.Offset(100+i), make([]views.Document, step.documents)
		for k := range docs {
			docs[k] = views.Document{ID: strconv.Itoa(k), Body: fmt.Appendf(nil, `{"id":%d,"note":"step %d"}`, k, i)}
		}
		if failures, err := g.Write(t.Context(), version, docs); err != nil || len(failures) > 0 {
			t.Fatal(failures, err)
		}
		if err := g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: version}); err != nil {
			t.Fatal(err)
		}
		var pages int
		err := c.pool.QueryRow(t.Context(), `SELECT gin_clean_pending_list($1::text::regclass)`, c.table(wordIndexName(table, wordsColumn))).Scan(&pages)
		if err != nil || (pages == 0) != step.merged {
			t.Errorf("after %d documents, the pending list has %d pages: %v", step.documents, pages, err)
		}
	}
}
