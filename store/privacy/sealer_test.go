package privacy_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func table(id uint32, name string, columns ...string) *row.Schema {
	s := &row.Schema{ID: id, OID: 100 + id, Namespace: "public", Name: name, Key: []int{0}, Identity: 'd', Width: int16(len(columns))}
	for i, c := range columns {
		s.Columns = append(s.Columns, row.Column{Name: c, Number: int16(i + 1), Type: row.Type{OID: 25, Name: "text", Class: row.String}})
	}
	return s
}

var (
	customers = table(1, "customers", "id", "name", "country", "email")
	orders    = table(2, "orders", "id", "customer_id", "address", "courier_id", "courier_phone", "total")
	streams   = table(3, "events", "position", "stream", "data")

	rules = privacy.Rules{
		"customer": {
			"public.customers": {ID: "id", Columns: []string{"name", "email"}},
			"public.orders":    {ID: "customer_id", Columns: []string{"address"}},
			"public.events":    {ID: "stream", Prefix: "customer-", Columns: []string{"data"}},
		},
		"courier": {"public.orders": {ID: "courier_id", Columns: []string{"courier_phone"}}},
	}
)

func openKeys(t *testing.T) *keys.Store {
	t.Helper()
	store, err := keys.Open(keys.Config{Dir: t.TempDir(), Master: make([]byte, keys.MasterBytes), Cache: 4})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	return store
}

// erase destroys a subject's key.
func erase(t *testing.T, store *keys.Store, s privacy.Subject) {
	t.Helper()
	k, found, err := store.Find(s.Name())
	if err != nil {
		t.Fatal(err)
	}
	if found {
		if _, err := store.Destroy(k.Ref); err != nil {
			t.Fatal(err)
		}
	}
}

// random returns a row of a table: nulls, values that were not sent, empty and long ones. Ids are of five subjects.
func random(r *rand.Rand, s *row.Schema) row.Row {
	values := make([]row.Value, len(s.Columns))
	for i, c := range s.Columns {
		switch n := r.IntN(10); {
		case c.Name == "stream":
			values[i] = text([]string{"customer-", "order-"}[r.IntN(2)] + fmt.Sprint(r.IntN(5)))
		case i == 0 || c.Name == "customer_id" && n > 0 || c.Name == "courier_id" && n > 0:
			values[i] = text(fmt.Sprint(r.IntN(5)))
		case n == 0:
			values[i] = row.Value{Kind: row.Null}
		case n == 1:
			values[i] = row.Value{Kind: row.Unchanged}
		case n == 2:
			values[i] = text("")
		default:
			values[i] = text(fmt.Sprintf("secret-%d-%s", r.Uint64(), bytes.Repeat([]byte("x"), r.IntN(1<<r.IntN(14)))))
		}
	}
	return row.New(values...)
}

func text(s string) row.Value { return row.Value{Kind: row.Text, Text: []byte(s)} }

// TestSealing seals random rows. Personal values must not be readable in the stored rows, and must be there again when
// these are opened. After an erasure exactly the values of that subject must be missing.
func TestSealing(t *testing.T) {
	r := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	store := openKeys(t)
	sealer := privacy.NewSealer(rules, store, nil)
	var events []event.Event
	for i := range 2000 {
		schema := []*row.Schema{customers, orders, streams, table(9, "products", "id", "name")}[r.IntN(4)]
		e := event.Event{Ordinal: uint32(i), Op: event.Update, Schema: schema, BeforeComplete: true}
		if r.IntN(3) > 0 {
			e.Before = random(r, schema)
		}
		if e.Before == nil || r.IntN(3) > 0 {
			e.After = random(r, schema)
		}
		events = append(events, e)
	}
	given := append([]event.Event{}, events...)
	stored, err := sealer.Seal([]journal.Part{{Events: events[:1000]}, {Events: events[1000:]}})
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(events, given) {
		t.Fatal("the events that were handed in have changed")
	}
	sealed := append(append([]event.Event{}, stored[0].Events...), stored[1].Events...)
	gone := privacy.Subject{Kind: "customer", ID: "3"}
	for _, erased := range []bool{false, true} {
		if erased {
			erase(t, store, gone)
		}
		for i := range sealed {
			e := sealed[i]
			if err := sealer.Open(&e); err != nil {
				t.Fatalf("event %d: %v", i, err)
			}
			for _, rows := range [][3]row.Row{{events[i].Before, sealed[i].Before, e.Before}, {events[i].After, sealed[i].After, e.After}} {
				compare(t, e.Schema, rows[0], rows[1], rows[2], gone, erased)
			}
		}
	}
}

