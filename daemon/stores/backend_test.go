package stores

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

// healingLog heals a proxy when something is logged.
type healingLog struct{ proxy *faultproxy.Proxy }

func (l healingLog) Write(line []byte) (int, error) { return len(line), l.proxy.Heal() }

func TestStartWaitsForASwitchoverOfTheState(t *testing.T) {
	database := devstack.Postgres(t).URL()
	former, url := faultproxy.ForURL(t, database)
	next, _ := faultproxy.ForURL(t, database)
	noError(t, former.Refuse())
	noError(t, next.Refuse())
	url = strings.Replace(url, former.Address(), former.Address()+","+next.Address(), 1)
	noError(t, openAndClose(t, url, slog.New(slog.NewTextHandler(healingLog{next}, nil))))
}

func TestStartOutlastsTheEvictionOfItsNode(t *testing.T) {
	db := devstack.Postgres(t)
	noError(t, openAndClose(t, db.URL(), quiet))
	holder, evictor := db.Conn(t.Context()), db.Conn(t.Context())
	var tables string
	noError(t, holder.QueryRow(t.Context(), `SELECT string_agg(schemaname || '.' || tablename, ', ') FROM pg_tables WHERE schemaname = 'lanternist_state'`).Scan(&tables))
	_, err := holder.Exec(t.Context(), "BEGIN; LOCK "+tables)
	noError(t, err)
	opened := make(chan error, 1)
	go func() { opened <- openAndClose(t, db.URL(), quiet) }()
	devstack.Eventually(t, time.Minute, func() error {
		const evict = `SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`
		return evictor.QueryRow(t.Context(), evict).Scan(new(bool))
	})
	_, err = holder.Exec(t.Context(), "ROLLBACK")
	noError(t, err)
	noError(t, <-opened)
}

// openAndClose opens the state at a URL as a node does at its start.
func openAndClose(t *testing.T, url string, log *slog.Logger) error {
	const text = `source: {url: "${URL}", tables: [public.orders], on_gap: recover}
journal: {url: "${URL}"}
views: []
events: {consumers: {}}`
	cfg, err := config.Parse(filepath.Join(t.TempDir(), "lanternist.yaml"), []byte(text), func(string) (string, bool) { return url, true })
	if err != nil {
		return err
	}
	backend, err := OpenBackend(t.Context(), cfg, log)
	if err != nil {
		return err
	}
	return backend.Close()
}
