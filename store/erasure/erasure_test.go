package erasure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// live adds events of many customers to the world. It returns the personal values of Ann, and of another customer.
func (w *world) live() (hers, his []string) {
	w.t.Helper()
	hers, his = []string{secret(), secret(), secret(), secret()}, []string{secret(), secret()}
	for i := range 300 {
		if i%100 == 99 {
			w.archived() // else the journal is full
		}
		id := fmt.Sprint(1000 + i)
		w.commit(change(event.Insert, customers, id, secret(), "AT", secret()), change(event.Insert, products, id, secret()+strings.Repeat("x", 5000)))
	}
	w.commit(change(event.Insert, customers, "42", hers[0], "DE", hers[1]), change(event.Insert, customers, "43", his[0], "DE", "bob"))
	w.commit(change(event.Insert, orders, "7", "42", hers[2]), change(event.Insert, orders, "8", "43", his[1]))
	w.commit(change(event.Update, customers, "42", hers[3], "FR", hers[1]))
	w.must(w.letters.Park(w.t.Context(), deadletter.Letter{Projector: "orders.search", DocumentID: "7", Offset: 3,
		Payload: []byte(`{"customer":"` + rawJSON(hers[0]) + `"}`), Reason: "failed to parse field [name], value '" + hers[0] + "'"}))
	return hers, his
}

func rawJSON(text string) string { return strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) }

// TestNothingIsLeft tests what the package promises. After an erasure no file of any store has a part of the subject's
// values, in any of the forms in which they may be written. Everything else is read as before, at the same places, and
// the journal verifies.
func TestNothingIsLeft(t *testing.T) {
	w := open(t, t.TempDir())
	hers, his := w.live()
	plain := secret()
	w.commit(change(event.Insert, products, "1", plain))
	w.archived()
	if w.Journal.Retained() == w.Journal.First() {
		t.Fatal("nothing is in the archive alone")
	}
	_, err := w.keeper.Make(t.Context(), nil)
	w.must(err)
	for _, file := range w.holding(append(hers, his...)...) {
		if folder, _, _ := strings.Cut(file, "/"); folder != "mirror" && folder != "control" {
			t.Errorf("before the erasure, there is personal data in clear text in %s", file)
		}
	}
	if len(w.holding(hers[3])) == 0 || len(w.holding(hers[0])) == 0 {
		t.Fatal("what is in the mirror and in a dead letter is not found")
	}
	places := strings.Join(w.holding(plain), " ") // of a column that is not personal
	for _, store := range []string{"journal/", "archive/journal/", "archive/mirror/", "mirror/"} {
		if !strings.Contains(places, store) {
			t.Fatalf("what is stored in clear text is found in %s, and not in %s", places, store)
		}
	}

	// While the source has her data, the report says so.
	found, err := w.Find(t.Context(), ann, nil)
	w.must(err)
	if text := fmt.Sprint(found.Stores); found.Erased || !strings.Contains(text, "in public.customers (rows: 1)") || !strings.Contains(text, "{events 3}") {
		t.Errorf("before the erasure: %+v", found.Stores)
	}
	w.commit(change(event.Delete, orders, "7"), change(event.Delete, customers, "42"))
	before := w.events()
	report, err := w.Erase(t.Context(), ann, nil)
	w.must(err)
	if text := fmt.Sprint(report.Stores); !report.Erased || report.Keys != 1 || !strings.Contains(text, "{events 5}") || !strings.Contains(text, "{payloads 1}") ||
		strings.Contains(text, "the source still") {
		t.Errorf("the report is %+v", report.Stores)
	}

	check := func() {
		t.Helper()
		if files := w.holding(hers...); len(files) > 0 {
			t.Errorf("what was said of her is still in %v", files)
		}
		if files := w.holding(his...); len(files) == 0 {
			t.Error("what was said of another is gone")
		}
		for i, line := range w.events() {
			want := before[i]
			for _, text := range hers {
				want = strings.ReplaceAll(want, text, "<e>")
			}
			if line != want {
				t.Fatalf("an event is\n%s, and was\n%s", line, before[i])
			}
		}
		verified, err := w.archive.Verify(t.Context(), nil, nil)
		if err != nil || len(verified.Damage) > 0 || verified.Events == 0 {
			t.Errorf("verified: %+v, %v", verified, err)
		}
	}
	check()
	w.archived()
	w.close()
	w = open(t, w.dir)
	check()
	w.restores(hers, his)
	if found, err = w.Find(t.Context(), ann, nil); err != nil || found.Keys != 0 {
		t.Errorf("after the erasure there is %+v, %v", found, err)
	}
	again, err := w.Erase(t.Context(), ann, nil)
	w.must(err)
	if fmt.Sprint(again.Stores[0]) != fmt.Sprint(report.Stores[0]) {
		t.Errorf("erased again, the report is %+v, and was %+v", again, report)
	}
	w.close()
}

