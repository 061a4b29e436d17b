package ingest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// watch runs a deployment and watches its tables until end is called. await waits until the
// reported state of a table passes a check.
func (d *deployment) watch(db *devstack.Database) (await func(name string, check func(TableState) bool), end func()) {
	tables, await, end := d.startWatch()
	d.equal(db, tables)
	return await, end
}

// startWatch is like watch, and does not wait for the tables.
func (d *deployment) startWatch() (tables *Tables, await func(name string, check func(TableState) bool), end func()) {
	d.open()
	tables = d.openTables()
	d.catalog = nil
	stop := d.begin()
	d.must(tables.Start(d.t.Context()))
	var last atomic.Pointer[[]TableState]
	ctx, cancel := context.WithCancel(d.t.Context())
	var watching sync.WaitGroup
	watching.Go(func() {
		err := tables.Watch(ctx, WatchConfig{Every: 50 * time.Millisecond, Changed: func(states []TableState) { last.Store(&states) }})
		if ctx.Err() == nil {
			d.t.Error(err)
		}
	})
	end = func() {
		cancel()
		watching.Wait()
		stop()
		d.close()
	}
	return tables, func(name string, check func(TableState) bool) {
		d.t.Helper()
		devstack.Eventually(d.t, time.Minute, func() error {
			states := last.Load()
			if states == nil {
				return errors.New("nothing is reported")
			}
			if !slices.ContainsFunc(*states, func(s TableState) bool { return s.Name == name && check(s) }) {
				return fmt.Errorf("%s is not as expected: %+v", name, *states)
			}
			return nil
		})
	}, end
}

func TestTableIsPublishedAgainWithItsColumnList(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE users (id int PRIMARY KEY, email text, nick text, password text)`, `INSERT INTO users VALUES (1, 'a@example.com', 'a', 'SECRET')`,
		`CREATE PUBLICATION `+db.Name()+` FOR TABLE users (id, email, nick)`)
	d := newDeployment(t, db, "public.users")
	d.cfg.Columns = &cdc.ColumnMemory{}
	await, end := d.watch(db)
	defer end()

	db.Exec(`ALTER TABLE users DROP COLUMN nick CASCADE`)
	await("public.users", func(s TableState) bool { return s.Problem == "" && s.Now.Column("nick") < 0 })
	db.Exec(`UPDATE users SET email = 'c@example.com'`)
	var err error
	d.catalog, err = LoadCatalog(t.Context(), d.cfg, d.schemas, d.cfg.Tables)
	d.must(err)
	d.reach(db)
	d.compare()
	for _, s := range d.schemas.Versions(d.catalog[0].OID) { // every stored row has one of these
		if s.Column("password") >= 0 {
			t.Errorf("definition %d has the password", s.ID)
		}
	}
}

func TestProblemOfOneTableStopsNoCheckOfAnother(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE u (id int PRIMARY KEY) PARTITION BY RANGE (id)`, `CREATE TABLE u_2 (id int PRIMARY KEY)`,
		`CREATE TABLE refused (id int PRIMARY KEY)`, `CREATE TABLE t (id int PRIMARY KEY, v text)`)
	d := newDeployment(t, db, "public.*")
	await, end := d.watch(db)
	defer end()

	db.Exec(`ALTER TABLE u ATTACH PARTITION u_2 FOR VALUES FROM (0) TO (10)`,
		`CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no changes today'; END $$`,
		`ALTER PUBLICATION `+db.Name()+` DROP TABLE refused;
		 CREATE EVENT TRIGGER refuse ON ddl_command_start WHEN TAG IN ('ALTER PUBLICATION') EXECUTE FUNCTION refuse()`,
		`ALTER TABLE t DROP v; ALTER TABLE t ADD v int`)
	await("public.t", func(s TableState) bool { return s.Now.Columns[1].Type.Name == "integer" })
	await("public.u_2", func(s TableState) bool { return strings.Contains(s.Problem, "is now a partition of public.u") })
	await("public.refused", func(s TableState) bool { return strings.Contains(s.Problem, "no changes today") })

	db.Exec(`DROP EVENT TRIGGER refuse`, `INSERT INTO u VALUES (1)`, `ALTER TABLE u DETACH PARTITION u_2`, `INSERT INTO refused VALUES (1)`)
	for _, name := range []string{"public.u_2", "public.refused"} {
		await(name, func(s TableState) bool { return s.Problem == "" })
		devstack.Eventually(t, time.Minute, func() error { return d.differs(db, name) })
	}
}
