package year

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	sentSchema = `CREATE TABLE customers (id int PRIMARY KEY, rev bigint NOT NULL DEFAULT 0);
		CREATE TABLE orders (id int PRIMARY KEY, customer_id int NOT NULL, rev bigint NOT NULL DEFAULT 0, a int DEFAULT 0, b int DEFAULT 0);
		INSERT INTO customers SELECT generate_series(0, 9); INSERT INTO orders SELECT i, i % 10, 0, 0, i % 3 FROM generate_series(0, 59) i`
	sentView = `{view: orders, from: orders, where: "row.%[1]s != 2 && row.%[1]s != null", postgres: {},
  fields: {rev: , mark: {column: %[1]s}, customer: {one: customers, on: {id: customer_id}, fields: {rev: }}}}`
	sentQuery = `SELECT o.id::text, json_build_object('rev', o.rev, 'mark', %[1]s, 'customer', json_build_object('rev', c.rev))::text
		FROM orders o JOIN customers c ON c.id = customer_id WHERE %[1]s <> 2`
	sentConfig = `source: {url: "${URL}", tables: [public.customers, public.orders]}
postgres: {url: "${URL}"}
http: {listen: "${LISTEN}", token: "${TOKEN}"}
views: [orders.yaml]
events:
  consumers:
    hook: {view: orders, to: {webhook: "${HOOK}", mode: structured}}
    work: {view: orders, when: data.document.mark == 0, queue: {lease: 3s, attempts: 2}}
    topic: {view: orders, to: {kafka: "${KAFKA}", mode: structured, tombstones: true}}
    picky: {view: orders, to: {webhook: "${HOOK}/picky", mode: structured}}
    picky_batch: {view: orders, when: data.document.mark == 0, to: {webhook: "${HOOK}/picky_batch", batch: 8}}
    picky_work: {view: orders, when: data.document.mark == 0, queue: {lease: 3s, attempts: 2}}
projectors: {overrides: {relay.hook: {backoff_max: 1s}, relay.picky: {backoff_max: 1s}, relay.picky_batch: {backoff_max: 1s}}}
`
)

// sending is a deployment whose view is sent to several receivers.
type sending struct {
	*run
	patroni           *devstack.PatroniCluster
	db                *session
	nodes             []*node
	hook, work, topic *sentCopy
	picky             map[string]*sentCopy // by consumer; they always reject some states, and get no redrive
	judging           atomic.Bool
	column            string // that the view shows
	refusing          atomic.Bool
	compacted         sync.Map // by key, the value of the topic's last record

	writing  sync.Mutex // guards changes
	changes  *rand.Rand
	revision atomic.Int64
	lost     [2]atomic.Int64 // the revisions that the failover may lose
}

// TestSentDocuments causes disturbances in random order under traffic. After every second one, all copies must equal SQL.
func TestSentDocuments(t *testing.T) {
	testplan.Subject(t, "events/documents")
	for nodes := 1; nodes <= 2; nodes++ {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			s := startSending(t, nodes)
			defer s.stop()
			causes := map[string]func() error{
				"definition": s.redefine, "rollback": s.rollBack, "kill": s.kill, "slot": s.loseSlot, "failover": s.failOver,
				"refusals": func() error { s.refusing.Store(true); return nil },
			}
			plan := []string{"definition", "rollback", "kill", "kill", "slot", "failover", "refusals", "refusals"}
			for i, n := range s.random(uint64(nodes)).Perm(len(plan)) {
				s.stage.Store(plan[n])
				s.logf("begins")
				s.must(errors.Join(causes[plan[n]](), s.change(20)))
				if i%2 == 1 {
					s.judge()
				}
			}
		})
	}
}

