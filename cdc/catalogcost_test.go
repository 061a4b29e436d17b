package cdc_test

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func succeed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// queryLog has the queries of a connection.
type queryLog []pgx.TraceQueryStartData

func (l *queryLog) TraceQueryStart(ctx context.Context, _ *pgx.Conn, q pgx.TraceQueryStartData) context.Context {
	if strings.Contains(q.SQL, "SELECT") {
		*l = append(*l, q)
	}
	return ctx
}

func (*queryLog) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// traced returns a connection with the package's settings, and its queries.
func (s *source) traced() (*pgx.Conn, *queryLog) {
	plain, err := cdc.Connect(s.t.Context(), s.cfg)
	succeed(s.t, err)
	defer plain.Close(s.t.Context())
	cfg, log := plain.Config(), new(queryLog)
	cfg.Tracer = log
	conn, err := pgx.ConnectConfig(s.t.Context(), cfg)
	succeed(s.t, err)
	s.t.Cleanup(func() { conn.Close(context.Background()) })
	return conn, log
}

func (s *source) capturedOIDs() (oids []uint32) {
	for _, table := range s.catalog(s.cfg.Tables...) {
		oids = append(oids, table.OID)
	}
	return oids
}

// planNode is a part of the output of EXPLAIN ANALYZE.
type planNode struct {
	Loops    float64 `json:"Actual Loops"`
	Rows     float64 `json:"Actual Rows"`
	Filtered float64 `json:"Rows Removed by Filter"`
	Unjoined float64 `json:"Rows Removed by Join Filter"`
	Plans    []planNode
}

// work returns how many rows the node and its inputs have handled.
func (n planNode) work() float64 {
	sum := n.Loops * (1 + n.Rows + n.Filtered + n.Unjoined)
	for _, input := range n.Plans {
		sum += input.work()
	}
	return sum
}

func TestCatalogQueriesAreLinear(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	// A query that compares each tenant with each other one handles more rows than this allows.
	const tenants, rowsPerTenant, rowsOfSystem, mostQueries = 400, 300, 20_000, 60
	s, ctx := newSource(t, devstack.Postgres(t)), t.Context()
	s.Exec(fmt.Sprintf(`DO $$ BEGIN FOR n IN 1..%d LOOP
		EXECUTE replace('CREATE SCHEMA @; CREATE TYPE @.state AS ENUM (''a'', ''b'');
			CREATE TABLE @.parts (id int PRIMARY KEY, state @.state) PARTITION BY RANGE (id);
			CREATE TABLE @.part PARTITION OF @.parts DEFAULT; ALTER TABLE @.parts ADD n int DEFAULT 1;
			CREATE TABLE @.plain (id int PRIMARY KEY, parent int REFERENCES @.plain)', '@', 't_' || n);
		COMMIT; END LOOP; END $$`, tenants))
	s.cfg.Tables = []string{"t_*.*"}
	plan, err := cdc.PlanPublication(ctx, s.cfg, s.cfg.Tables, nil)
	succeed(t, err)
	succeed(t, cdc.ApplyPublication(ctx, s.cfg, plan))
	conn, log := s.traced()
	oids := s.capturedOIDs()
	expectWork := func(what string, most float64) {
		for _, q := range *log {
			var plans []struct{ Plan planNode }
			succeed(t, s.conn.QueryRow(ctx, "EXPLAIN (ANALYZE, TIMING false, FORMAT JSON) "+q.SQL, q.Args...).Scan(&plans))
			if work := plans[0].Plan.work(); work > most {
				t.Errorf("%s: %.0f rows for %d tenants: %s", what, work, tenants, q.SQL)
			}
		}
	}
	s.value(`SELECT set_config('jit', 'off', false)`)

	_, _, err = new(cdc.ShapeWatch).Load(ctx, conn, s.cfg, oids)
	succeed(t, err)
	_, err = cdc.KeepWritable(ctx, conn, s.cfg)
	succeed(t, err)
	_, err = cdc.LoadCaptured(ctx, conn, s.cfg, s.cfg.Tables)
	succeed(t, err)
	_, err = cdc.ForeignKeys(ctx, conn, s.cfg.Tables)
	succeed(t, err)
	if len(*log) > mostQueries {
		t.Fatalf("%d queries", len(*log))
	}
	expectWork("without statistics", rowsOfSystem+tenants*rowsPerTenant)
	s.Exec(`ANALYZE pg_class, pg_attribute, pg_namespace, pg_type, pg_enum, pg_index, pg_inherits, pg_constraint, pg_publication, pg_publication_rel`)
	expectWork("with statistics", rowsOfSystem+tenants*rowsPerTenant)

	*log = nil
	for name, want := range map[string]string{"t_2.plain": "t_2.plain", "t_1.former": "t_1.parts", "gone.former": "t_1.parts"} {
		if got, err := cdc.CurrentName(ctx, conn, name, oids[:1]); err != nil || got != want {
			t.Errorf("current name of %s: %q, %v", name, got, err)
		}
	}
	expectWork("one name", tenants/2)
}

