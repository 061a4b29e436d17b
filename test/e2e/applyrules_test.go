package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// ruleRelease is a deployment whose rule makes order.placed for a relay, a queue and the readers of the API.
type ruleRelease struct {
	*testCluster
	mu     sync.Mutex
	hooked []string // the data of the events that the relay has sent
	pulled []string
}

func (r *ruleRelease) ServeHTTP(_ http.ResponseWriter, q *http.Request) {
	var e struct{ Data json.RawMessage }
	if body, err := io.ReadAll(q.Body); err == nil && json.Unmarshal(body, &e) == nil { // otherwise it was abandoned
		r.mu.Lock()
		defer r.mu.Unlock()
		r.hooked = append(r.hooked, string(e.Data))
	}
}

func startRuleRelease(t *testing.T, alone bool) *ruleRelease {
	r := &ruleRelease{}
	hook := httptest.NewServer(r)
	t.Cleanup(hook.Close)
	r.testCluster = installCluster(t, clusterOptions{
		alone: alone, tables: []string{"public.*"}, ownState: true, files: map[string][]byte{},
		views: map[string][]byte{"note": []byte("view: note\nfrom: notes\nfields: {id: }\ncache:\n")},
		more: fmt.Sprintf(`events:
  rules: [rules.yaml]
  consumers:
    hook: {types: [order.placed], to: {webhook: %q, mode: structured}}
    work: {types: [order.placed], queue: {}}
`, hook.URL),
	})
	r.database.Exec("CREATE TABLE orders (id int PRIMARY KEY, total int); CREATE TABLE notes (id int PRIMARY KEY)")
	r.putRule("orders", "60 / after.total")
	r.start()
	return r
}

func (r *ruleRelease) putRule(table, data string) {
	r.options.files["rules.yaml"] = fmt.Appendf(nil, "event: order.placed\non: {public.%s: insert}\ndata: %q\n", table, data)
	r.writeFiles()
}

// placed returns the data of the events that the API has, and "gap" for each gap.
func (r *ruleRelease) placed(n *node) (got []string, err error) {
	var page struct{ Events []lanternist.Event }
	err = n.get("/v1/events?type=order.placed", &page)
	for _, e := range page.Events {
		if got = append(got, string(e.Data)); e.Type == "gap" {
			got[len(got)-1] = "gap"
		}
	}
	return got, err
}

// delivered waits until the relay and the queue have delivered some data, and nothing else.
func (r *ruleRelease) delivered(n *node, want ...string) {
	r.t.Helper()
	c, err := lanternist.New(lanternist.Config{URL: n.base, HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}})
	check(r.t, err)
	slices.Sort(want)
	devstack.Eventually(r.t, reachWithin, func() error {
		messages, err := c.Queue("work").Pull(r.t.Context(), lanternist.PullOptions{Limit: 100, Wait: 100 * time.Millisecond})
		for _, m := range messages {
			r.pulled = append(r.pulled, string(m.Event.Data))
		}
		if err == nil && len(messages) > 0 {
			err = c.Queue("work").Ack(r.t.Context(), messages...)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, got := range [][]string{r.hooked, r.pulled} {
			if err == nil && !slices.Equal(slices.Compact(slices.Sorted(slices.Values(got))), want) {
				err = fmt.Errorf("the relay has sent %v, and the queue has given %v; want %v", r.hooked, r.pulled, want)
			}
		}
		return err
	})
}

// has waits until the relay, the queue and the API of each running node have some data.
func (r *ruleRelease) has(want ...string) {
	r.t.Helper()
	r.delivered(r.running()[0], slices.Clone(want)...)
	for _, n := range r.running() {
		devstack.Eventually(r.t, reachWithin, func() error {
			got, err := r.placed(n)
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("node %s has %v, want %v", n.name, got, want)
			}
			return err
		})
	}
}

// consumersAre waits until all consumers are in a state.
func (r *ruleRelease) consumersAre(state, reason string) {
	r.t.Helper()
	devstack.Eventually(r.t, reachWithin, func() error {
		for _, p := range r.running()[0].status().Projectors {
			if p.Projector != "note.cache" && (p.State != state || !strings.Contains(p.Error, reason)) {
				return fmt.Errorf("%s is %s: %s", p.Projector, p.State, p.Error)
			}
		}
		return nil
	})
}

func TestReleaseRenamesAColumnOfARule(t *testing.T) {
	t.Parallel()
	testRuleRelease(t, true)
}

func TestClusterReleaseRenamesAColumnOfARule(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	testRuleRelease(t, false)
}

