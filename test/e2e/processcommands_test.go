package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestProcessCommands follows an operator through 60 orders. Order 4 is stuck, and 10, 30 and 50 are not paid.
func TestProcessCommands(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	partners := &shop.Partners{LeaveOpen: true}
	s := startProcessShop(t, partners, "60s")
	if err := partners.Submit(t.Context(), 1, 60); err != nil {
		t.Fatal(err)
	}
	s.awaitCounts(map[string]int{
		"place_order completed": 45, "place_order undone": 14, "place_order stuck": 1,
		"order_fulfilment completed": 33, "order_fulfilment undone": 9, "order_fulfilment running": 3,
	})
	s.readInstances()
	s.refuseMistakes()
	s.repairInstances()
	s.lockAndPause(partners)
	s.testHistory()
	s.want(t, 0, `["order.submitted"] -->`, "events", "graph")
	s.command(0, "purged: 0", "purge place_order --older 1d")
	s.command(0, "purged: 61", "purge place_order --older 0s")
	s.command(1, "not found", "show place_order 3")
	s.shows(`"total": 0`, "list place_order --json")
}

// command runs a subcommand of processes, and checks its exit code and a part of its output.
func (s *processShop) command(code int, text, line string) {
	s.t.Helper()
	s.want(s.t, code, text, strings.Fields("processes "+line)...)
}

// shows repeats a subcommand of processes until its output has a text.
func (s *processShop) shows(text, line string) {
	s.t.Helper()
	devstack.Eventually(s.t, reachWithin, func() error {
		if _, stdout, stderr := s.run(strings.Fields("processes " + line)...); !strings.Contains(stdout, text) {
			return fmt.Errorf("%s: want %q:\n%s%s", line, text, stdout, stderr)
		}
		return nil
	})
}

// request sends "METHOD PATH" with a JSON body, and checks the status and a part of the answer.
func (s *processShop) request(status int, text, route, body string) answer {
	s.t.Helper()
	method, path, _ := strings.Cut(route, " ")
	req, _ := http.NewRequest(method, s.base+path, strings.NewReader(body))
	res, err := client.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer res.Body.Close()
	got, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != status || !strings.Contains(string(got), text) {
		s.t.Errorf("%s %s: %d %s, %v; want %d and %q", route, body, res.StatusCode, got, err, status, text)
	}
	return answer{res.StatusCode, res.Header, got}
}

func (s *processShop) readInstances() {
	s.command(0, "waiting_for_payment", "list")
	s.command(0, "2 of 3 instances", "list place_order --reason declined --limit 2")
	s.command(0, `"total": 0`, "list order_fulfilment --state waiting_for_payment --older 1d --json")
	s.command(0, "the charge is not settled yet", "stuck")
	s.command(0, "event payment.received", "show order_fulfilment 10")
	s.command(0, "timer 7d at", "show order_fulfilment 10")
	s.command(0, "finished undoing reserve", "show place_order 3")
	s.command(0, `"waiting_for_payment (3)"`, "graph order_fulfilment")
	s.command(0, "class waiting_for_lock,create,reserve,charge,undo visited", "graph place_order 3")
	s.request(200, `"subject":"order-4"`, "GET /v1/locks?owner=place_order-4", "")
}

func (s *processShop) refuseMistakes() {
	s.command(1, `did you mean "place_order"`, "list place_oder")
	s.command(2, `did you mean "charge"`, "list place_order --state charg")
	s.command(2, "not a duration", "list place_order --older yesterday")
	s.command(2, "limit", "list place_order --limit 0")
	s.command(1, "not found", "show place_order ../a?b")
	s.command(2, "--why", "cancel place_order 4")
	s.command(2, "--all with", "cancel place_order --all --why mistake")
	s.command(1, "ended", "undo place_order 20 --why late")
	s.command(1, "not found", "pause --service bank")
	s.request(422, "cursor", "GET /v1/processes/place_order?cursor=x", "")
	s.request(422, "event_id", "POST /v1/processes/place_order/4/resume", `{"why": "x", "event_id": "1"}`)
	s.request(422, "lease", "PUT /v1/locks/a", `{"owner": "x", "lease": "0s"}`)
	s.request(422, "", "PUT /v1/locks/a", `{"owner": "\u0000"}`)
}

