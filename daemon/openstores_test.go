package daemon

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

// refusingControl is a control store that fails the test at every write.
type refusingControl struct {
	control.Store
	t *testing.T
}

func (c refusingControl) Put(_ context.Context, key string, _ []byte) error { return c.refuse(key) }

func (c refusingControl) Delete(_ context.Context, key string) error { return c.refuse(key) }

func (c refusingControl) refuse(key string) error {
	c.t.Errorf("%s was written", key)
	return errors.New("writes are refused")
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// usedDeployment returns the configuration of a stopped deployment with a view, an archive and keys. It has journaled
// the customer Ada. Its slot is dropped.
func usedDeployment(t *testing.T) *config.Config {
	db, dir := devstack.Postgres(t), t.TempDir()
	t.Setenv("DATABASE_URL", db.URL())
	t.Setenv("MASTER_KEY", "AQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA=")
	db.Exec("CREATE TABLE customers (id int PRIMARY KEY, name text)")
	for name, text := range map[string]string{
		"customer.yaml": "view: customer\nfrom: customers\nfields: {id: , name: }\ncache:\n",
		"lanternist.yaml": fmt.Sprintf(`source: {url: "${DATABASE_URL}", slot: %s, tables: [public.customers]}
postgres: {url: "${DATABASE_URL}"}
http: {listen: "127.0.0.1:0"}
archive: {url: "file://archive"}
views: [customer.yaml]
privacy:
  keys: {dir: keys, key: "${MASTER_KEY}"}
  subjects: {customer: {public.customers: {id: id, columns: [name]}}}
`, db.Name()),
	} {
		mustSucceed(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cfg, err := config.Load(filepath.Join(dir, "lanternist.yaml"))
	mustSucceed(t, err)
	d, err := OpenDeployment(t.Context(), cfg, Quiet, Options{})
	mustSucceed(t, err)
	err = d.While(t.Context(), func(ctx context.Context, n *Daemon) error {
		if err := n.WaitUntilRunning(ctx, nil); err != nil {
			return err
		}
		db.Exec("INSERT INTO customers VALUES (1, 'Ada')")
		var end pglogrepl.LSN
		if err := db.Conn(ctx).QueryRow(ctx, "SELECT pg_current_wal_insert_lsn()::text").Scan(&end); err != nil {
			return err
		}
		return n.WaitApplied(ctx, end)
	})
	mustSucceed(t, errors.Join(err, d.Close()))
	mustSucceed(t, cdc.DropSlot(t.Context(), capture.SourceConfig(cfg)))
	return cfg
}

// wantOldLetter checks that the only dead letter is the one that was stored in the old format.
func wantOldLetter(t *testing.T, letters *deadletter.Store) {
	t.Helper()
	var found []string
	mustSucceed(t, letters.List(t.Context(), deadletter.Filter{}, func(l deadletter.Letter) error {
		found = append(found, l.DocumentID+" "+l.Reason)
		return nil
	}))
	if len(found) != 1 || found[0] != "7 too large" || letters.Count("customer.postgres") != 1 {
		t.Errorf("dead letters: %q", found)
	}
}

func TestStoresOpenWithoutWriting(t *testing.T) {
	ctx, cfg := t.Context(), usedDeployment(t)
	kv, err := control.OpenPebble(cfg.Path(cfg.Control.Dir), Quiet)
	mustSucceed(t, err)
	// Both would make a writer migrate: a dead letter in the old format, and keys whose folder is not recorded.
	const oldLetter, keyFolder = "deadletters/old", "privacy/keys"
	mustSucceed(t, errors.Join(kv.Delete(ctx, keyFolder), kv.Put(ctx, oldLetter, []byte(`{"projector": "customer.postgres", "view": "customer",
		"generation": 1, "document_id": "7", "reason": "too large", "class": "permanent", "attempts": 1, "time": "2026-01-02T03:04:05Z"}`))))

	s, err := stores.Open(ctx, cfg, stores.Options{Parts: stores.All, Control: refusingControl{kv, t}})
	mustSucceed(t, err)
	defer func() { mustSucceed(t, s.Close()) }()
	wantOldLetter(t, s.Letters)
	if s.Letters.Park(ctx, deadletter.Letter{Projector: "customer.postgres", DocumentID: "8", Offset: 1, Class: "permanent", Reason: "no"}) == nil {
		t.Error("a letter was parked before Migrate")
	}
	tables := s.Registry.Tables()
	if len(tables) != 1 {
		t.Fatalf("%d tables are registered", len(tables))
	}
	snapshot, err := s.Mirror.Snapshot(ctx)
	mustSucceed(t, err)
	_, mirrored, err := snapshot.Get(tables[0].OID, row.KeyOf("1"))
	mustSucceed(t, errors.Join(err, snapshot.Close()))
	record, err := ReadRecord(ctx, s.Control)
	mustSucceed(t, err)
	generations, err := s.Sinks.Postgres().Generations(ctx, "customer")
	mustSucceed(t, err)
	if !mirrored || len(record.Projectors) != 1 || len(generations) != 1 || s.Archiving.Archive == nil || s.Journal.Head().Offset < s.Mirror.Position() {
		t.Errorf("mirrored %t, projectors %v, generations %v, journal at %v", mirrored, record.Projectors, generations, s.Journal.Head())
	}
	entries, err := stores.ViewLog(ctx, cfg)
	mustSucceed(t, err)
	var events bytes.Buffer
	mustSucceed(t, errors.Join(journal.Dump(ctx, &events, entries, s.Sealing.Schemas, journal.DumpOptions{Events: true, JSON: true}), entries.Close()))
	if !strings.Contains(events.String(), "Ada") {
		t.Errorf("the keys do not decrypt the journal:\n%s", &events)
	}
	mustSucceed(t, s.Close())
	if source, err := cdc.Look(ctx, capture.SourceConfig(cfg)); err != nil || source.Slot != nil {
		t.Errorf("the source has a slot again: %+v, %v", source, err)
	}

	mustSucceed(t, stores.With(ctx, cfg, stores.All, func(s *stores.Stores) error {
		mustSucceed(t, s.Migrate(ctx))
		wantOldLetter(t, s.Letters)
		_, left, err := s.Control.Get(ctx, oldLetter)
		id, _, getting := s.Control.Get(ctx, keyFolder)
		if left || string(id) != s.Sealing.Keys.ID() {
			t.Errorf("after Migrate the old letter is left: %t, and the folder of keys is %q", left, id)
		}
		return errors.Join(err, getting)
	}))
}

func TestOpeningWhatNeverRanCreatesNothing(t *testing.T) {
	dir := t.TempDir()
	text := "source: {url: \"postgres://source.invalid/shop\", tables: [public.*]}\nviews: [views/*.yaml]"
	cfg, err := config.Parse(filepath.Join(dir, "lanternist.yaml"), []byte(text), os.LookupEnv)
	mustSucceed(t, err)
	if _, err := stores.Open(t.Context(), cfg, stores.Options{Parts: stores.All}); !errors.Is(err, stores.ErrNothingStored) {
		t.Errorf("error: %v", err)
	}
	if created, err := os.ReadDir(dir); err != nil || len(created) > 0 {
		t.Errorf("created %v, %v", created, err)
	}
}
