package e2e

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// If a published table loses its replica identity while the daemon runs, its application can soon write again. All
// reports say why the views wait.
func TestPublishedTableLosesItsReplicaIdentity(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	w := newWard(t, options{})
	w.begin()
	conn := w.database.Conn(t.Context())
	defer conn.Close(context.WithoutCancel(t.Context()))
	w.database.Exec(`ALTER TABLE parcels REPLICA IDENTITY NOTHING`)
	devstack.Eventually(t, reachWithin, func() error {
		_, err := conn.Exec(t.Context(), `UPDATE parcels SET state = 'written' WHERE id = 7`)
		return err
	})
	const why = "public.parcels has replica identity nothing"
	devstack.Eventually(t, reachWithin, func() error {
		if code, stdout, _ := w.run("status"); code != 0 || !strings.Contains(stdout, why) {
			return errors.New("the status does not say why:\n" + stdout)
		}
		return nil
	})
	w.says("the log", w.d.Log(), "table taken out of the publication", why)

	// Changes made meanwhile arrive when the table can be published again.
	w.database.Exec(`ALTER TABLE parcels REPLICA IDENTITY DEFAULT`)
	devstack.Eventually(t, readyWithin, func() error {
		_, stdout, _ := w.run("status")
		if strings.Contains(stdout, "paused") || !strings.HasPrefix(stdout, "ready") {
			return errors.New("the views still wait:\n" + stdout)
		}
		return nil
	})
	w.right()
	w.d.stop()
}

// With a deferrable key, two rows can have the same key within a transaction. Documents must show the state after it.
func TestRowsExchangeDeferrableKeys(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	w := newWard(t, options{})
	w.database.Exec(`UPDATE parcels SET state = 'parcel ' || id`, `ALTER TABLE parcels DROP CONSTRAINT parcels_pkey, ADD PRIMARY KEY (id) DEFERRABLE`,
		`ALTER TABLE parcels REPLICA IDENTITY FULL`)
	w.begin()
	w.database.Exec(`UPDATE parcels SET id = 3 - id WHERE id IN (1, 2)`,
		`UPDATE parcels SET id = CASE id WHEN 50 THEN 30 ELSE id + 1 END WHERE id BETWEEN 30 AND 50`,
		`BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO parcels VALUES (60, 'second'); DELETE FROM parcels WHERE id = 60 AND state <> 'second'; COMMIT`)
	w.right()
	w.d.stop()
}