// compare compares a row with its stored form, and with the row that was read again.
func compare(t *testing.T, s *row.Schema, was, stored, got row.Row, gone privacy.Subject, erased bool) {
	t.Helper()
	if (was == nil) != (got == nil) || was.Len() != got.Len() {
		t.Fatalf("a row of %d columns has %d", was.Len(), got.Len())
	}
	values := was.Values(nil)
	for i, v := range got.Values(nil) {
		subject, personal := owner(s, i, values)
		if personal && len(values[i].Text) > 8 && bytes.Contains(stored, values[i].Text) {
			t.Fatalf("%s.%s of %s is stored in clear text", s.Name, s.Columns[i].Name, subject)
		}
		want := values[i]
		if personal && erased && subject == gone && want.IsText() {
			want = row.Value{Kind: row.Erased}
		}
		if v.Kind != want.Kind || !bytes.Equal(v.Text, want.Text) {
			t.Fatalf("%s.%s of %s, erased %t: %c %q, want %c %q", s.Name, s.Columns[i].Name, subject, erased, v.Kind, v.Text, want.Kind, want.Text)
		}
	}
}

// owner returns the subject that a value belongs to. It does not use the package for that.
func owner(s *row.Schema, column int, values []row.Value) (privacy.Subject, bool) {
	of := func(kind string, id row.Value) (privacy.Subject, bool) {
		return privacy.Subject{Kind: kind, ID: string(id.Text)}, id.IsText()
	}
	switch s.Name + "." + s.Columns[column].Name {
	case "customers.name", "customers.email":
		return of("customer", values[0])
	case "orders.address":
		return of("customer", values[1])
	case "orders.courier_phone":
		return of("courier", values[3])
	case "events.data":
		if id, ok := bytes.CutPrefix(values[1].Text, []byte("customer-")); ok {
			return of("customer", text(string(id)))
		}
	}
	return privacy.Subject{}, false
}

// A row that lacks columns, as the source sends old rows, belongs to its subject, too.
func TestRowsThatLackColumns(t *testing.T) {
	null := row.Value{Kind: row.Null}
	sealer := privacy.NewSealer(rules, openKeys(t), nil)
	after := row.New(text("7"), text("42"), row.Value{Kind: row.Unchanged}, null, null, null)
	for name, test := range map[string]struct {
		before, after, want row.Row
	}{
		"told by the other row": {row.New(text("7"), null, text("Main Street"), null, null, null), after, row.New(text("7"), null, text("Main Street"), null, null, null)},
		"not told":              {row.New(text("7"), null, text("Main Street"), null, null, null), nil, row.New(text("7"), null, null, null, null, null)},
	} {
		t.Run(name, func(t *testing.T) {
			e := event.Event{Op: event.Update, Schema: orders, Before: test.before, After: test.after}
			stored, err := sealer.Seal([]journal.Part{{Events: []event.Event{e}}})
			if err != nil {
				t.Fatal(err)
			}
			got := stored[0].Events[0]
			if bytes.Contains(got.Before, []byte("Main Street")) {
				t.Error("it is stored in clear text")
			}
			if err := sealer.Open(&got); err != nil || !bytes.Equal(got.Before, test.want) {
				t.Errorf("read again: %q, %v; want %q", got.Before, err, test.want)
			}
		})
	}
}

