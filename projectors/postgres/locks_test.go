package postgres

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

// While a dump or a report lasts, no change asks for a lock behind which readers would wait.
func TestLongReaderDelaysNoOther(t *testing.T) {
	v := newChangingView(t)
	v.define("{qty: }", "qty integer")
	v.build(`{"qty":1}`)
	createdWith(t, v.store, 2, "1", `{"qty":2}`)
	v.client.longReader = 0
	// Sequences ignore a rollback, and this trigger runs before its statement asks for a lock.
	v.db.Exec(`CREATE SEQUENCE public.requests; CREATE FUNCTION public.requested() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM nextval(''public.requests''); END';
		CREATE EVENT TRIGGER requested ON ddl_command_start WHEN TAG IN ('CREATE VIEW', 'DROP VIEW', 'DROP TABLE') EXECUTE FUNCTION public.requested()`)
	tx, err := connected(t, v.db).Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ask(t, tx, "SELECT _id FROM lanternist_views.t")
	for _, err := range []error{v.store.Promote(t.Context(), 2), v.store.Drop(t.Context()), v.client.DeleteGeneration(t.Context(), "t", 1)} {
		if !errors.Is(err, sink.ErrBlocked) || !strings.Contains(err.Error(), "has a lock on") {
			t.Errorf("a change under a long reader: %v", err)
		}
	}
	v.want("SELECT is_called::text FROM public.requests", "false")
	if err := errors.Join(tx.Commit(t.Context()), v.store.Promote(t.Context(), 2)); err != nil {
		t.Fatal(err)
	}
	v.wantRow("qty bigint 2")
}
