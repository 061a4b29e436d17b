//go:build linux

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// alertFault is a running daemon and a fault that can happen to it.
type alertFault struct {
	in            *installation
	cause, repair func()
	// The test starts to record when shows returns true for the largest value of metric.
	metric string
	shows  func(value float64) bool
}

// alertFaults has a fault for each alert rule.
var alertFaults = map[string]func(*testing.T) alertFault{
	"LanternistDown":            killedDaemonFault,
	"LanternistNotReady":        pausedViewFault,
	"LanternistConsumerStopped": goneWebhookFault,
	"LanternistArchiveFailing":  blockedArchiveFault,
	"LanternistSourceAway":      stoppedSourceFault,
	"LanternistRecovery":        droppedSlotFault,
	"LanternistSourceHeld":      absentStandbyFault,
	"LanternistBehind":          lockedSinkFault,
	"LanternistDeadLetters":     brokenRowFault,
	"LanternistSlotRetainsWAL":  openTransactionFault,
	"LanternistDiskFull":        fullDiskFault,
	"LanternistProcessStuck":    silentCarrierFault("lanternist_process_stuck_instances", becomeStuck),
	"LanternistProcessOverdue":  silentCarrierFault("lanternist_process_overdue_instances", remindCarrier),
	"LanternistNoLeader":        killedLeaderFault,
	"LanternistNoStandby":       killedFollowerFault,
	"LanternistSettingsDiffer":  otherSettingsFault,
	"LanternistStateAway":       stoppedStateFault,
}

func valueIsZero(value float64) bool { return value == 0 }

func valueAbove(limit float64) func(float64) bool {
	return func(value float64) bool { return value > limit }
}

func killedDaemonFault(t *testing.T) alertFault {
	in := installStock(t, devstack.Postgres(t))
	d := in.start()
	d.ready()
	return alertFault{in: in, metric: "up", shows: valueIsZero, cause: d.Kill, repair: func() { in.start() }}
}

// droppedSlotFault causes a recovery. Its alert ends only with time, so the repair starts over.
func droppedSlotFault(t *testing.T) alertFault {
	c := startGapCluster(t, clusterOptions{alone: true})
	return alertFault{
		in: c.installation, metric: "lanternist_recoveries_total", shows: valueAbove(0),
		cause: func() { c.withoutSource(c.loseSlot) },
		repair: func() {
			c.nodes[0].stop()
			check(t, os.RemoveAll(filepath.Join(c.dir, "data")))
			c.nodes[0].start()
		},
	}
}

func pausedViewFault(t *testing.T) alertFault {
	in := installStock(t, devstack.Postgres(t))
	in.start().ready()
	return alertFault{
		in: in, metric: "lanternist_ready", shows: valueIsZero,
		cause:  func() { in.database.Exec("ALTER TABLE stock REPLICA IDENTITY NOTHING") },
		repair: func() { in.database.Exec("ALTER TABLE stock REPLICA IDENTITY DEFAULT", changeStock) },
	}
}

// goneWebhookFault stops a relay. The daemon must stay ready.
func goneWebhookFault(t *testing.T) alertFault {
	const metric = `lanternist_projector_state{state="stopped"}`
	var gone atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if gone.Load() {
			w.WriteHeader(http.StatusGone)
		}
	}))
	t.Cleanup(hook.Close)
	in := installStock(t, devstack.Postgres(t))
	in.edit("views: [", fmt.Sprintf("events: {consumers: {hook: {types: {stock.updated: }, to: %q}}}\nviews: [", hook.URL))
	d := in.start()
	d.ready()
	return alertFault{
		in: in, metric: metric, shows: valueAbove(0),
		cause: func() {
			gone.Store(true)
			in.database.Exec(changeStock)
			in.awaitMetric(metric)
			check(t, in.get("/readyz", nil))
		},
		repair: func() {
			gone.Store(false)
			d.stop()
			in.start().ready()
		},
	}
}

// stockArchiveSection replaces "views: [" in the configuration of installStock.
const stockArchiveSection = "archive: {url: \"file://data/archive\"}\nviews: ["

