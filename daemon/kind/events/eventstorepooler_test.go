package events

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestEventStoreLeavesNoStatementsInAPooler(t *testing.T) {
	pooled := devstack.PgBouncer(t, devstack.Postgres(t, devstack.Encoding("LATIN1")).URL(), "transaction")
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := "source: {url: '" + pooled + "', tables: [public.*]}\nevents: {store: {url: '" + pooled + "'}}\nviews: [views/*.yaml]\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(file)
	if cfg == nil {
		t.Fatal(err)
	}
	CheckStore(t.Context(), cfg) // it uses both URLs, and finds no event store
	pool, err := StorePool(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	var prepared, letters int
	err = pool.QueryRow(t.Context(), `SELECT count(*), length($1) FROM pg_prepared_statements`, "Åland").Scan(&prepared, &letters)
	if err != nil || prepared != 0 || letters != 5 {
		t.Errorf("%d prepared statements, and %d letters in Åland: %v", prepared, letters, err)
	}
}
