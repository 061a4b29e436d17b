package kubernetes

import (
	"bufio"
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// expectProbes waits until the startup and liveness probes succeed, and the readiness probe has the status.
func (p *pod) expectProbes(readiness int) {
	p.t.Helper()
	for _, probe := range []probe{p.Startup, p.Liveness, p.Readiness} {
		if probe.HTTPGet.Port != p.Ports[0].Name {
			p.t.Fatalf("the container has no port %q", probe.HTTPGet.Port)
		}
	}
	devstack.Eventually(p.t, time.Minute, func() error {
		return errors.Join(
			p.get(p.Startup.HTTPGet.Path, "", http.StatusOK, ""),
			p.get(p.Liveness.HTTPGet.Path, "", http.StatusOK, ""),
			p.get(p.Readiness.HTTPGet.Path, "", readiness, ""))
	})
}

// expect waits until a request with the API token is answered with the status, and the answer contains part.
func (p *pod) expect(path string, status int, part string) {
	p.t.Helper()
	devstack.Eventually(p.t, time.Minute, func() error { return p.get(path, p.secret["LANTERNIST_TOKEN"], status, part) })
}

const order = "/v1/views/orders/2"

func loadSample(t *testing.T, db *devstack.Database) {
	t.Helper()
	db.Exec(filesOf(t, "start/sample-database.md")["shop.sql"])
}

// upgrade runs the Job of a changed chart. Each of the pods gets the new files only after the Job has begun to wait for
// it.
func upgrade(t *testing.T, all map[string]resource, pods ...*pod) {
	t.Helper()
	job := pods[0].job(all)
	cmd := job.command(job.Args...)
	cmd.Stdout = t.Output()
	stderr, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		t.Log(lines.Text())
		if strings.HasPrefix(lines.Text(), "waiting: ") && len(pods) > 0 {
			pods[0].mountConfigMap(all)
			pods = pods[1:]
		}
	}
	if err := cmd.Wait(); err != nil || len(pods) > 0 {
		t.Fatalf("the Job has ended with %v, and %d pods have the old files", err, len(pods))
	}
}

func TestLifeOfOnePod(t *testing.T) {
	db := devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	loadSample(t, db)
	c := newChart(t, shapes["single"])
	p := newPods(t, c.render(), map[string]string{"DATABASE_URL": db.URL(), "LANTERNIST_TOKEN": "token-of-the-test"})[0]
	stop := p.start()
	p.expectProbes(http.StatusOK)
	p.expect(order, http.StatusOK, "Harbor Inn")

	t.Log("a view has a mistake")
	c.edit(viewFile, "{name: }", "{name: , country: {colum: country}}")
	mistaken := c.render("--set=apply.awaitFiles=1ms")
	job := p.job(mistaken)
	job.run(1, "the daemon's files differ", job.Args...)
	p.mountConfigMap(mistaken)
	job.run(2, "colum", job.Args...)
	job.run(2, "positive duration", "apply", "--await-files=-1s")

	t.Log("the next upgrade corrects it")
	c.edit(viewFile, "colum:", "column:")
	upgrade(t, c.render(), p)
	p.expect(order, http.StatusOK, `"country":"US"`)

	t.Log("the Job removes the slot, but only after the daemon has stopped")
	job = p.job(c.render("--set=maintenance={remove,--yes}"))
	job.mounts["state"] = p.mounts["state"]
	job.run(1, "daemon", job.Args...)
	stop()
	job.run(0, "slot", job.Args...)
}