// blockedArchiveFault puts a file where the archive needs a folder.
func blockedArchiveFault(t *testing.T) alertFault {
	in := installStock(t, devstack.Postgres(t))
	in.edit("views: [", stockArchiveSection)
	in.start().ready()
	blocked := filepath.Join(in.dir, "data", "archive", "journal")
	return alertFault{
		in: in, metric: "lanternist_archive_failing", shows: valueAbove(0),
		cause: func() {
			check(t, os.WriteFile(blocked, nil, 0o600))
			_, err := in.ask(http.MethodPost, "/v1/journal/archive", nil)
			check(t, err)
		},
		repair: func() { check(t, os.Remove(blocked)) },
	}
}

func stoppedSourceFault(t *testing.T) alertFault {
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	in := installStock(t, server.Database())
	in.start().ready()
	return alertFault{
		in: in, metric: "lanternist_source_connected", shows: valueIsZero,
		cause:  func() { check(t, server.Abort()) },
		repair: func() { check(t, server.Start(t.Context())) },
	}
}

// lockedSinkFault has its own server, because a long transaction would delay the creation of slots by other tests.
func lockedSinkFault(t *testing.T) alertFault {
	in := installStock(t, devstack.PostgresServer(t, servers.PostgresOptions{}).Database())
	in.start().ready()
	conn := in.database.Conn(t.Context())
	return alertFault{
		in: in, metric: "lanternist_projector_lag_seconds", shows: valueAbove(60),
		cause: func() {
			_, err := conn.Exec(t.Context(), "BEGIN; LOCK lanternist_views.stock IN EXCLUSIVE MODE")
			check(t, err)
			in.database.Exec(changeStock)
		},
		repair: func() { check(t, conn.Close(t.Context())) },
	}
}

func brokenRowFault(t *testing.T) alertFault {
	in := installStock(t, devstack.Postgres(t))
	in.start().ready()
	return alertFault{
		in: in, metric: "lanternist_dead_letters", shows: valueAbove(0),
		cause:  func() { in.database.Exec(breakStock) },
		repair: func() { in.database.Exec("UPDATE stock SET boxes = 1") },
	}
}

// openTransactionFault retains more than half of the slot's limit. With LANTERNIST_ALERTS_FULL_WAL=1 the limit is
// out of reach, and the slot retains 10 GB.
func openTransactionFault(t *testing.T) alertFault {
	const metric, segmentBytes = "lanternist_slot_retained_bytes", 16 << 20
	limit, threshold := "256MB", float64(128<<20)
	if os.Getenv("LANTERNIST_ALERTS_FULL_WAL") != "" {
		limit, threshold = "1TB", 10e9
	}
	settings := map[string]string{"max_slot_wal_keep_size": limit, "fsync": "off", "wal_init_zero": "off"}
	in := installStock(t, devstack.PostgresServer(t, servers.PostgresOptions{Settings: settings}).Database())
	in.start().ready()
	conn := in.database.Conn(t.Context())
	return alertFault{
		in: in, metric: metric, shows: valueAbove(threshold),
		cause: func() {
			_, err := conn.Exec(t.Context(), "BEGIN; INSERT INTO stock VALUES (100, 1, 1)")
			check(t, err)
			for range int(threshold/segmentBytes) + 2 {
				in.database.Exec(changeStock, "SELECT pg_switch_wal()")
			}
		},
		repair: func() {
			check(t, conn.Close(t.Context()))
			devstack.Eventually(t, reachWithin, func() error {
				if in.scrape().largest(t, metric) <= threshold {
					return nil
				}
				in.database.Exec("CHECKPOINT", changeStock) // Postgres advances the slot at checkpoints that were acknowledged
				return errors.New("the WAL is still retained")
			})
		},
	}
}

func fullDiskFault(t *testing.T) alertFault {
	const metric = "lanternist_disk_waiting_seconds"
	in := installStock(t, devstack.Postgres(t))
	disk := in.mountSmall("journal", 200)
	in.start().ready()
	return alertFault{
		in: in, metric: metric, shows: valueAbove(0), repair: disk.free,
		cause: func() {
			disk.fill()
			devstack.Eventually(t, reachWithin, func() error {
				if in.scrape().largest(t, metric) > 0 {
					return nil
				}
				in.database.Exec("UPDATE stock SET note = repeat(md5(random()::text), 10000)")
				return errors.New("the journal still has allocated space")
			})
		},
	}
}