// What is sealed is bound to its table, its columns and its row.
func TestSealedRowsCannotBeChanged(t *testing.T) {
	sealer := privacy.NewSealer(rules, openKeys(t), nil)
	e := event.Event{Op: event.Insert, Schema: customers, After: row.New(text("42"), text("Ann"), text("AT"), text("ann@example.org"))}
	stored, err := sealer.Seal([]journal.Part{{Events: []event.Event{e}}})
	if err != nil {
		t.Fatal(err)
	}
	sealed := stored[0].Events[0]
	moved := sealed
	moved.Schema = table(8, "customers", "id", "email", "country", "name")
	if err := sealer.Open(&moved); !errors.Is(err, journal.ErrMalformed) {
		t.Errorf("in another table: %v", err)
	}
	for i := range sealed.After {
		changed := sealed
		changed.After = bytes.Clone(sealed.After)
		changed.After[i] ^= 1
		if err := sealer.Open(&changed); err == nil && i >= len(journal.SealedMark) {
			t.Errorf("with byte %d of %d changed it opens", i, len(sealed.After))
		}
		changed.After = sealed.After[:i]
		if err := sealer.Open(&changed); err == nil && i >= len(journal.SealedMark) {
			// A row that is cut off before its sealed parts opens without the personal values.
			if changed.After.Column(1).IsText() {
				t.Errorf("cut after %d bytes it opens", i)
			}
		}
	}
}

type versions []*row.Schema

func (v versions) Versions(uint32) []*row.Schema { return v }

// A personal column that is renamed stays personal. Seal returns an error when a personal column becomes part of the
// key, or when the column that names the subject is gone.
func TestTablesThatChange(t *testing.T) {
	renamed := table(4, "customers", "id", "name", "country", "mail")
	sealer := privacy.NewSealer(rules, openKeys(t), versions{customers, renamed})
	insert := func(s *row.Schema) ([]journal.Part, error) {
		return sealer.Seal([]journal.Part{{Events: []event.Event{{Op: event.Insert, Schema: s, After: row.New(text("42"), text("Ann"), text("AT"), text("ann@example.org"))}}}})
	}
	stored, err := insert(renamed)
	if err != nil || bytes.Contains(stored[0].Events[0].After, []byte("ann@example.org")) {
		t.Errorf("a renamed column is stored as %q, %v", stored[0].Events[0].After, err)
	}
	moved := table(7, "clients", "id", "name", "country", "email")
	moved.OID = customers.OID
	stored, err = privacy.NewSealer(rules, openKeys(t), versions{customers, moved}).Seal([]journal.Part{{Events: []event.Event{
		{Op: event.Insert, Schema: moved, After: row.New(text("42"), text("Ann"), text("AT"), text("ann@example.org"))},
	}}})
	if err != nil || bytes.Contains(stored[0].Events[0].After, []byte("ann@example.org")) {
		t.Errorf("a row of a renamed table is stored as %q, %v", stored[0].Events[0].After, err)
	}
	key := table(5, "customers", "id", "name", "country", "email")
	key.Key = []int{3}
	if _, err := insert(key); !errors.Is(err, privacy.ErrRules) {
		t.Errorf("a personal key: %v", err)
	}
	nobody := table(6, "customers", "number", "name", "country", "email")
	nobody.OID, nobody.Columns[0].Number, nobody.Width = 999, 9, 9
	if _, err := insert(nobody); err != nil {
		t.Errorf("rows from before there was the subject's column: %v", err)
	}
	sealer = privacy.NewSealer(rules, openKeys(t), versions{nobody})
	if _, err := insert(nobody); !errors.Is(err, privacy.ErrRules) {
		t.Errorf("a table without the subject's column: %v", err)
	}
	for _, test := range []struct {
		rules privacy.Rules
		want  string
	}{
		{privacy.Rules{"customer": {"public.customer": {ID: "id", Columns: []string{"name"}}}}, `no table public.customer is captured (did you mean "public.customers"?)`},
		{privacy.Rules{"customer": {"public.customers": {ID: "idd", Columns: []string{"name"}}}}, `public.customers has no column idd (did you mean "id"?)`},
		{privacy.Rules{"customer": {"public.customers": {ID: "id", Columns: []string{"nam"}}}}, `public.customers has no column nam (did you mean "name"?)`},
		{privacy.Rules{"customer": {"public.customers": {ID: "name", Columns: []string{"id"}}}}, `id is part of the key of public.customers, which must stay readable after the subject was erased: it cannot be personal`},
	} {
		if got := test.rules.Misfits([]*row.Schema{customers}, nil); len(got) != 1 || got[0].Text != test.want {
			t.Errorf("got %+v, want %s", got, test.want)
		}
	}
}