func startSending(t *testing.T, nodes int) *sending {
	s := &sending{run: &run{t: t, dir: t.TempDir(), report: Report{Seed: testplan.Seed(t)}}, column: "a"}
	s.ctx, s.cancel = context.WithCancel(t.Context())
	s.stage.Store("start")
	s.changes, s.hook, s.work, s.topic = s.random(0), s.newCopy("the webhook"), s.newCopy("the queue"), s.newCopy("the topic")
	s.picky = map[string]*sentCopy{}
	for _, name := range []string{"picky", "picky_batch", "picky_work"} {
		s.picky[name] = s.newCopy(name)
	}
	s.patroni = devstack.Patroni(t, devstack.PatroniOptions{Version: "15"})
	s.db = newSession(s.run, s.patroni.URL("postgres"))
	s.must(s.db.exec(sentSchema))
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	env := append(os.Environ(), "URL="+s.db.url, "TOKEN="+operator, "HOOK="+receiver.URL, "KAFKA="+s.readTopic())
	for i := range nodes {
		listen, config := harness.Address(t), sentConfig
		n := &node{run: s.run, name: string(rune('a' + i)), home: t.TempDir(), url: "http://" + listen, binary: harness.Binary(t)}
		n.client, n.env = &http.Client{Timeout: time.Minute}, append([]string{"LISTEN=" + listen}, env...)
		if nodes > 1 { // the view is often written by another node than the one that sends it
			config += `journal: {url: "${URL}"}` + "\ncluster: {node: " + n.name + ", views: {orders: b}}\n"
		}
		var err error
		n.log, err = os.Create(filepath.Join(s.dir, n.name+".log"))
		s.must(errors.Join(err, n.write("lanternist.yaml", config), n.write("orders.yaml", fmt.Sprintf(sentView, s.column))))
		t.Cleanup(n.close)
		s.must(n.start())
		s.nodes = append(s.nodes, n)
	}
	t.Cleanup(s.stop)
	s.every(30*time.Millisecond, func() { _ = s.changeOne() }) // it fails during the failover
	for _, n := range s.nodes {
		s.every(50*time.Millisecond, func() { s.pull(n, "work", s.work, s.refuses) })
		s.every(50*time.Millisecond, func() { s.pull(n, "picky_work", s.picky["picky_work"], isRejectedEvent) })
	}
	s.judge()
	return s
}

func (s *sending) newCopy(name string) *sentCopy {
	return &sentCopy{run: s.run, name: name, states: map[string]sentState{}, seen: map[string]bool{}, isLost: func(revision int64) bool {
		return s.lost[0].Load() <= revision && revision < s.lost[1].Load()
	}}
}

// refuses chooses about a third of all events.
func (s *sending) refuses(text []byte) bool {
	return s.refusing.Load() && crc32.ChecksumIEEE(text)%3 == 0
}

func (s *sending) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if picky := s.picky[r.URL.Path[1:]]; err == nil && picky != nil {
		w.WriteHeader(s.answerPickily(picky, body))
	} else if err != nil || s.refuses(body) {
		w.WriteHeader([]int{http.StatusUnprocessableEntity, http.StatusBadGateway}[crc32.ChecksumIEEE(body)%2])
	} else {
		s.hook.apply(body)
	}
}

// answerPickily applies an event or a batch, unless it has a rejected state. Without traffic nothing shows that a 500 is the
// fault of an event, so the answer is then 422.
func (s *sending) answerPickily(to *sentCopy, body []byte) (status int) {
	var events []json.RawMessage
	if json.Unmarshal(body, &events) != nil {
		events = []json.RawMessage{body}
	}
	for _, e := range events {
		if isRejectedEvent(e) {
			if crc32.ChecksumIEEE(e)%2 == 0 && !s.judging.Load() {
				return http.StatusInternalServerError
			}
			return http.StatusUnprocessableEntity
		}
	}
	for _, e := range events {
		to.apply(e)
	}
	return http.StatusOK
}

// pull ignores failed requests, because the queue must then deliver the messages again.
func (s *sending) pull(n *node, queue string, to *sentCopy, refuses func([]byte) bool) {
	var pulled struct {
		Messages []struct {
			Lease string `json:"lease_id"`
			Group string
			Event json.RawMessage
		}
	}
	_ = n.request(operator, http.MethodPost, "/v1/queues/"+queue+"/pull?limit=100", nil, &pulled)
	var leases []string
	failed := map[string]bool{}
	for _, m := range pulled.Messages {
		if failed[m.Group] = failed[m.Group] || refuses(m.Event); !failed[m.Group] {
			to.apply(m.Event)
			leases = append(leases, m.Lease)
		}
	}
	if body, _ := json.Marshal(map[string]any{"lease_ids": leases}); len(leases) > 0 {
		_ = n.request(operator, http.MethodPost, "/v1/queues/"+queue+"/ack", body, new([]byte))
	}
}

// readTopic creates and follows a compacted topic, and returns its address.
func (s *sending) readTopic() string {
	server, name := devstack.Kafka(s.t).URL(), fmt.Sprint("orders", time.Now().UnixNano())
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.TrimPrefix(server, "kafka://")), kgo.ConsumeTopics(name), kgo.MetadataMinAge(100*time.Millisecond))
	s.must(err)
	s.t.Cleanup(client.Close)
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: 3, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: new("compact")}},
	}}
	answer, err := request.RequestWith(s.ctx, client)
	s.must(err)
	s.must(kerr.ErrorForCode(answer.Topics[0].ErrorCode))
	s.every(50*time.Millisecond, func() {
		for _, record := range client.PollFetches(s.ctx).Records() {
			if s.compacted.Store(string(record.Key), record.Value); record.Value != nil {
				s.topic.apply(record.Value)
			}
		}
	})
	return server + "/" + name
}