// startDeliveries starts a daemon with a process that waits for a carrier. It takes the transition after a second.
func startDeliveries(t *testing.T, transition string) *installation {
	t.Helper()
	in := installStock(t, devstack.Postgres(t))
	in.write("delivery.yaml", []byte(`process: delivery
start: parcel.sent
start_from: beginning
key: data.id
states:
  in_transit:
    on: {parcel.delivered: {to: completed}}
    after: {1s: `+transition+"}\n"))
	in.edit("[public.stock]}", `[public.stock, lanternist.events]}
events: {store: {url: "${DATABASE_URL}"}, processes: [delivery.yaml]}`, "views: [", stockArchiveSection)
	in.start().ready()
	return in
}

const (
	becomeStuck   = `{stuck: "'the carrier is silent'"}`
	remindCarrier = `{emit: {carrier.reminded: {id: key}}}`
	sendParcel    = `SELECT lanternist.emit('parcel.sent', 'parcel-7', '{"id": "7"}')`
)

// silentCarrierFault starts an instance whose event never arrives.
func silentCarrierFault(metric, transition string) func(*testing.T) alertFault {
	return func(t *testing.T) alertFault {
		in := startDeliveries(t, transition)
		return alertFault{
			in: in, metric: metric, shows: valueAbove(0),
			cause:  func() { in.database.Exec(sendParcel) },
			repair: func() { in.want(t, 0, "", "processes", "undo", "delivery", "7", "--why", "the parcel is lost") },
		}
	}
}

// stockNodes returns the nodes a and b of a cluster. The long timeout keeps a loaded machine from moving a duty.
func stockNodes(t *testing.T, database *devstack.Database) (a, b *installation) {
	a = installStock(t, database)
	a.edit("journal: {dir: data/journal}", "journal: {url: \"${DATABASE_URL}\"}\ncluster: {node: a, timeout: 5s}")
	b = a.within(t)
	b.dir, b.base = t.TempDir(), "http://"+harness.Address(t)
	b.file = filepath.Join(b.dir, "lanternist.yaml")
	check(t, os.CopyFS(b.dir, os.DirFS(a.dir)))
	b.edit("node: a", "node: b", strings.TrimPrefix(a.base, "http://"), strings.TrimPrefix(b.base, "http://"))
	return a, b
}

const (
	sameSettings  = "projectors: {backoff_max: 1s}"
	otherSettings = "projectors: {backoff_max: 1s, keep_generations: 3}"
)

// killedLeaderFault leaves only a node that may not lead.
func killedLeaderFault(t *testing.T) alertFault {
	a, b := stockNodes(t, devstack.Postgres(t))
	b.edit(sameSettings, otherSettings)
	leader := a.start()
	leader.ready()
	b.start().ready()
	return alertFault{
		in: b, metric: `lanternist_cluster_duty_vacant{duty="source"}`, shows: valueAbove(0), cause: leader.Kill, repair: func() { a.start() },
	}
}

// killedFollowerFault also checks that no rule fires for a healthy follower.
func killedFollowerFault(t *testing.T) alertFault {
	const metric = "lanternist_cluster_nodes_ready"
	a, b := stockNodes(t, devstack.Postgres(t))
	a.start().ready()
	follower := b.start()
	follower.ready()
	var healthy scrape
	devstack.Eventually(t, readyWithin, func() error {
		if healthy = b.scrape(); healthy.largest(t, metric) < 2 {
			return errors.New("a node is not ready")
		}
		return nil
	})
	evaluateRules(t, [][]scrape{{healthy}}, promQuery{expr: "ALERTS"})
	return alertFault{in: a, metric: metric, shows: func(ready float64) bool { return ready < 2 }, cause: follower.Kill, repair: func() { b.start() }}
}

func otherSettingsFault(t *testing.T) alertFault {
	a, b := stockNodes(t, devstack.Postgres(t))
	a.start().ready()
	follower := b.start()
	follower.ready()
	return alertFault{
		in: b, metric: "lanternist_cluster_digest_differs", shows: valueAbove(0),
		cause: func() {
			follower.stop()
			b.edit(sameSettings, otherSettings)
			b.start()
		},
		repair: func() { b.edit(otherSettings, sameSettings) },
	}
}

func stoppedStateFault(t *testing.T) alertFault {
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	in, _ := stockNodes(t, server.Database())
	in.start().ready()
	return alertFault{
		in: in, metric: "lanternist_cluster_reachable", shows: valueIsZero,
		cause:  func() { check(t, server.Abort()) },
		repair: func() { check(t, server.Start(t.Context())) },
	}
}
