package devstack

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
)

// patroniMember is one Patroni with its Postgres.
type patroniMember struct {
	servers.Cluster
	name    string
	patroni *servers.Daemon // its ports are those of Postgres and of the REST API
}

func (p *PatroniCluster) newMember(ctx context.Context, name, bin string) (*patroniMember, error) {
	dir, err := p.host.Subdir(name)
	if err != nil {
		return nil, err
	}
	m := &patroniMember{name: name, Bin: bin, Dir: dir, Data: filepath.Join(dir, "data"), Password: p.password}
	m.patroni, err = servers.StartDaemon(ctx, p.host, servers.Spec{
		Name:  "patroni-" + name,
		Dir:   dir,
		Ports: 2,
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(p.python, "-m", "patroni")
			config, err := json.Marshal(p.memberConfig(m, ports))
			cmd.Err = errors.Join(cmd.Err, err)
			cmd.Env = []string{"PYTHONPATH=" + p.libraries, "PATRONI_CONFIGURATION=" + string(config)}
			return cmd
		},
		Ready: func(ctx context.Context, ports []int, _ int) error {
			status, err := callJSON(ctx, http.MethodGet, "http://"+servers.Loopback(ports[1])+"/patroni", nil)
			if err == nil && !bytes.Contains(status, []byte(p.scope)) {
				return errors.New("another server answers on the port")
			}
			return err
		},
		URL:         func(ports []int) string { return "http://" + servers.Loopback(ports[1]) },
		DeathSignal: syscall.SIGTERM, // Postgres has its own session, so Patroni must stop it
		ReadyWithin: 2 * time.Minute,
		StopWithin:  2 * time.Minute,
	})
	if m.patroni == nil {
		return nil, err
	}
	return m, errors.Join(err, p.host.AtClose(func() error { return m.crash(context.Background(), 0) }))
}

func (p *PatroniCluster) memberConfig(m *patroniMember, ports []int) map[string]any {
	type object = map[string]any
	return object{
		"scope":    p.scope,
		"name":     m.name,
		"etcd3":    object{"host": servers.Loopback(p.etcd.ChosenPorts()[0])},
		"restapi":  object{"listen": servers.Loopback(ports[1]), "connect_address": servers.Loopback(ports[1])},
		"watchdog": object{"mode": "off"},
		"bootstrap": object{
			"initdb": []any{"data-checksums", "no-sync", object{"encoding": "UTF8"}, object{"locale": "C"}},
			"dcs": object{
				"loop_wait": 1, "ttl": 30, "retry_timeout": 14, "maximum_lag_on_failover": int64(1) << 40,
				"postgresql": object{"use_pg_rewind": true, "remove_data_directory_on_rewind_failure": true, "parameters": p.settings},
			},
		},
		"postgresql": object{
			"listen": servers.Loopback(ports[0]), "connect_address": servers.Loopback(ports[0]),
			"bin_dir": m.Bin, "data_dir": m.Data, "pgpass": filepath.Join(m.Dir, "pgpass"),
			"basebackup": []any{"no-sync", object{"checkpoint": "fast"}},
			"parameters": object{"wal_retrieve_retry_interval": "500ms", "wal_receiver_status_interval": "1s"},
			"authentication": object{
				"superuser":   object{"username": "postgres", "password": p.password},
				"replication": object{"username": "patroni_replication", "password": p.password},
			},
			"pg_hba": []string{
				"local all all scram-sha-256",
				"host all all 127.0.0.1/32 scram-sha-256",
				"host replication all 127.0.0.1/32 scram-sha-256",
			},
		},
	}
}

// call sends a request to the REST API.
func (m *patroniMember) call(ctx context.Context, method, path string, body any) error {
	_, err := callJSON(ctx, method, m.patroni.URL()+path, body)
	return err
}

func (m *patroniMember) awaitPrimary(ctx context.Context) error {
	return Poll(ctx, m.name+" to become the primary", func(ctx context.Context) error {
		return m.call(ctx, http.MethodGet, "/primary", nil)
	})
}

func (m *patroniMember) queryRow(ctx context.Context, into any, sql string, args ...any) error {
	conn, err := pgx.Connect(ctx, m.URL(m.patroni.ChosenPorts()))
	if err != nil {
		return err
	}
	return errors.Join(conn.QueryRow(ctx, sql, args...).Scan(into), conn.Close(ctx))
}

// crash kills Patroni, and ends Postgres without a checkpoint. If paused is not 0, it is a process of Postgres that
// has received SIGSTOP.
func (m *patroniMember) crash(ctx context.Context, paused int) error {
	if err := m.patroni.Kill(); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(m.Data, "postmaster.pid"))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	line, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.Atoi(strings.TrimPrefix(line, "-")) // negative in single-user mode
	if err != nil {
		return fmt.Errorf("read postmaster.pid: %w", err)
	}
	postmaster, running := lookUp(pid)
	if !running {
		return nil
	}
	if err := syscall.Kill(pid, syscall.SIGQUIT); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("end postgres: %w", err)
	}
	if paused != 0 {
		if err := servers.KillGroup(paused); err != nil {
			return err
		}
	}
	return Poll(ctx, "postgres to end", func(context.Context) error {
		if postmaster.runs() {
			return fmt.Errorf("process %d runs", pid)
		}
		return nil
	})
}