func TestWatchesMissNoChange(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	// Roles belong to the server, so other tests would change the catalog of a shared one.
	s := newSource(t, devstack.PostgresServer(t, servers.PostgresOptions{Version: "18"}).Database(), `
		CREATE SCHEMA app; CREATE TYPE mood AS ENUM ('a'); CREATE DOMAIN moods AS mood[]; CREATE TYPE pair AS (a int);
		CREATE TABLE app.t (id int PRIMARY KEY, n int NOT NULL UNIQUE, v varchar(5), m moods, gone int, g int GENERATED ALWAYS AS (1) STORED);
		CREATE TABLE app.p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE app.u (id int PRIMARY KEY);
		CREATE TABLE middle PARTITION OF app.p DEFAULT PARTITION BY LIST (id); CREATE TABLE loose (id int PRIMARY KEY)`)
	s.cfg.Tables = []string{"app.*"}
	s.setup()
	s.cfg.CreatePublication = false
	ctx, oids := t.Context(), s.capturedOIDs()
	conn, log := s.traced()
	var shapes cdc.ShapeWatch
	var writable cdc.WritableWatch
	compare := func(after string) (want map[uint32]*cdc.Shape, horizon uint64) {
		got, _, err := shapes.Load(ctx, conn, s.cfg, oids)
		succeed(t, err)
		refused, err := writable.Keep(ctx, conn, s.cfg)
		succeed(t, err)
		queries := *log
		want, err = cdc.LoadCapturedShapes(ctx, conn, s.cfg, oids)
		succeed(t, err)
		wantRefused, err := cdc.KeepWritable(ctx, conn, s.cfg)
		succeed(t, err)
		*log = queries
		for oid := range want {
			horizon, got[oid].Horizon, want[oid].Horizon = got[oid].Horizon, 0, 0
		}
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(refused, wantRefused) {
			t.Errorf("the watches differ from a full read after %s", after)
		}
		return want, horizon
	}
	compare("the start")
	before, early := compare("the start")

	*log = nil
	s.Exec(`INSERT INTO app.u VALUES (1)`, `VACUUM (FREEZE, ANALYZE) app.u, pg_class, pg_attribute`)
	_, err := s.conn.Exec(ctx, `CREATE TEMP TABLE scratch (id serial PRIMARY KEY, v text)`)
	succeed(t, err)
	if _, late := compare("traffic"); len(*log) > 4 || late <= early {
		t.Errorf("after traffic: %d queries, and the horizon moved from %d to %d", len(*log), early, late)
	}

	for change := range strings.SplitSeq(`ALTER TABLE app.t ADD x pair DEFAULT '(1)'
		ALTER TYPE pair ADD ATTRIBUTE b int
		ALTER TABLE app.t RENAME v TO w
		ALTER TABLE app.t ALTER w TYPE varchar(9)
		ALTER TABLE app.t ALTER w SET NOT NULL
		ALTER TABLE app.t DROP gone
		ALTER TABLE app.t ALTER g DROP EXPRESSION
		ALTER TABLE app.t REPLICA IDENTITY USING INDEX t_pkey
		ALTER TABLE app.t REPLICA IDENTITY USING INDEX t_n_key
		ALTER TABLE app.u DROP CONSTRAINT u_pkey
		ALTER TABLE app.u ADD PRIMARY KEY (id)
		ALTER TABLE app.u DROP id, ADD id int
		ALTER TABLE app.u REPLICA IDENTITY FULL
		ALTER TABLE app.u ADD g int GENERATED ALWAYS AS (1) VIRTUAL
		ALTER TABLE app.u DROP g
		VACUUM FULL app.t
		ALTER TYPE mood ADD VALUE 'b'
		ALTER TYPE mood RENAME VALUE 'a' TO 'c'
		ALTER TYPE mood RENAME TO temper
		ALTER TABLE middle ATTACH PARTITION loose FOR VALUES IN (1)
		TRUNCATE loose
		ALTER TABLE middle DETACH PARTITION loose CONCURRENTLY
		ALTER PUBLICATION lanternist DROP TABLE app.t
		ALTER PUBLICATION lanternist ADD TABLES IN SCHEMA app
		ALTER PUBLICATION lanternist DROP TABLES IN SCHEMA app
		ALTER PUBLICATION lanternist ADD TABLE app.t (id)
		ALTER PUBLICATION lanternist SET (publish = 'insert')
		ALTER TABLE app.u RENAME TO other
		ALTER SCHEMA app RENAME TO shop
		DROP TABLE shop.other
		DROP PUBLICATION lanternist`, "\n\t\t") {
		s.Exec(change)
		compare(change)
		now, _ := compare(change)
		if reflect.DeepEqual(now, before) {
			t.Errorf("%s changes no shape", change)
		}
		before = now
	}
}
