package kubernetes

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/devstack"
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
	devstack.Eventually(p.t, time.Minute, func() error { return p.get(path, p.secret.StringData["api-token"], status, part) })
}

// TestLifeOfThePods follows docs/guides/kubernetes.md on the sample database.
func TestLifeOfThePods(t *testing.T) {
	const order = "/v1/views/orders/2"
	server := devstack.PostgresServer(t, devstack.PostgresOptions{})
	db := server.Database()
	_, sample, _ := strings.Cut(read(t, "../../docs/start/sample-database.md"), "```sql title=\"shop.sql\"\n")
	sample, _, _ = strings.Cut(sample, "```")
	db.Exec(sample)
	pods := newPods(t)
	p, other := pods[0], pods[1]

	t.Log("the Secret has no API token")
	p.secret.StringData["database-url"] = db.URL()
	p.run(p.container, 2, "http.token", "config")
	p.secret.StringData["api-token"] = "token-of-the-test"
	p.listenLocally()
	other.listenLocally()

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

	t.Log("the ConfigMap changes, first in one pod")
	p.files["orders.view.yaml"] = strings.Replace(p.files["orders.view.yaml"], "{name: }", "{name: , country: }", 1)
	other.mountConfigMap()
	other.run(other.container, 0, "orders", "apply", "--wait")
	p.expect(order, http.StatusOK, `"country":"US"`)
	p.mountConfigMap()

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
	p.run(p.container, 0, "slot-missing", "status")
	stopOther()
	stop()

	t.Log("the Job accepts a gap while the pods are stopped")
	dropSlot()
	db.Exec("UPDATE orders SET status = 'refunded' WHERE id = 2")
	job := resources(t, jobFile)["Job"].Spec.Template.Spec.Containers[0]
	p.run(job, 0, "Accepted", job.Args...)
	startAndExpect("refunded")
	stopOther()
	stop()
}
