package year

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/test/filescan"
)

// secret is the value of the excluded columns, and of a table that is not configured.
const secret = "hush-hush"

// disturbance calls last before the source is disturbed. If it loses commits, it loses those of last.
type disturbance func(y *world, last func() error) error

func inFailover(y *world, last func() error) error {
	return y.loseCommits(func(write func() error) error {
		return y.patroni.Failover(y.ctx, func() error { return errors.Join(write(), last()) })
	})
}

func inRestore(y *world, last func() error) error {
	return y.loseCommits(func(write func() error) error {
		backup, err := y.patroni.Backup(y.ctx)
		if err = errors.Join(err, write(), last()); err != nil {
			return err
		}
		return y.patroni.Restore(y.ctx, backup)
	})
}

func inSwitchover(y *world, last func() error) error { return errors.Join(last(), y.switchover()) }

func inRestart(y *world, last func() error) error { return errors.Join(last(), y.restartPostgres()) }

// inside causes an event after a disturbance, before the nodes reach the source again. They have seen the statements.
func (disturb disturbance) inside(y *world, event func() error, statements ...string) error {
	err := disturb(y, func() (err error) {
		for _, sql := range statements {
			err = errors.Join(err, y.alter(sql), y.awaitTokens())
		}
		for _, p := range y.proxies {
			err = errors.Join(err, p.Refuse())
		}
		return err
	})
	err = errors.Join(err, event())
	for _, p := range y.proxies {
		err = errors.Join(err, p.Heal())
	}
	return err
}

func migration(d disturbance) func(*world) error {
	return func(y *world) error { return d.inside(y, y.migrate) }
}

// exclusion replaces a column by an excluded one. If the source has lost the first, both have the same number.
func exclusion(d disturbance) func(*world) error {
	return func(y *world) error {
		return d.inside(y, func() error {
			return y.alter("ALTER TABLE customers DROP IF EXISTS extra, DROP IF EXISTS salary, ADD salary text DEFAULT '" + secret + "'")
		}, "ALTER TABLE customers ADD extra text DEFAULT 'red'")
	}
}

// blockedJournal lets an append wait until a disturbance and further writes are over, as a full disk does. A small
// retention.size would remove the events that the last judge reads.
func blockedJournal(disturb disturbance) func(*world) error {
	return func(y *world) error {
		if y.report.State == "source" {
			return disturb(y, y.lockJournal)
		}
		hold := filepath.Join(y.holds, faultpoint.HoldFile("ingest", "append"))
		err := disturb(y, func() error {
			return errors.Join(os.WriteFile(hold, nil, 0o600), y.await(func() error {
				_, err := os.Stat(hold + ".held")
				return err
			}))
		})
		return errors.Join(err, y.trade(), os.Remove(hold+".held"))
	}
}

// lockJournal blocks the appends to a journal in the source until its server stops.
func (y *world) lockJournal() error {
	db := y.application()
	err := db.exec("BEGIN", `DO $$ BEGIN
		EXECUTE format('LOCK lanternist_state.journal_%s IN SHARE MODE', (SELECT max(first) FROM lanternist_state.segments));
	END $$`)
	return errors.Join(err, y.await(func() error {
		return db.holds("SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))")
	}))
}

func (r *run) judgeSecret(place string, text []byte) {
	if at := bytes.Index(text, []byte(secret)); at >= 0 {
		r.violated("%s has a secret: %.200q", place, text[max(0, at-100):])
	}
}

// judgeStored searches the nodes' files and logs, and what they store in the source.
func (y *world) judgeStored() {
	for _, n := range y.nodes {
		log, err := os.ReadFile(n.log.Name())
		y.must(err)
		y.judgeSecret("the log of node "+n.name, log)
		if found := filescan.Find(y.t, n.home, func(text []byte) bool { return bytes.Contains(text, []byte(secret)) }); len(found) > 0 {
			y.violated("files have a secret: %q", found)
		}
	}
	var found string
	y.must(y.await(func() error {
		return y.shop.db.scan("SELECT coalesce(string_agg(t, ', '), '') FROM ledger.tables_with('"+secret+"') t", &found)
	}))
	if found != "" {
		y.violated("tables have a secret: %s", found)
	}
}
