package capture

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
)

func openStore(t *testing.T) control.Store {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	return store
}

func TestAddIsBoundedAndRepeatable(t *testing.T) {
	store := openStore(t)
	for n := range 2 * (maxEntries + 5) {
		if err := AddRecovery(t.Context(), store, StoredRecovery{To: strconv.Itoa(n / 2)}); err != nil {
			t.Fatal(err)
		}
	}
	l, err := ReadRecoveries(t.Context(), store)
	if err != nil || len(l) != maxEntries || l[0].Number != 6 || l[0].State != wire.RecoverySuperseded || l[maxEntries-1].State != wire.RecoveryRunning {
		t.Errorf("the list is %+v: %v", l, err)
	}
}

func TestNewerFormatIsRefused(t *testing.T) {
	store := openStore(t)
	if err := store.Put(t.Context(), listKey, []byte(`{"format":2}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadRecoveries(t.Context(), store); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("the error is %v", err)
	}
}

func TestTablesAreBounded(t *testing.T) {
	var e StoredRecovery
	for n := range maxTables + 7 {
		e.count(&event.Event{Op: event.Insert, Schema: &row.Schema{Namespace: "t" + strconv.Itoa(n), Name: "a"}, Transaction: &event.Transaction{Recovered: true}})
	}
	if len(e.Tables) != maxTables+1 || e.table(otherTables).Changes != 7 || e.Differences != maxTables+7 {
		t.Errorf("the entry is %+v", e)
	}
}

func TestLosses(t *testing.T) {
	losses := Recoveries{
		{Journal: "j", Offset: 10, WentBack: true}, {Journal: "j", Offset: 20, WentBack: true, LostFrom: 500},
		{Journal: "j", Offset: 30}, {Journal: "other", Offset: 40, WentBack: true},
	}.Losses("j")
	for _, c := range []struct {
		offset       event.Offset
		commit       pglogrepl.LSN
		has, mayHave bool
	}{{5, 100, false, true}, {15, 499, false, false}, {16, 500, true, true}, {25, 600, false, false}} {
		ev := &event.Event{Offset: c.offset, Transaction: &event.Transaction{CommitLSN: c.commit}}
		if losses.Has(ev) != c.has || losses.MayHave(ev) != c.mayHave {
			t.Errorf("want %+v, got %t and %t", c, losses.Has(ev), losses.MayHave(ev))
		}
	}
}