func (s *sending) changeOne() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	id, revision := s.changes.IntN(1+s.changes.IntN(80)), s.revision.Add(1)
	switch s.changes.IntN(6) {
	case 0:
		return s.db.exec(fmt.Sprint("DELETE FROM orders WHERE id = ", id))
	case 1:
		return s.db.exec(fmt.Sprintf("UPDATE customers SET rev = %d WHERE id = %d", revision, id%10))
	}
	return s.db.exec(fmt.Sprintf("INSERT INTO orders VALUES (%d, %d, %d, %d, %d) ON CONFLICT (id) DO UPDATE SET rev = excluded.rev, a = excluded.a",
		id, id%10, revision, s.changes.IntN(3), id%3))
}

func (s *sending) change(times int) (err error) {
	for ; times > 0 && err == nil; times-- {
		err = s.await(s.changeOne)
	}
	return err
}

func (s *sending) command(args ...string) error {
	if out, err := s.nodes[0].command(args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w: %s", args, err, out)
	}
	return nil
}

func (s *sending) swapColumn() (err error) {
	s.column = map[string]string{"a": "b", "b": "a"}[s.column]
	for _, n := range s.nodes {
		err = errors.Join(err, n.write("orders.yaml", fmt.Sprintf(sentView, s.column)))
	}
	return err
}

func (s *sending) apply() error { return s.await(func() error { return s.command("apply", "--wait") }) }

func (s *sending) redefine() error { return errors.Join(s.swapColumn(), s.apply()) }

func (s *sending) rollBack() error {
	s.must(errors.Join(s.redefine(), s.change(20)))
	return errors.Join(s.await(func() error { return s.command("rebuild", "orders", "--rollback") }), s.redefine())
}

// kill ends each node in turn, so also the leader.
func (s *sending) kill() (err error) {
	for _, n := range s.nodes {
		err = errors.Join(err, n.end(syscall.SIGKILL), s.change(20), n.start())
	}
	return err
}

func (s *sending) loseSlot() error {
	var starts []func() error
	for _, n := range s.nodes {
		s.must(n.end(syscall.SIGKILL))
		starts = append(starts, n.start)
	}
	s.must(s.await(func() error {
		return s.db.exec("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'lanternist'")
	}))
	return errors.Join(s.change(20), atOnce(starts...))
}

// failOver loses commits whose documents the topic has.
func (s *sending) failOver() error {
	s.lost[0].Store(s.revision.Load())
	s.lost[1].Store(math.MaxInt64)
	defer func() { s.lost[1].Store(s.revision.Load() + 1) }()
	return s.patroni.Failover(s.ctx, func() error {
		return errors.Join(s.change(20), s.db.exec("INSERT INTO orders VALUES (100, 0)"), s.await(func() error {
			if _, sent := s.compacted.Load("orders/100"); !sent {
				return errors.New("the topic lacks the last order")
			}
			return nil
		}))
	})
}

func (s *sending) judge() {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.refusing.Store(false)
	s.judging.Store(true)
	defer s.judging.Store(false)
	query := fmt.Sprintf(sentQuery, s.column)
	s.must(s.await(func() error {
		all, err := s.db.pairs(query)
		selected, errSelected := s.db.pairs(query + " AND " + s.column + " = 0")
		err = errors.Join(err, s.picky["picky"].compareAccepted(all), s.picky["picky_batch"].compareAccepted(selected),
			s.picky["picky_work"].compareAccepted(selected))
		if err = errors.Join(err, errSelected, s.hook.compare(all), s.work.compare(selected), s.topic.compare(all)); err == nil {
			return s.compareCompacted(all)
		}
		var status struct {
			DeadLetters []struct{ Projector string } `json:"dead_letters"`
		}
		err = errors.Join(err, s.nodes[0].get(operator, "/v1/status", &status))
		for _, letters := range status.DeadLetters {
			if !strings.Contains(letters.Projector, "picky") {
				err = errors.Join(err, s.command("deadletters", "redrive", "--projector", letters.Projector))
			}
		}
		return err
	}))
	s.logf("the copies are right after %d changes", s.revision.Load())
}

// compareCompacted judges the copy of a reader that finds only the last record of each key.
func (s *sending) compareCompacted(want map[string]string) error {
	late := s.newCopy("the compacted topic")
	for key, value := range s.compacted.Range {
		if text := value.([]byte); bytes.Contains(text, []byte("orders.removed")) {
			return fmt.Errorf("%s has no tombstone", key)
		} else if text != nil {
			late.apply(text)
		}
	}
	return late.compare(want)
}
