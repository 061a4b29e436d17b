package devstack

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
)

// PatroniVersion is the version that [Patroni] installs with pip.
const PatroniVersion = "4.1.6"

// patroniNeeds are the libraries that Patroni needs with etcd.
var patroniNeeds = strings.Fields(`
	click==8.5.1 dnspython==2.9.2 prettytable==3.19.0 psutil==7.2.2 psycopg2-binary==2.9.13 python-dateutil==4.0.0
	python-etcd==0.4.5 pyyaml==6.0.5 tzdata==2026.6 urllib3==2.8.1 wcwidth==0.9.6`)

// PatroniOptions select the Postgres of a Patroni cluster.
type PatroniOptions struct {
	// Version is the major version. If this machine lacks it, it comes from conda-forge. Default: 17.
	Version string
	// Settings of Postgres are added to the stack's own, and take precedence.
	Settings map[string]string
}

// PatroniCluster is a primary and an asynchronous standby, each under Patroni, and their etcd. It handles replication
// slots as Patroni does by default. Operations run one at a time, and return when the standby streams again.
type PatroniCluster struct {
	host              *servers.Host
	etcd              *servers.Daemon
	python, libraries string
	scope, password   string
	hosts             string // as in a URL
	settings          map[string]string
	version           atomic.Pointer[string]

	mu               sync.Mutex // held during an operation
	primary, standby *patroniMember
}

// Patroni starts a cluster, which ends with the test.
func Patroni(t testing.TB, opts PatroniOptions) *PatroniCluster {
	t.Helper()
	return forTest(t, "Patroni", func(ctx context.Context, h *servers.Host) (*PatroniCluster, error) {
		p := &PatroniCluster{host: h, scope: UniqueName(), password: rand.Text(), settings: maps.Clone(servers.PostgresSettings)}
		p.settings["max_slot_wal_keep_size"] = servers.SlotLimit
		maps.Copy(p.settings, opts.Settings)
		if err := p.install(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
		}
		return p, p.create(ctx, cmp.Or(opts.Version, servers.FallbackPostgres))
	})
}

// URL returns the superuser's URL of a database. It names both members, selects the primary, and stays the same.
func (p *PatroniCluster) URL(database string) string {
	return "postgres://postgres:" + p.password + "@" + p.hosts + "/" + database + "?sslmode=disable&target_session_attrs=read-write"
}

// Version returns the present major version of Postgres.
func (p *PatroniCluster) Version() string { return *p.version.Load() }

// Configure changes the dynamic configuration, as `patronictl edit-config` does. The members apply it in their next
// cycle, which may be after Configure has returned.
func (p *PatroniCluster) Configure(ctx context.Context, patch map[string]any) error {
	return p.operate(ctx, "configure", func() error { return p.primary.call(ctx, http.MethodPatch, "/config", patch) })
}

func (p *PatroniCluster) install(ctx context.Context) (err error) {
	if p.python, err = findPython(ctx, p.host.Account); err != nil {
		return err
	}
	p.libraries, err = p.host.CachedFolder("patroni-"+PatroniVersion+"-"+filepath.Base(p.python), func(to string) error {
		p.host.Progress("installing Patroni " + PatroniVersion + " with pip (once)")
		args := []string{"-m", "pip", "install", "-q", "--no-deps", "--target", to, "patroni==" + PatroniVersion}
		return p.host.Run(ctx, exec.Command(p.python, append(args, patroniNeeds...)...))
	})
	return err
}

func (p *PatroniCluster) create(ctx context.Context, version string) error {
	p.version.Store(&version)
	bin, err := postgresTools(ctx, p.host, version)
	if err != nil {
		return err
	}
	if p.etcd, err = newEtcd(ctx, p.host); err != nil {
		return err
	}
	if p.primary, err = p.newMember(ctx, "a", bin); err != nil {
		return err
	}
	if err := p.primary.awaitPrimary(ctx); err != nil {
		return err
	}
	if p.standby, err = p.newMember(ctx, "b", bin); err != nil {
		return err
	}
	p.hosts = servers.Loopback(p.primary.patroni.ChosenPorts()[0]) + "," + servers.Loopback(p.standby.patroni.ChosenPorts()[0])
	return p.settle(ctx)
}

// operate runs an operation between two healthy states. An error includes the ends of both logs.
func (p *PatroniCluster) operate(ctx context.Context, name string, do func() error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	settle := func() error { return p.settle(ctx) }
	for _, step := range []func() error{settle, do, settle} {
		if err := step(); err != nil {
			return fmt.Errorf("patroni: %s: %w\nprimary:\n%s\nstandby:\n%s", name, err, servers.LogTail(p.primary.patroni.LogPath), servers.LogTail(p.standby.patroni.LogPath))
		}
	}
	return nil
}

// settle finds the primary, and blocks until the standby has replayed what the primary has now.
func (p *PatroniCluster) settle(ctx context.Context) error {
	var position string
	err := Poll(ctx, "a primary", func(ctx context.Context) error {
		if err := p.primary.call(ctx, http.MethodGet, "/primary", nil); err != nil {
			p.primary, p.standby = p.standby, p.primary
			return err
		}
		return p.primary.queryRow(ctx, &position, "SELECT pg_current_wal_flush_lsn()::text")
	})
	if err != nil {
		return err
	}
	return Poll(ctx, "the standby", func(ctx context.Context) error {
		if err := p.standby.call(ctx, http.MethodGet, "/replica", nil); err != nil {
			return err
		}
		_, err := p.sender(ctx, position)
		return err
	})
}

// sender returns the id of the process that streams to the standby, if the standby has replayed position.
func (p *PatroniCluster) sender(ctx context.Context, position string) (pid int, err error) {
	err = p.primary.queryRow(ctx, &pid, `SELECT pid FROM pg_stat_replication
		WHERE application_name = $1 AND state = 'streaming' AND replay_lsn >= $2::text::pg_lsn`, p.standby.name, position)
	return pid, err
}

// forget deletes keys of the cluster from etcd.
func (p *PatroniCluster) forget(ctx context.Context, keys ...string) error {
	var errs []error
	for _, key := range keys {
		_, err := callJSON(ctx, http.MethodPost, p.etcd.URL()+"/v3/kv/deleterange", map[string][]byte{"key": []byte("/service/" + p.scope + "/" + key)})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