func (s *processShop) repairInstances() {
	s.command(0, "asked to resume", "resume place_order 4 --why settled --by support")
	s.shows("ended as undone", "show place_order 4")
	s.command(0, "resume by support: settled", "show place_order 4")
	s.shows("No instance is stuck", "stuck")

	// This input comes from a rule, so only the journal has it.
	s.database.Exec("INSERT INTO payments (order_id, method, amount, settled) VALUES (10, 'card', 500, true)")
	const id = "0b0e7f0c-5d0c-4a52-9d5c-2f6c1f1d7a01"
	for range 2 {
		s.request(202, id, "POST /v1/processes/order_fulfilment/30/undo", `{"why": "fraud", "event_id": "`+id+`"}`)
		s.shows("ended as failed", "show order_fulfilment 30")
	}
	s.shows(`"total": 1`, "list order_fulfilment --status running --json")
	s.command(0, "have not ended: 1", "cancel order_fulfilment --all --state waiting_for_payment --why closing")
	s.shows("(cancelled)", "show order_fulfilment 50")
}

func (s *processShop) lockAndPause(partners *shop.Partners) {
	take := func(owner string) (l inspect.Lock) {
		json.Unmarshal(s.request(200, owner, "PUT /v1/locks/order-80", `{"owner": "`+owner+`"}`).body, &l)
		return l
	}
	taken := take("audit")
	if again := take("audit"); again.Fence != taken.Fence || !again.ExpiresAt.After(taken.ExpiresAt) {
		s.t.Errorf("%+v was extended to %+v", taken, again)
	}
	if a := s.request(409, `"owner":"audit"`, "PUT /v1/locks/order-80", `{"owner": "other"}`); a.header.Get("Retry-After") == "" {
		s.t.Error("the conflict has no Retry-After")
	}
	s.request(409, "locked by audit", "DELETE /v1/locks/order-80?owner=other", "")
	s.command(0, "paused", "pause --service payments --why maintenance")
	s.command(0, "maintenance", "list")
	if err := partners.Submit(s.t.Context(), 80, 1); err != nil {
		s.t.Fatal(err)
	}
	s.shows("lock order-80", "show place_order 80")
	s.request(204, "", "DELETE /v1/locks/order-80?owner=audit", "")
	s.shows("call charge (payments); attempts: 0", "show place_order 80")
	s.request(200, `"paused":true`, "POST /v1/processes/place_order/pause", "")
	s.command(0, "asked to skip", "skip charge place_order 80 --why gift")
	s.shows("call confirm (sql); attempts: 0", "show place_order 80")
	s.command(0, "continue", "continue place_order")
	s.shows("(completed)", "show order_fulfilment 80")
	s.request(404, "not locked", "GET /v1/locks/order-80", "")
	if next := take("other"); next.Fence <= taken.Fence {
		s.t.Errorf("the fence %d follows %d", next.Fence, taken.Fence)
	}
}

func (s *processShop) testHistory() {
	code, stdout, stderr := s.run("processes", "test", "--history", "100",
		filepath.Join(s.dir, "processes/place_order.yaml"), filepath.Join(s.dir, "processes/order_fulfilment.yaml"))
	if code != 0 || strings.Count(stdout, " 0 different, 0 skipped") != 2 || !strings.Contains(stdout, "place_order: 61 instances") {
		s.t.Errorf("unchanged definitions: exit code %d\n%s%s", code, stdout, stderr)
	}
	s.write("changed.yaml", bytes.Replace(shop.Process("order_fulfilment"), []byte(">= state.total"), []byte("> 0"), 1))
	s.want(s.t, 1, " 3 different", "processes", "test", "--history", "100", filepath.Join(s.dir, "changed.yaml"))
	for _, instance := range []string{"place_order 5", "place_order 20", "order_fulfilment 9", "order_fulfilment 10"} {
		_, text, stderr := s.run(strings.Fields("processes show --as-test " + instance)...)
		s.write("recorded.yaml", []byte(text+stderr))
		s.want(s.t, 0, "ok ", "processes", "test", filepath.Join(s.dir, "recorded.yaml"))
	}
}
