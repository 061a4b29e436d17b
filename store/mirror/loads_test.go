package mirror_test

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// copied has one table, which is a copy of a load at 100 and must not be dropped.
type copied struct {
	table *row.Schema
	by    time.Time
}

var errNoDrop = errors.New("not stored")

func (c copied) Schema(uint32) (*row.Schema, bool) { return c.table, true }
func (copied) Dropping(uint32) error               { return errNoDrop }
func (c copied) Completing(uint32, pglogrepl.LSN, time.Time) (pglogrepl.LSN, time.Time, error) {
	return 100, c.by, nil
}

// Views read LoadState, views as of a moment Describe, and the history of documents Past.
func TestCopyCountsAsTheFirstLoad(t *testing.T) {
	c := copied{&row.Schema{ID: 1, OID: 9, Name: "t", Key: []int{0}, Columns: []row.Column{{Name: "id"}}}, time.Unix(1000, 0).UTC()}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	m, err := mirror.Open(mirror.Config{Dir: t.TempDir()}, c, slog.New(slog.DiscardHandler))
	must(err)
	defer m.Close()
	m.ShareLoads(c)
	m.Advance(500)
	must(m.StartLoad(c.table, []mirror.LoadRange{{}}), m.FinishRange(9, 0, 500, 0), m.FinishLoad(t.Context(), 9))
	state, _, err := m.LoadState(9)
	must(err)
	snapshot, err := m.Snapshot(t.Context())
	must(err)
	defer snapshot.Close()
	past, err := snapshot.Past([]uint32{9})
	must(err)
	if at, by := past.Loaded(); state.LoadedAt != 100 || m.Describe()[0].LoadedAt != 100 || at != 100 || !by.Equal(c.by) {
		t.Errorf("LoadState has %s, Describe %s, Past %s and %s", state.LoadedAt, m.Describe()[0].LoadedAt, at, by)
	}
	if err := m.DropTable(9); !errors.Is(err, errNoDrop) || !m.Loaded(9) {
		t.Errorf("the table was dropped before that was stored: %v", err)
	}
}
