package cdc

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestProviderOfHost(t *testing.T) {
	for host, want := range map[string]provider{
		"shop.abc123.eu-central-1.rds.amazonaws.com":            amazonRDS,
		"shop.cluster-abc123.eu-central-1.rds.amazonaws.com":    aurora,
		"shop.cluster-ro-abc123.eu-central-1.rds.amazonaws.com": aurora,
		"shop.postgres.database.azure.com":                      azure,
		"db.abcdefgh.supabase.co":                               supabase,
		"aws-0-eu-central-1.pooler.supabase.com":                supabase,
		"EP-cool-rain-123456-pooler.eu-central-1.aws.neon.tech": neon,
		"localhost": selfManaged, "10.0.0.1": selfManaged, "rds.amazonaws.com.example.org": selfManaged,
	} {
		if got := providerOfHost(host); got != want {
			t.Errorf("%s: %q, want %q", host, got, want)
		}
	}
}

// No user of a managed service is a superuser, so no fix may need one.
func TestFixesOfManagedServices(t *testing.T) {
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_level": "replica", "max_replication_slots": "1", "max_slot_wal_keep_size": "-1"}})
	db := server.Database()
	db.Exec(`CREATE ROLE reader LOGIN PASSWORD 'p'`, `CREATE TABLE t (id int PRIMARY KEY)`, `GRANT SELECT ON t TO reader`, `CREATE PUBLICATION lanternist FOR TABLE t`)
	for _, test := range []struct{ role, walLevel, replication string }{
		{"rds_superuser", "rds.logical_replication = 1", `GRANT rds_replication TO "reader";`},
		{"cloudsqlsuperuser", "cloudsql.logical_decoding = on", `ALTER ROLE "reader" REPLICATION;`},
		{"azure_pg_admin", "server parameter wal_level = logical", `ALTER ROLE "reader" REPLICATION;`},
		{"neon_superuser", "Neon Console", "created in the Neon Console"},
		{"supabase_admin", "supabase postgres-config", `ALTER ROLE "reader" REPLICATION; -- as postgres`},
	} {
		db.Exec(`CREATE ROLE ` + test.role)
		cfg := DefaultConfig()
		cfg.URL, cfg.Tables = strings.Replace(db.URL(), db.URL()[strings.Index(db.URL(), "//")+2:strings.LastIndex(db.URL(), "@")], "reader:p", 1), []string{"t"}
		report, err := Preflight(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		fixes := map[string]string{}
		for _, p := range append(report.Problems, report.Notes...) {
			fixes[p.Code] = p.Fix
			if strings.Contains(p.Fix, "ALTER SYSTEM") {
				t.Errorf("%s: %s", test.role, p.Fix)
			}
		}
		if !strings.Contains(fixes["wal-level"], test.walLevel) || !strings.Contains(fixes["role-replication"], test.replication) {
			t.Errorf("%s: %v", test.role, fixes)
		}
		if fix := fixes[FirstSlotUnlimited]; strings.Contains(fix, "is read-only") != (test.role == "azure_pg_admin") {
			t.Errorf("%s: %s", test.role, fix)
		}
		db.Exec(`DROP ROLE ` + test.role)
	}
}

func TestOldestVersion(t *testing.T) {
	for version, refused := range map[int]bool{130023: true, 140000: false} {
		var r Report
		if r.refuseOldVersion(version); (len(r.Problems) > 0) != refused {
			t.Errorf("%d: %v", version, r.Problems)
		}
	}
}
