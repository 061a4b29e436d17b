package stores

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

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
	const text = `source: {url: "${URL}", tables: [public.orders], on_gap: recover}
journal: {url: "${URL}"}
views: []
events: {consumers: {}}`
	cfg, err := config.Parse(filepath.Join(t.TempDir(), "lanternist.yaml"), []byte(text), func(string) (string, bool) { return url, true })
	noError(t, err)
	backend, err := OpenBackend(t.Context(), cfg, slog.New(slog.NewTextHandler(healingLog{next}, nil)))
	noError(t, err)
	noError(t, backend.Close())
}