func testRuleRelease(t *testing.T, alone bool) {
	r := startRuleRelease(t, alone)
	first, asked := r.nodes[0], r.nodes[len(r.nodes)-1]
	r.database.Exec("INSERT INTO orders VALUES (1, 60)")
	r.has("1")

	r.putRule("orders", "600 / after.amount")
	asked.want(t, 2, "rules.yaml:3: data: CEL, column 12: undefined field 'amount'; if it is written for a migration, run before that: lanternist apply --prepare", "apply")
	asked.want(t, 0, "rule.order.placed", "apply", "--prepare", "--wait")
	r.database.Exec("INSERT INTO orders VALUES (2, 30); ALTER TABLE orders RENAME total TO amount; INSERT INTO orders VALUES (3, 20)")
	r.consumersAre("waiting", "rule order.placed")
	r.has("1", "2")
	asked.want(t, 0, "its consumers wait", "status")
	asked.want(t, 0, "~ rule.order.placed", "check")
	asked.want(t, 0, "~ rule.order.placed", "apply", "--wait")
	r.has("1", "2", "30")
	r.consumersAre("running", "")

	r.database.Exec("ALTER TABLE orders RENAME TO sales; INSERT INTO sales VALUES (4, 15)")
	r.consumersAre("waiting", "public.orders is now public.sales")
	r.putRule("sales", "6000 / after.amount")
	asked.last.Signal(syscall.SIGHUP)
	r.has("1", "2", "30", "400")

	r.steady()
	if first.kill(); alone {
		first.start().ready()
	}
	r.database.Exec("INSERT INTO sales VALUES (5, 12)")
	r.has("1", "2", "30", "400", "500")
	asked.want(t, 0, "Nothing to do", "check")
	r.mu.Lock()
	r.hooked, r.pulled = nil, nil
	r.mu.Unlock()
	for _, consumer := range []string{"relay.hook", "queue.work"} {
		asked.want(t, 0, "", "replay", consumer, "--from", "beginning")
	}
	r.has("1", "2", "30", "400", "500")
}

func TestFailedRuleMakesDeadLetters(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	r := startRuleRelease(t, true)
	n := r.nodes[0]
	r.database.Exec("INSERT INTO orders VALUES (1, 0), (2, 30)")
	r.delivered(n, "2")
	n.awaitOutput("deadletters list --json", "relay.hook", "queue.work", "division by zero")
	if got, err := r.placed(n); err != nil || fmt.Sprint(got) != "[gap 2]" {
		t.Errorf("the API has %v, %v", got, err)
	}
	r.putRule("orders", "after.total == 0 ? 0 : 60 / after.total")
	n.want(t, 0, "~ rule.order.placed", "apply", "--wait")
	for _, consumer := range []string{"relay.hook", "queue.work"} {
		n.want(t, 0, "", "deadletters", "redrive", "--projector", consumer)
	}
	r.has("0", "2")
}

func TestApplyOutboxesAndContracts(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	r := startRuleRelease(t, true)
	n := r.nodes[0]
	r.database.Exec("CREATE TABLE sent (id int PRIMARY KEY, type text, aggregateid text, payload jsonb)")
	n.edit("  rules:", "  outbox: {table: public.sent, columns: {payload: body}}\n  contracts: {dir: types}\n  rules:")
	n.write("types/order.placed/v1.json", []byte(`{"type": "integer"}`))
	n.want(t, 2, `public.sent has no column "body"`, "apply")
	n.edit("body", "payload")
	n.want(t, 0, "+ outbox.public.sent", "check")
	n.want(t, 0, "+ contract.order.placed", "apply", "--wait")
	r.database.Exec("INSERT INTO orders VALUES (1, 60); INSERT INTO sent VALUES (1, 'order.placed', 'o', '2')")
	r.has("1", "2")

	n.write("types/order.placed/v1.json", []byte(`{"type": `))
	n.want(t, 2, "v1.json", "apply", "--prepare")
	n.want(t, 2, "v1.json", "apply")
	n.write("types/order.placed/v1.json", []byte(`{"type": "integer", "maximum": 1, "description": "changed"}`))
	n.want(t, 0, "~ contract.order.placed", "apply", "--wait")
	check(t, n.shows("/v1/events?type=order.placed", "lanternist.problems"))
	check(t, n.shows("/v1/event-types", "changed"))
	n.want(t, 0, "Nothing to do", "check")
}

func TestProcessMissesNoEventOfARule(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	r := startRuleRelease(t, true)
	n := r.nodes[0]
	n.stop()
	r.database.Exec("CREATE FUNCTION ship() RETURNS void LANGUAGE sql AS 'SELECT'")
	n.edit("[public.*]", "[public.*, lanternist.events]", "  rules:", "  store: {url: \"${DATABASE_URL}\"}\n  processes: [ship.yaml]\n  rules:")
	n.write("ship.yaml", []byte("process: ship\nstart: order.placed\nkey: string(data)\nsteps:\n  - send: {sql: {function: public.ship}, undo: none}\n"))
	n.want(t, 0, "", "migrations", "apply")
	n.start().ready()
	r.database.Exec("INSERT INTO orders VALUES (1, 0), (2, 30)", "ALTER TABLE orders RENAME total TO amount; INSERT INTO orders VALUES (3, 20)")
	started := func(key string) {
		devstack.Eventually(t, reachWithin, func() error { return n.get("/v1/processes/ship/"+key, nil) })
	}
	started("2")
	r.consumersAre("waiting", "rule order.placed")
	n.awaitOutput("deadletters list --json --projector process.ship", "division by zero")
	n.write("rules.yaml", []byte("event: order.placed\non: public.orders\ndata: \"after.amount == 0 ? 7 : 60 / after.amount\"\n"))
	n.want(t, 0, "~ rule.order.placed", "apply", "--wait")
	started("3")
	n.want(t, 0, "", "deadletters", "redrive", "--projector", "process.ship")
	started("7")
}
