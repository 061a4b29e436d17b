package erasure

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/privacy"
)

// history has the versions of tables, by OID.
type history map[uint32][]*row.Schema

func (h history) Versions(oid uint32) []*row.Schema { return h[oid] }

// A letter stays as it is only if its tables are known, and no version of them has a personal column.
func TestLettersWithoutPersonalTablesStay(t *testing.T) {
	w := &world{t: t}
	kv, err := control.OpenPebble(t.TempDir(), quiet)
	w.must(err)
	defer kv.Close()
	letters, err := deadletter.Open(t.Context(), kv)
	w.must(err)
	withoutAddress := table(4, "orders", "id", "customer_id")
	withoutAddress.OID = orders.OID
	tables := history{customers.OID: {customers}, products.OID: {products}, orders.OID: {orders, withoutAddress}}
	sealer := privacy.NewSealer(rules, nil, tables)
	eraser := Letters{Letters: letters, Control: kv, Chosen: FromTables(tables, func(s *row.Schema) bool {
		personal, err := sealer.Personal(s)
		w.must(err)
		return personal
	})}

	const reason = "the value 'Ann' is too long"
	for id, oids := range map[string][]uint32{
		"stays": {products.OID}, "joins customers": {products.OID, customers.OID}, "had an address": {orders.OID},
		"unknown table": {999}, "an event": nil,
	} {
		w.must(letters.Park(t.Context(), deadletter.Letter{Projector: "p", DocumentID: id, Tables: oids, Reason: reason, Payload: []byte("Ann")}))
	}
	for _, do := range []func() (Found, error){
		func() (Found, error) { return eraser.Find(t.Context(), ann) },
		func() (Found, error) { return eraser.Erase(t.Context(), ann) },
	} {
		if found, err := do(); err != nil || fmt.Sprint(found.Counts) != "[{payloads 4}]" {
			t.Errorf("found %+v, %v; want 4 payloads", found, err)
		}
	}
	changes, _, _, _ := letters.Changes(0)
	if len(changes) != 5 {
		t.Fatalf("%d changes, want 5", len(changes))
	}
	for _, c := range changes {
		l, _, err := letters.Get(t.Context(), c.Letter.ID)
		w.must(err)
		stays := l.DocumentID == "stays"
		if (l.Reason == reason) != stays || (c.Letter.Reason == reason) != stays || (len(l.Payload) > 0) != stays {
			t.Errorf("%s: reason %q, payload %q, reason of its change %q", l.DocumentID, l.Reason, l.Payload, c.Letter.Reason)
		}
	}
}
