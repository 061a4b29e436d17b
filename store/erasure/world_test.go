package erasure

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/klauspost/compress/zstd"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/archive"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/filescan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func table(id uint32, name string, columns ...string) *row.Schema {
	s := &row.Schema{ID: id, Version: 1, OID: 100 + id, Namespace: "public", Name: name, Key: []int{0}, Identity: 'd'}
	for _, c := range columns {
		s.Columns = append(s.Columns, row.Column{Name: c, Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}})
	}
	return s
}

type schemaList []*row.Schema

func (l schemaList) Schema(id uint32) (*row.Schema, bool) {
	if id == 0 || int(id) > len(l) {
		return nil, false
	}
	return l[id-1], true
}

func (l schemaList) Versions(oid uint32) []*row.Schema { return l[oid-101 : oid-100] }

var (
	customers = table(1, "customers", "id", "name", "country", "email")
	orders    = table(2, "orders", "id", "customer_id", "address")
	products  = table(3, "products", "id", "name")
	catalog   = schemaList{customers, orders, products}

	rules = privacy.Rules{"customer": {
		"public.customers": {ID: "id", Columns: []string{"name", "email"}},
		"public.orders":    {ID: "customer_id", Columns: []string{"address"}},
	}}
	ann = privacy.Subject{Kind: "customer", ID: "42"}
)

var quiet = slog.New(slog.DiscardHandler)

// world is everything that stores something, in one folder, without a source.
type world struct {
	*Service
	t        *testing.T
	dir      string
	archive  *archive.Archive
	archiver *archive.Archiver
	letters  *deadletter.Store
	keeper   *copies.Keeper
	copies   *copies.Store
	sealer   *privacy.Sealer
	lsn      pglogrepl.LSN
	closers  []func() error
}

func open(t *testing.T, dir string) *world {
	t.Helper()
	ctx := t.Context()
	w := &world{t: t, dir: dir, lsn: 1000}
	store, err := keys.Open(keys.Config{Dir: filepath.Join(dir, "keys"), Master: make([]byte, keys.MasterBytes)})
	w.must(err)
	w.closers = append(w.closers, store.Close)
	w.sealer = privacy.NewSealer(rules, store, catalog)
	kv, err := control.OpenPebble(filepath.Join(dir, "control"), quiet)
	w.must(err)
	w.closers = append(w.closers, kv.Close)
	_, err = Again(ctx, kv, store)
	w.must(err)
	w.letters, err = deadletter.Open(ctx, kv)
	w.must(err)
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{SegmentSize: 64 << 10}, quiet)
	w.must(err)
	sealing := journal.WithSealer(catalog, w.sealer)
	j, err := journal.Open(ctx, engine, sealing, journal.Config{Retention: journal.Retention{Size: 1 << 20}}, quiet)
	w.must(err)
	w.closers = append(w.closers, j.Close)
	w.lsn = max(w.lsn, j.Head().EndLSN)
	bucket := blob.NewLazy(func(ctx context.Context) (*blob.Bucket, error) {
		return blob.Open(ctx, "file://"+filepath.Join(dir, "archive"), "")
	})
	w.closers = append(w.closers, bucket.Close)
	id, err := journal.ParseID(j.Identity())
	w.must(err)
	w.archive = archive.New(bucket.Bucket, id, quiet)
	w.archiver = archive.NewArchiver(archive.Config{FileSize: 128 << 10}, w.archive, j, sealing, quiet)
	j.Attach(w.archive)
	w.must(w.archive.Load(ctx))
	m, err := mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror"), CacheSize: 1 << 20, MemTableSize: 256 << 10, Erasable: true}, catalog, quiet)
	w.must(err)
	w.closers = append(w.closers, m.Close)
	if m.Position() == 0 {
		w.must(m.SetJournalID(j.Identity()))
		w.must(m.Begin().Commit(j.Head().Offset, 0, true))
		for _, s := range catalog {
			w.must(m.StartLoad(s, []mirror.LoadRange{{}}))
			w.must(m.FinishRange(s.OID, 0, w.lsn, 0))
			m.Advance(w.lsn)
			w.must(m.FinishLoad(ctx, s.OID))
		}
	}
	w.copies = copies.New(bucket.Bucket, j.Identity(), copies.Config{}, quiet)
	sealed := privacy.Copies{Sealer: w.sealer, Tables: catalog}
	w.keeper = copies.NewKeeper(copies.KeeperConfig{Dir: filepath.Join(dir, "mirror-checkpoint"), Every: time.Hour,
		Seal: func(ctx context.Context, dir string) (copies.Sealed, error) {
			tables, err := sealed.Seal(ctx, dir)
			return copies.Sealed{Rules: rules.Name(), Tables: tables}, err
		}}, w.copies, m, j, catalog, quiet)
	w.Service = New(Parts{
		Rules: rules, Keys: store, Control: kv, Journal: j, Schemas: catalog, Mirror: m,
		Between: func(ctx context.Context, f func(context.Context) error) error {
			return w.keeper.Between(func() error {
				if _, err := w.keeper.Make(ctx, nil); !errors.Is(err, copies.ErrBusy) {
					t.Errorf("a copy of the mirror is made while a key is destroyed: %v", err)
				}
				return f(ctx)
			})
		},
		Stores: []Store{
			{"mirror", Mirror{m, w.sealer, func() []*row.Schema { return catalog }}},
			{"mirror checkpoints", Checkpoints{w.keeper, rules}},
			{"dead letters", Letters{Letters: w.letters, Control: kv, Chosen: func(*deadletter.Letter) bool { return true }}},
		},
	}, quiet)
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) close() {
	w.t.Helper()
	for _, f := range slices.Backward(w.closers) {
		w.must(f())
	}
	w.closers = nil
}

