package devstack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/lanternist/lanternist/internal/servers"
)

// Switchover exchanges primary and standby, as `patronictl switchover` does. No commit is lost.
func (p *PatroniCluster) Switchover(ctx context.Context) error {
	return p.operate(ctx, "switchover", func() error {
		// Patroni refuses until etcd has the standby's state, and reports a slow switchover as a failure.
		return Poll(ctx, "the switchover", func(ctx context.Context) error {
			if p.standby.call(ctx, http.MethodGet, "/leader", nil) == nil {
				return nil
			}
			return p.primary.call(ctx, http.MethodPost, "/switchover", map[string]string{"leader": p.primary.name, "candidate": p.standby.name})
		})
	})
}

// RestartPrimary restarts Postgres on the primary, as `patronictl restart` does. Patroni then drops the slots that it
// does not know, unless they are in use again by then.
func (p *PatroniCluster) RestartPrimary(ctx context.Context) error {
	return p.operate(ctx, "restart", func() error {
		return Poll(ctx, "the restart", func(ctx context.Context) error { // refused while Patroni has another task
			return p.primary.call(ctx, http.MethodPost, "/restart", map[string]string{})
		})
	})
}

// Failover cuts the standby off, calls lose unless it is nil, and crashes the primary. Patroni promotes the standby and
// rewinds the old primary. Everything that was committed since the cut is lost.
func (p *PatroniCluster) Failover(ctx context.Context, lose func() error) error {
	var loseErr error
	err := p.operate(ctx, "failover", func() error {
		sender, err := p.sender(ctx, "0/0")
		if err != nil {
			return err
		}
		if err := servers.SignalGroup(sender, syscall.SIGSTOP); err != nil { // each process of Postgres leads its own group
			return err
		}
		if lose != nil {
			loseErr = lose()
		}
		if err := p.primary.crash(ctx, sender); err != nil {
			return err
		}
		// The lease would expire by itself, but Patroni allows none under 20 seconds.
		if err := p.forget(ctx, "members/"+p.primary.name, "leader"); err != nil {
			return err
		}
		if err := p.standby.awaitPrimary(ctx); err != nil {
			return err
		}
		return p.primary.patroni.Start(ctx)
	})
	return errors.Join(loseErr, err)
}

// Backup takes a base backup of the running primary.
func (p *PatroniCluster) Backup(ctx context.Context) (backup DataCopy, err error) {
	err = p.operate(ctx, "backup", func() (err error) {
		if backup.dir, err = p.host.Subdir("backup-" + UniqueName()); err != nil {
			return err
		}
		return p.host.RunAsService(ctx, tool(p.primary.Cluster, "pg_basebackup", "--pgdata", backup.dir, "--checkpoint", "fast",
			"--no-sync", "--no-manifest", "--host", "127.0.0.1", "--port", strconv.Itoa(p.primary.patroni.ChosenPorts()[0])))
	})
	return backup, err
}

// Restore takes the cluster back to a backup of the same major version. It keeps its system identifier, loses its
// slots, and continues on a timeline that it has not used before.
func (p *PatroniCluster) Restore(ctx context.Context, backup DataCopy) error {
	return p.operate(ctx, "restore", func() error {
		if version, err := servers.DataVersion(backup.dir); err != nil {
			return err
		} else if version != p.Version() {
			return fmt.Errorf("the backup is of Postgres %s, and the cluster of %s", version, p.Version())
		}
		return p.replaceData(ctx, func() error { return p.recoverFrom(ctx, backup) })
	})
}

// recoverFrom replaces the data of the stopped primary. The recovery runs on a port that no client knows.
func (p *PatroniCluster) recoverFrom(ctx context.Context, backup DataCopy) error {
	m := p.primary
	old := m.Data + "-old"
	if err := os.Rename(m.Data, old); err != nil {
		return err
	}
	if err := errors.Join(copyData(ctx, m.Cluster, p.host, backup.dir, m.Data), m.WriteFile(p.host, "recovery.signal", "")); err != nil {
		return err
	}
	// An archive would have the histories of all timelines. Postgres takes the first number that has none.
	histories, err := filepath.Glob(filepath.Join(old, "pg_wal", "*.history"))
	for _, file := range histories {
		err = errors.Join(err, os.Rename(file, filepath.Join(m.Data, "pg_wal", filepath.Base(file))))
	}
	if err := errors.Join(err, os.RemoveAll(old)); err != nil {
		return err
	}
	settings := maps.Clone(p.settings)
	settings["restore_command"], settings["recovery_target_timeline"] = "false", "current"
	settings["hba_file"], settings["ident_file"] = filepath.Join(m.Data, "pg_hba.conf"), filepath.Join(m.Data, "pg_ident.conf")
	settings["hot_standby"] = "off" // so it answers only after the recovery
	recovered, err := m.Start(ctx, p.host, "recovery", settings)
	if err != nil {
		return err
	}
	return recovered.Stop(ctx)
}

// Upgrade calls beforeStop unless it is nil, stops the cluster, and runs pg_upgrade to a major version. If pg_upgrade
// refuses a logical slot, all slots are dropped.
func (p *PatroniCluster) Upgrade(ctx context.Context, version string, beforeStop func() error) error {
	return p.operate(ctx, "upgrade", func() error {
		bin, err := postgresTools(ctx, p.host, version) // a download is not part of the outage
		if err == nil && beforeStop != nil {
			err = beforeStop()
		}
		if err != nil {
			return err
		}
		return p.replaceData(ctx, func() error {
			_, err := upgrade(ctx, p.primary.Cluster, p.host, version)
			if err != nil && strings.Contains(err.Error(), "invalid_logical_slots.txt") {
				if err = servers.EmptyFolder(filepath.Join(p.primary.Data, "pg_replslot")); err == nil {
					_, err = upgrade(ctx, p.primary.Cluster, p.host, version)
				}
			}
			if err != nil {
				return err
			}
			p.primary.Bin, p.standby.Bin = bin, bin
			p.version.Store(&version)
			return nil
		})
	})
}

// replaceData stops both members, and lets replace change the primary's data. It then starts a cluster with the same
// configuration and a new standby.
func (p *PatroniCluster) replaceData(ctx context.Context, replace func() error) error {
	if err := errors.Join(p.standby.crash(ctx, 0), p.primary.patroni.Stop(ctx)); err != nil {
		return err
	}
	if err := replace(); err != nil {
		return err
	}
	err := p.forget(ctx, "initialize", "leader", "status", "history", "failover", "members/"+p.primary.name, "members/"+p.standby.name)
	if err := errors.Join(err, os.RemoveAll(p.standby.Data)); err != nil {
		return err
	}
	if err := p.primary.patroni.Start(ctx); err != nil {
		return err
	}
	if err := p.primary.awaitPrimary(ctx); err != nil {
		return err
	}
	return p.standby.patroni.Start(ctx)
}
