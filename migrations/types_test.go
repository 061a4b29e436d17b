package migrations_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestSetEventTypes: a type without a contract is refused wherever an event is written, and allowed when no types are
// set.
func TestSetEventTypes(t *testing.T) {
	db := devstack.Postgres(t)
	conn := db.Conn(t.Context())
	if _, err := migrations.Apply(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	writes := map[string]string{
		"append":     `SELECT lanternist.append('cart-1', -1, '[{"type": "cart.opened"}, {"type": "TYPE"}]')`,
		"append_all": `SELECT lanternist.append_all('[{"stream": "cart-2", "events": [{"type": "TYPE"}]}]')`,
		"emit":       `SELECT lanternist.emit('TYPE', 'cart-1')`,
		"outbox":     `INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type) VALUES ('cart', '1', 'TYPE')`,
	}
	for _, step := range []struct {
		types   []string
		changed bool
		refused bool
	}{
		{nil, false, false},
		{[]string{"cart.opened", "cart.closed"}, true, true},
		{[]string{"cart.closed", "cart.opened"}, false, true},
		{[]string{"cart.opened"}, true, true},
		{nil, true, false},
	} {
		if changed, err := migrations.SetEventTypes(t.Context(), conn, step.types); err != nil || changed != step.changed {
			t.Fatalf("set %q: changed is %t, %v", step.types, changed, err)
		}
		for name, sql := range writes {
			if _, err := conn.Exec(t.Context(), strings.ReplaceAll(sql, "TYPE", "cart.opened")); err != nil {
				t.Errorf("%s of a declared type with types %q: %v", name, step.types, err)
			}
			_, err := conn.Exec(t.Context(), strings.ReplaceAll(sql, "TYPE", "cart.openned"))
			if refused := err != nil; refused != step.refused || refused && !strings.Contains(err.Error(), "event types without a contract: cart.openned") {
				t.Errorf("%s of a misspelt type with types %q: %v", name, step.types, err)
			}
		}
	}
}
