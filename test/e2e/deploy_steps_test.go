package e2e

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/harness"
)

// The kinds of steps of a rollout.
const (
	stepFiles     = "write files"
	stepPrepare   = "apply --prepare"
	stepAbandoned = "prepare a draft"
	stepApply     = "apply"
	stepRollback  = "rollback"
	stepAdd       = "add a table or a column"
	stepFill      = "backfill"
	stepDrop      = "drop a table or a column"
	stepRewrite   = "rewrite ids"

	stepDraft   = "edit without apply"
	stepRefused = "refused files"

	stepKill     = "kill"
	stepLostSlot = "lost slot"
	stepFailover = "failover"
	stepStepDown = "step-down"
	stepInside   = "disturbance inside a command"

	stepRestart       = "kill all daemons"
	stepEmptyRedis    = "empty Redis"
	stepEmptyPostgres = "empty Postgres"
	stepReport        = "report"
)

// writeFiles gives all nodes some views, a configuration and the release's event rule, and removes other views.
func (o *rollout) writeFiles(views map[string]string, configuration string) {
	for _, n := range o.nodes {
		check(o.t, os.RemoveAll(filepath.Join(n.dir, "views")))
		for name, text := range views {
			n.write("views/"+name+".yaml", []byte(text))
		}
		n.write("lanternist.yaml", []byte(configuration))
		n.write("rules.yaml", []byte(o.files.payments.fill(paymentRule)))
	}
}

// restoreFiles ends an edit.
func (o *rollout) restoreFiles() {
	o.writeFiles(o.files.views(), o.files.configuration(o.template))
	o.edited = ""
}

func (o *rollout) checkOut(s shopRelease) {
	o.step(stepFiles, fmt.Sprintf("%+v", s))
	o.files = s
	o.restoreFiles()
}

// draft returns files that add a field, remove a view, and select no order for the consumers.
func (o *rollout) draft() (views map[string]string, configuration string) {
	views = o.files.views()
	views["order"] += "  " + neverAccepted + ": {column: private}\n"
	delete(views, "product")
	return views, strings.ReplaceAll(o.files.configuration(o.template), "paid", "lost")
}

// writeDraft edits the files, and does not apply them.
func (o *rollout) writeDraft() {
	o.step(stepDraft, "")
	o.writeFiles(o.draft())
	o.edited = stepDraft
}

// applyRefused leaves a draft with a mistake in the folders.
func (o *rollout) applyRefused() {
	views, configuration := o.draft()
	mistake := anyOf(o.r, "syntax", "claims", "consumer")
	switch mistake {
	case "syntax":
		views["product"] = "view: [\n"
	case "claims":
		delete(views, o.files.claimsView)
	case "consumer":
		configuration = strings.Replace(configuration, "view: order", "view: ordre", 1)
	}
	o.step(stepRefused, mistake)
	o.writeFiles(views, configuration)
	o.edited = stepRefused
	o.command(2, nil, anyOf(o.r, []string{"apply", "--wait"}, []string{"apply", "--prepare"})...)
}

// prepareDraft begins a preparation that the next one, or the next apply, must end.
func (o *rollout) prepareDraft(func()) {
	o.step(stepAbandoned, "")
	o.writeFiles(o.draft())
	o.command(0, nil, "apply", "--prepare", "--wait")
	o.notePrepared()
	o.restoreFiles()
}

// command runs a command at a random node until it has an exit code. After a disturbance it may first fail with 1, and
// so it may in a cluster, whose leader can change on a loaded machine. inside may be nil, and runs beside the first try.
func (o *rollout) command(want int, inside func(), args ...string) {
	o.t.Helper()
	at := *anyOf(o.r, o.nodes...).installation // a failover changes the original
	o.eventually(func() error {
		var code int
		var stdout, stderr string
		var running sync.WaitGroup
		defer running.Wait() // also if inside fails the test
		running.Go(func() { code, stdout, stderr = at.run(args...) })
		if inside != nil {
			o.pause(400 * time.Millisecond)
			o.step(stepInside, "")
			inside()
			inside = nil
		}
		if running.Wait(); code == want {
			return nil
		}
		err := fmt.Errorf("%v at %s exits with %d, want %d:\n%s%s", args, at.base, code, want, stdout, stderr)
		if code != 1 || o.options.alone && !o.disturbed {
			o.t.Fatal(err)
		}
		o.t.Logf("%s   again, after: %s", stamp(), tail(stderr, 2))
		return errors.Join(err, backoff.Sleep(o.t.Context(), 300*time.Millisecond))
	})
}

