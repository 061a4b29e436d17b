package year

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

func together(a, b func(*world) error) func(*world) error {
	return func(y *world) error { return atOnce(func() error { return a(y) }, func() error { return b(y) }) }
}

// trade commits each kind of write, and then causes further events.
func (y *world) trade(further ...func(*world) error) (err error) {
	for i := 0; i < tradeKinds && err == nil; i++ {
		err = y.await(y.shop.trade)
	}
	for _, cause := range further {
		err = errors.Join(err, cause(y))
	}
	return err
}

// awaitTokens waits until all sinks have what is committed now.
func (y *world) awaitTokens() error {
	now := time.Now()
	return y.await(func() error { return y.tokens.workedAfter(now) })
}

// loseCommits lets cause lose writes that have reached the sinks, and checks that the source has lost them.
func (y *world) loseCommits(cause func(write func() error) error) error {
	mark := y.shop.rev.Add(1)
	err := cause(func() error {
		return errors.Join(y.trade(), y.alter(fmt.Sprintf("INSERT INTO ledger.probes VALUES (%d)", mark)), y.awaitTokens())
	})
	if err != nil {
		return err
	}
	return y.await(func() error {
		return y.shop.db.holds(fmt.Sprintf("SELECT count(*) = 0 FROM ledger.probes WHERE rev = %d", mark))
	})
}

func (y *world) switchover() error { return y.patroni.Switchover(y.ctx) }

func (y *world) restartPostgres() error { return y.patroni.RestartPrimary(y.ctx) }

func (y *world) failover() error { return inFailover(y, func() error { return nil }) }

func restore(undone ...func(*world) error) func(*world) error {
	return func(y *world) error {
		return inRestore(y, func() error { return errors.Join(y.trade(undone...), y.awaitTokens()) })
	}
}

func (y *world) upgrade() error {
	next, ok := map[string]string{"15": "17", "17": "18"}[y.patroni.Version()]
	if !ok {
		return errors.New("a run can have only two upgrades")
	}
	y.newSystem = true
	return y.patroni.Upgrade(y.ctx, next, func() error { return y.trade() })
}

// invalidateSlot keeps the nodes from the source until Postgres has removed WAL that the slot needs.
func invalidateSlot(missed ...func(*world) error) func(*world) error {
	return func(y *world) error {
		for _, p := range y.proxies {
			y.must(p.Refuse())
		}
		y.must(y.trade(missed...))
		y.must(y.await(func() error {
			return y.admin.exec("ALTER SYSTEM SET max_slot_wal_keep_size = '16MB'", "SELECT pg_reload_conf()")
		}))
		y.must(y.await(func() error {
			y.must(y.admin.exec("SELECT pg_logical_emit_message(true, 'year', '')", "SELECT pg_switch_wal()"))
			y.must(y.await(func() error { // the standby must keep its slot
				return y.admin.holds("SELECT count(*) > 0 FROM pg_stat_replication WHERE pg_current_wal_lsn() - flush_lsn < 100000")
			}))
			y.must(y.admin.exec("CHECKPOINT"))
			return y.admin.holds("SELECT wal_status = 'lost' FROM pg_replication_slots WHERE slot_name = 'lanternist'")
		}))
		y.must(y.admin.exec("ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()"))
		for _, p := range y.proxies {
			y.must(p.Heal())
		}
		return nil
	}
}

// changePassword also ends the sessions that have used the old password.
func (y *world) changePassword() error {
	y.password = rand.Text()
	return errors.Join(y.writeURLs(), y.await(func() error {
		return y.admin.exec("ALTER ROLE shop PASSWORD '"+y.password+"'",
			"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop'")
	}))
}

func (y *world) alter(sql string) error {
	defer y.documents.noteChanges()
	return y.await(func() error { return y.shop.db.exec(sql) })
}

func (y *world) migrate() error {
	cycle := []string{
		"ALTER TABLE orders ALTER total TYPE integer USING total + (id % 20 = 0)::integer",
		"ALTER TABLE customers RENAME name TO full_name",
		"ALTER TABLE orders ADD extra float8 DEFAULT random()",
		"ALTER TYPE status RENAME VALUE 'held' TO 'paused'",
		"ALTER TABLE orders DROP extra",
		"ALTER TABLE customers RENAME full_name TO name",
		"ALTER TYPE status RENAME VALUE 'paused' TO 'held'",
	}
	sql := cycle[y.migrations%len(cycle)]
	y.migrations++
	y.logf("%s", sql)
	return y.alter(sql)
}

// rotatePartitions adds a partition with rows, and drops the oldest one.
func (y *world) rotatePartitions() error {
	return y.alter(`DO $$ DECLARE oldest bigint := (SELECT min(id) FROM visits); BEGIN
		EXECUTE format('CREATE TABLE visits_%s PARTITION OF visits FOR VALUES FROM (%s) TO (%s)', oldest / 10 + 3, oldest + 30, oldest + 40);
		INSERT INTO visits SELECT generate_series(oldest + 30, oldest + 39);
		EXECUTE format('DROP TABLE visits_%s', oldest / 10);
	END $$`)
}

func (y *world) addTenant() error {
	return y.alter(fmt.Sprintf(`CREATE SCHEMA tenant_%[1]d; CREATE TABLE tenant_%[1]d.invoices (LIKE tenant_0.invoices INCLUDING ALL);
		INSERT INTO tenant_%[1]d.invoices SELECT generate_series(1, 5)`, y.shop.rev.Add(1)))
}

// failRedis promotes replicas that lack the last writes.
func (y *world) failRedis() error {
	return y.redis.Failover(y.ctx, func() error { return y.trade() })
}

// loseDisk kills the leader or a follower in turn, and deletes its data. A state in folders is on another disk.
func (y *world) loseDisk() error {
	y.lostDisks++
	victim, lost := y.nodes[0], "data"
	if y.report.State == "folders" {
		lost = "data/mirror"
	}
	for _, n := range y.nodes[1:] {
		var cluster struct{ Leader string }
		if err := y.await(func() error { return n.get(operator, "/v1/cluster", &cluster) }); err != nil {
			return err
		}
		if (cluster.Leader == n.name) == (y.lostDisks%2 == 1) {
			victim = n
		}
	}
	y.logf("node %s loses %s", victim.name, lost)
	return errors.Join(victim.end(syscall.SIGKILL), os.RemoveAll(filepath.Join(victim.home, lost)), y.trade(), victim.start())
}

func (y *world) restartNodes() error {
	for _, n := range y.nodes {
		if err := errors.Join(n.end(syscall.SIGTERM), n.await(n.revive)); err != nil {
			return err
		}
	}
	return nil
}