// commit stores changes in the journal and the mirror, as the pump does.
func (w *world) commit(changes ...event.Event) {
	w.t.Helper()
	tx := event.Transaction{XID: uint32(w.lsn), CommitLSN: w.lsn + 8, EndLSN: w.lsn + 16, CommitTime: time.Now().UTC().Truncate(time.Microsecond)}
	w.lsn += 16
	part := journal.Part{Transaction: tx, Complete: true, Events: changes}
	b := w.Mirror.Begin()
	for i := range part.Events {
		part.Events[i].Transaction, part.Events[i].Ordinal = &part.Transaction, uint32(i)
		w.must(b.Apply(&part.Events[i]))
	}
	offset, err := w.Journal.Append(w.t.Context(), []journal.Part{part})
	w.must(err)
	w.must(b.Commit(offset, tx.EndLSN, true))
}

func change(op event.Op, s *row.Schema, values ...string) event.Event {
	var list []row.Value
	for _, v := range values {
		list = append(list, row.Value{Kind: row.Text, Text: []byte(v)})
	}
	if op == event.Delete {
		for len(list) < len(s.Columns) {
			list = append(list, row.Value{Kind: row.Null})
		}
		return event.Event{Op: op, Schema: s, Before: row.New(list...)}
	}
	return event.Event{Op: op, Schema: s, After: row.New(list...)}
}

// archived archives the whole journal.
func (w *world) archived() {
	w.t.Helper()
	wanted := w.archiver.Request()
	ctx, stop := context.WithCancelCause(w.t.Context())
	done, enough := make(chan error, 1), errors.New("enough")
	go func() { done <- w.archiver.Run(ctx) }()
	devstack.Eventually(w.t, 30*time.Second, func() error {
		if s := w.archiver.Status(); s.Last < wanted {
			return fmt.Errorf("%d of %d batches: %s", s.Last, wanted, s.Error)
		}
		return nil
	})
	stop(enough)
	if err := <-done; !errors.Is(err, enough) {
		w.t.Fatal(err)
	}
	w.must(w.Journal.Trim(w.t.Context()))
}

// events returns all events of the journal as text, with their places.
func (w *world) events() (all []string) {
	w.t.Helper()
	for after := event.Offset(0); after < w.Journal.Head().Offset; {
		b, err := w.Journal.Next(w.t.Context(), after)
		w.must(err)
		for _, p := range b.Parts {
			for _, e := range p.Events {
				all = append(all, fmt.Sprintf("%s %s/%d %s %s %s → %s", e.Offset, p.CommitLSN, e.Ordinal, e.Op, e.Schema.Name, show(e.Before), show(e.After)))
			}
		}
		after = b.Last()
	}
	return all
}

func show(r row.Row) string {
	var texts []string
	for _, v := range r.Values(nil) {
		if v.IsText() {
			texts = append(texts, string(v.Text))
		} else {
			texts = append(texts, "<"+string(v.Kind)+">")
		}
	}
	return strings.Join(texts, ",")
}

// secret returns a text that compression leaves mostly as it is, and that JSON escapes.
func secret() string { return `"` + rand.Text() + `\` + rand.Text() + "é" + rand.Text() + `"` }

// forms returns the forms in which a text may be stored. Any twelve bytes of one of them show that it is there.
func forms(text string) [][]byte {
	escaped, _ := json.Marshal(text)
	all := [][]byte{[]byte(text), escaped, []byte(hex.EncodeToString([]byte(text))), []byte(strings.ToUpper(hex.EncodeToString([]byte(text))))}
	for shift := range 3 { // base64 of a text that begins anywhere in three bytes
		all = append(all, []byte(base64.RawStdEncoding.EncodeToString([]byte(text)[shift:])))
	}
	return all
}

const window = 12

// holding returns the files of all stores that have a part of any of the texts, packed or not.
func (w *world) holding(texts ...string) (files []string) {
	w.t.Helper()
	parts := map[string]bool{}
	for _, text := range texts {
		for _, form := range forms(text) {
			for at := 0; at+window <= len(form); at++ {
				parts[string(form[at:at+window])] = true
			}
		}
	}
	has := func(data []byte) bool {
		for at := 0; at+window <= len(data); at++ {
			if parts[string(data[at:at+window])] {
				return true
			}
		}
		return false
	}
	for _, path := range filescan.Find(w.t, w.dir, func(data []byte) bool { return has(data) || has(unpacked(data)) }) {
		name, _ := filepath.Rel(w.dir, path)
		files = append(files, name)
	}
	return files
}

// unpacked returns everything in a file that zstd has packed.
func unpacked(data []byte) (all []byte) {
	for at := 0; ; {
		next := bytes.Index(data[at:], []byte{0x28, 0xb5, 0x2f, 0xfd})
		if next < 0 {
			return all
		}
		at += next
		if d, err := zstd.NewReader(bytes.NewReader(data[at:]), zstd.WithDecoderConcurrency(1)); err == nil {
			some, _ := io.ReadAll(d) // what follows the frame is no frame
			all = append(all, some...)
			d.Close()
		}
		at += 4
	}
}