// pause lets the traffic run for a random time.
func (o *rollout) pause(most time.Duration) {
	check(o.t, backoff.Sleep(o.t.Context(), time.Duration(o.r.Int64N(int64(most)))))
}

// accept allows what the files on disk grant.
func (o *rollout) accept() {
	o.model.allow(func(a *allowance) { a.oldest, a.newest = min(a.oldest, o.files.number), max(a.newest, o.files.number) })
}

func (o *rollout) prepare(inside func()) {
	o.step(stepPrepare, "")
	o.restoreFiles()
	o.command(0, inside, "apply", "--prepare", "--wait")
	o.notePrepared()
}

// notePrepared records that every node has the files in force from now on, whatever is on its disk.
func (o *rollout) notePrepared() {
	o.prepared = true
	clear(o.outdated)
}

// apply puts the files in force. No reader may get another release from then on.
func (o *rollout) apply(inside func()) {
	o.step(stepApply, "")
	o.restoreFiles()
	o.accept()
	o.prepared = false
	o.command(0, inside, "apply", "--wait")
	o.model.allow(func(a *allowance) { a.oldest, a.newest = o.files.number, o.files.number })
	o.applied = o.files.configuration(o.template)
	clear(o.outdated)
	o.awaitNodes()
}

// rollBack returns to the earlier generation of the orders, of the claims, or of both.
func (o *rollout) rollBack(earlier shopRelease) {
	views := []string{"order"}
	if earlier.claimsView == o.files.claimsView {
		views = anyOf(o.r, views, []string{earlier.claimsView}, []string{"order", earlier.claimsView})
	}
	o.model.allow(func(a *allowance) { a.oldest = earlier.number })
	for _, view := range views {
		o.step(stepRollback, view)
		o.command(0, nil, "rebuild", view, "--rollback", "--allow-access-change")
		o.pause(time.Second)
	}
}

func (o *rollout) migrate(kind, sql string) {
	o.step(kind, sql)
	o.database.Exec(sql)
}

// applyDuringReport applies the files while a report has read the SQL view, or has only taken its snapshot.
func (o *rollout) applyDuringReport(func()) {
	ctx, first := o.t.Context(), anyOf(o.r, "SELECT", `SELECT FROM lanternist_views."order"`)
	o.restoreFiles()
	o.command(0, nil, "apply", "--dry-run") // so the apply meets the report, and not a daemon that is starting
	o.step(stepReport, first)
	conn := o.database.Conn(ctx)
	defer conn.Close(ctx)
	_, err := conn.Exec(ctx, "BEGIN ISOLATION LEVEL REPEATABLE READ;"+first)
	check(o.t, err)
	o.apply(func() {
		defer conn.Close(ctx)
		o.pause(3 * time.Second)
		var orders, releases int
		check(o.t, conn.QueryRow(ctx, `SELECT count(*), count(DISTINCT release) FROM lanternist_views."order" WHERE _id::int < $1`, lastingOrders).
			Scan(&orders, &releases))
		if orders != lastingOrders || releases != 1 {
			o.t.Errorf("%s the report sees %d orders of %d releases", stamp(), orders, releases)
		}
	})
}

// emptyRedis deletes all keys of the deployment in one step, as a restart without persistence does.
func (o *rollout) emptyRedis() {
	o.step(stepEmptyRedis, "")
	settings, err := redis.ParseURL(o.cache)
	check(o.t, err)
	server := redis.NewClient(settings)
	defer server.Close()
	const script = "for _, key in ipairs(redis.call('KEYS', ARGV[1])) do redis.call('DEL', key) end return 0"
	check(o.t, server.Eval(o.t.Context(), script, nil, "*"+o.cachePrefix+"*").Err())
}