// restores opens the copy of the mirror that was made before the erasure. It must lack her values, and nothing else.
func (w *world) restores(hers, his []string) {
	w.t.Helper()
	list, err := w.copies.List(w.t.Context())
	w.must(err)
	if len(list.Manifests) != 1 {
		w.t.Fatalf("%d copies of the mirror are left", len(list.Manifests))
	}
	from := list.Manifests[0]
	dir := filepath.Join(w.t.TempDir(), "restored")
	w.must(w.copies.Restore(w.t.Context(), from, dir, nil))
	m, err := mirror.Open(mirror.Config{Dir: dir}, catalog, quiet)
	w.must(err)
	defer func() { w.must(m.Close()) }()
	copies := privacy.Copies{Sealer: w.sealer, Tables: catalog}
	w.must(copies.Open(w.t.Context(), m, from.Sealed.Tables))
	s, err := m.Snapshot(w.t.Context())
	w.must(err)
	defer func() { w.must(s.Close()) }()
	rows := map[string]string{}
	for _, table := range catalog {
		w.must(s.Scan(table.OID, nil, func(_ []byte, rec mirror.Record) error {
			rows[table.Name+" "+string(rec.Row.Column(0).Text)] = show(rec.Row)
			return nil
		}))
	}
	for name, want := range map[string]string{
		"customers 42": "42,<e>,FR,<e>", "customers 43": "43," + his[0] + ",DE,bob", "orders 7": "7,42,<e>", "orders 8": "8,43," + his[1],
	} {
		if rows[name] != want {
			w.t.Errorf("in the copy, %s is %s, want %s", name, rows[name], want)
		}
	}
	if len(rows) != 605 {
		w.t.Errorf("the copy has %d rows", len(rows))
	}
}

// stumbling is an Eraser that fails once.
type stumbling struct {
	Eraser
	failed bool
}

var errStumbled = errors.New("cut off")

func (s *stumbling) Erase(ctx context.Context, who privacy.Subject) (Found, error) {
	if !s.failed {
		s.failed = true
		return Found{}, errStumbled
	}
	return s.Eraser.Erase(ctx, who)
}

// TestCutOff: an erasure that was cut off at any store is finished by the next process.
func TestCutOff(t *testing.T) {
	for i := range 3 {
		w := open(t, t.TempDir())
		hers := []string{secret(), secret()}
		w.commit(change(event.Insert, customers, "42", hers[0], "DE", hers[1]))
		w.commit(change(event.Delete, customers, "42"))
		w.Stores[i].Eraser = &stumbling{Eraser: w.Stores[i].Eraser}
		if _, err := w.Erase(t.Context(), ann, nil); !errors.Is(err, errStumbled) {
			t.Fatalf("cut off at %s: %v", w.Stores[i].Name, err)
		}
		w.close()
		w = open(t, w.dir)
		w.must(w.finish(t.Context()))
		records, err := Records(t.Context(), w.Control)
		w.must(err)
		if len(records) != 1 || records[0].Done.IsZero() {
			t.Errorf("the records are %+v", records)
		}
		if files := w.holding(hers...); len(files) > 0 {
			t.Errorf("cut off at %s, it is left in %v", w.Stores[i].Name, files)
		}
		w.close()
	}
}

// TestOlderKeys: an older copy of the folder of keys brings nothing back.
func TestOlderKeys(t *testing.T) {
	w := open(t, t.TempDir())
	w.commit(change(event.Insert, customers, "42", "Ann", "DE", "ann@example.org"), change(event.Insert, customers, "43", "Bob", "DE", ""))
	w.close()
	older := filepath.Join(t.TempDir(), "keys")
	w.must(os.CopyFS(older, os.DirFS(filepath.Join(w.dir, "keys"))))
	w = open(t, w.dir)
	_, err := w.Erase(t.Context(), ann, nil)
	w.must(err)
	// She comes again with a new key, and is erased again. The older copy never had this key.
	w.commit(change(event.Update, customers, "42", "Anna", "DE", "anna@example.org"))
	_, err = w.Erase(t.Context(), ann, nil)
	w.must(err)
	want := w.events()
	if got := strings.Join(want, "\n"); strings.Contains(got, "Ann") || !strings.Contains(got, "Bob") {
		t.Fatalf("after the erasures:\n%s", got)
	}
	w.close()
	w.must(os.RemoveAll(filepath.Join(w.dir, "keys")))
	w.must(os.CopyFS(filepath.Join(w.dir, "keys"), os.DirFS(older)))
	w = open(t, w.dir)
	if got := w.events(); !slices.Equal(got, want) {
		t.Errorf("with the older keys:\n%s", strings.Join(got, "\n"))
	}
	if _, found, err := w.Keys.Find(ann.Name()); found || err != nil {
		t.Errorf("she has a key again: %t, %v", found, err)
	}
	w.close()
}

func TestUnknownSubjects(t *testing.T) {
	w := open(t, t.TempDir())
	defer w.close()
	for _, who := range []privacy.Subject{{Kind: "custommer", ID: "42"}, {Kind: "customer"}} {
		if _, err := w.Erase(t.Context(), who, nil); !errors.Is(err, privacy.ErrUnknownKind) {
			t.Errorf("%v: %v", who, err)
		}
	}
	report, err := w.Erase(t.Context(), privacy.Subject{Kind: "customer", ID: "nobody"}, nil)
	if err != nil || report.Keys != 0 {
		t.Errorf("of whom nothing was ever said: %+v, %v", report, err)
	}
	if _, err := w.Keys.Get(keys.Ref{Place: 1 << 60}); !errors.Is(err, keys.ErrLost) {
		t.Errorf("a key that never was: %v", err)
	}
}