// TestLifeOfThePods follows docs/guides/kubernetes.md on the sample database.
func TestLifeOfThePods(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	db := server.Database()
	loadSample(t, db)
	c := newChart(t)
	pods := newPods(t, c.render(), map[string]string{"DATABASE_URL": db.URL()})
	p, other := pods[1], pods[0] // p is the first leader, so the Job asks a follower

	t.Log("the Secret has no API token")
	p.run(2, "LANTERNIST_TOKEN", "config")
	p.secret["LANTERNIST_TOKEN"] = "token-of-the-test"

	t.Log("an open transaction delays the first start")
	open := db.Conn(t.Context())
	_, err := open.Exec(t.Context(), "BEGIN; UPDATE brands SET name = name")
	must(t, err)
	stop := p.start()
	p.expectProbes(http.StatusServiceUnavailable)
	must(t, open.Close(t.Context()))
	p.expectProbes(http.StatusOK)
	p.expect(order, http.StatusOK, "Harbor Inn")
	must(t, p.get(order, "", http.StatusUnauthorized, ""))

	t.Log("the second pod joins")
	stopOther := other.start()
	other.expectProbes(http.StatusOK)
	other.expect(order, http.StatusOK, "Harbor Inn")
	other.expect("/metrics", http.StatusOK, "lanternist_cluster_nodes_ready 2")

	t.Log("an upgrade changes the view, and adds a queue")
	c.edit(viewFile, "{name: }", "{name: , country: }")
	c.edit(configFile, "views:", queue+"views:")
	upgrade(t, c.render(), other, p)
	p.expect(order, http.StatusOK, `"country":"US"`)
	other.expect("/v1/status", http.StatusOK, "queue.work")
	other.expect("/metrics", http.StatusOK, "lanternist_cluster_nodes_ready 2")

	t.Log("an upgrade changes a shared setting, and the cluster adopts it")
	c.edit(configFile, "views:", "journal: {retention: {age: 3d}}\nviews:")
	changed := c.render()
	p.mountConfigMap(changed)
	other.mountConfigMap(changed)
	job := other.job(changed)
	job.run(0, "! journal.retention.age", job.Args...)
	stop()
	stop = p.start()
	p.expectProbes(http.StatusOK)
	devstack.Eventually(t, time.Minute, func() error { // refused during the take-over of the other pod
		return p.command("step-down", "--to", p.name, "--adopt").Run()
	})
	stopOther()
	stopOther = other.start()
	other.expect("/metrics", http.StatusOK, "lanternist_cluster_nodes_ready 2")
	job.run(0, "Done", job.Args...)

	t.Log("Postgres stops and starts")
	must(t, server.Stop(t.Context()))
	for _, p := range pods {
		p.expect("/metrics", http.StatusOK, "lanternist_cluster_reachable 0")
		must(t, p.get(p.Liveness.HTTPGet.Path, "", http.StatusOK, ""))
	}
	must(t, server.Start(t.Context()))
	for _, p := range pods {
		p.expectProbes(http.StatusOK)
	}

	t.Log("a pod is lost with its volume")
	stop()
	must(t, os.RemoveAll(p.mounts["state"]))
	must(t, os.Mkdir(p.mounts["state"], 0o755))
	db.Exec("UPDATE orders SET status = 'paid' WHERE id = 2")
	other.expect(order, http.StatusOK, "paid")
	stop = p.start()
	p.expect("/metrics", http.StatusOK, "lanternist_cluster_nodes_ready 2")

	t.Log("the other pod stops")
	stopOther()
	db.Exec("UPDATE orders SET status = 'shipped' WHERE id = 2")
	p.expect(order, http.StatusOK, "shipped")
	p.expect("/v1/events", http.StatusOK, "paid")

	t.Log("the slot is lost, and the pods recover")
	stop()
	dropSlot := func() {
		devstack.Eventually(t, time.Minute, func() error { // the slot is in use until its WAL sender has ended
			_, err := db.Conn(t.Context()).Exec(t.Context(), "SELECT pg_drop_replication_slot('lanternist')")
			return err
		})
	}
	startAndExpect := func(status string) {
		stop, stopOther = p.start(), other.start()
		for _, p := range pods {
			p.expect(order, http.StatusOK, status)
			p.expectProbes(http.StatusOK)
		}
	}
	dropSlot()
	db.Exec("UPDATE orders SET status = 'returned' WHERE id = 2")
	startAndExpect("returned")
	p.run(0, "slot-missing", "status")
	stopOther()
	stop()

	t.Log("the Job accepts a gap while the pods are stopped")
	dropSlot()
	db.Exec("UPDATE orders SET status = 'refunded' WHERE id = 2")
	job = other.job(c.render("--set=maintenance={source,accept-gap}"))
	job.mounts["state"] = other.mounts["state"]
	job.run(0, "Accepted", job.Args...)
	startAndExpect("refunded")
	stopOther()
	stop()
}