// emptyPostgres drops all generations of the orders, and their SQL view.
func (o *rollout) emptyPostgres() {
	o.step(stepEmptyPostgres, "")
	conn := o.database.Conn(o.t.Context())
	defer conn.Close(o.t.Context())
	o.eventually(func() error { // it can lose a deadlock
		_, err := conn.Exec(o.t.Context(), `DO $$ DECLARE name text; BEGIN
			DELETE FROM lanternist_views._generations WHERE view = 'order';
			FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'lanternist_views' AND tablename ~ '^_order_[0-9]+' LOOP
				EXECUTE format('DROP TABLE lanternist_views.%I CASCADE', name);
			END LOOP; END $$`)
		return err
	})
}

// awaitNodes waits until a cluster has a leader, and each node with the applied settings can take over.
func (o *rollout) awaitNodes() {
	if o.options.alone {
		return
	}
	o.eventually(func() error {
		leader := o.leader()
		r, err := leader.roster()
		for _, n := range o.nodes {
			if !o.outdated[n] {
				err = errors.Join(err, r.ready(n.name))
			}
		}
		if len(o.outdated) == 0 && leader.shows("/v1/cluster", `"digest_differs":true`) == nil {
			return errors.New("a node has other settings")
		}
		return err
	})
}

// kill kills a node and starts it again. Without a preparation, a single daemon then applies files that fit. A node of a
// cluster does not, and takes no duty while its settings differ. So a second node must not be restarted meanwhile.
func (o *rollout) kill() {
	n := anyOf(o.r, nil, nil, nil, o.nodes[len(o.nodes)-1])
	if outdated := slices.Collect(maps.Keys(o.outdated)); len(outdated) > 0 {
		n = outdated[0]
	} else if o.awaitNodes(); n == nil {
		n = o.leader()
	}
	o.step(stepKill, n.name)
	n.kill()
	switch {
	case o.prepared:
	case o.edited == stepDraft && !o.options.alone:
		views, _ := o.draft()
		o.writeFiles(views, o.files.configuration(o.template))
	case o.edited != "":
		o.restoreFiles()
	}
	switch {
	case o.prepared:
	case o.options.alone && (o.filled >= o.files.number || o.files.rewrites()):
		o.accept()
	case !o.options.alone && o.files.configuration(o.template) != o.applied:
		o.outdated[n] = true
	}
	o.restart(n)
}

// restartAll kills all daemons during a preparation, and then starts them with whatever is on their disks.
func (o *rollout) restartAll() {
	o.step(stepRestart, "")
	o.disturbed = true
	for _, n := range o.nodes {
		n.kill()
	}
	o.restart(o.nodes...)
	o.pause(anyOf(o.r, 50*time.Millisecond, 2*time.Second))
}

// restart starts some nodes, and waits until they have read their files.
func (o *rollout) restart(nodes ...*node) {
	for _, n := range nodes {
		n.start()
	}
	for _, n := range nodes {
		check(o.t, n.last.await(harness.Listening, reachWithin))
	}
}

// loseSlot drops the slot while the application writes.
func (o *rollout) loseSlot() {
	o.step(stepLostSlot, "")
	o.awaitQuery("SELECT count(*) = 1 FROM pg_replication_slots WHERE slot_type = 'logical' AND active")
	o.withoutSource(func() {
		o.onIdleSlot("pg_drop_replication_slot($1)")
		o.writePayments()
		o.pause(300 * time.Millisecond)
	})
}

// failOver promotes a standby that has all commits. It takes the place of source, state and sink.
func (o *rollout) failOver() {
	o.step(stepFailover, "")
	o.awaitQuery("SELECT count(*) = 1 FROM pg_stat_replication WHERE application_name = 'walreceiver' AND state = 'streaming'")
	check(o.t, o.primary.Stop(o.t.Context()))
	o.standby.Promote()
	o.moveTo(o.standby)
	o.primary, o.standby = o.standby, nil
	o.writing.Lock()
	defer o.writing.Unlock()
	o.primaryURL = o.database.URL()
}

// stepDown moves the lead. If the other node has settings that are not applied yet, the end of the release does that.
func (o *rollout) stepDown() {
	if o.owesStepDown = len(o.outdated) > 0; o.owesStepDown {
		return
	}
	o.awaitNodes()
	to := o.follower()
	o.step(stepStepDown, "to "+to.name)
	o.eventually(func() error {
		if o.leader() == to {
			return nil
		}
		return to.succeeds("step-down", "--to", to.name)
	})
}
