package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/devstack"
)

// What a rollout counts besides its steps.
const (
	countedReads        = "reads"
	countedReadsBetween = "reads while files differ"
	countedEvents       = "events"
	countedWrites       = "writes"
)

// orderLists return all orders of a caller, from Postgres and from Redis.
var orderLists = []string{"order/search?size=100", "order?kind=any&limit=100"}

// ofTakeOver matches the reasons why no node serves a view yet.
var ofTakeOver = regexp.MustCompile(` the duty |the daemon is starting`)

// startTraffic starts the application's writer, and readers and a worker at each node. They run until the test ends.
func (o *rollout) startTraffic() {
	ctx, cancel := context.WithCancel(o.t.Context())
	o.stopTraffic = func() { cancel(); o.traffic.Wait() }
	o.t.Cleanup(o.stopTraffic)
	repeat := func(pause time.Duration, do func(*rand.Rand)) {
		r := rand.New(rand.NewPCG(o.r.Uint64(), 0))
		o.traffic.Go(func() {
			for backoff.Sleep(ctx, pause) == nil && !o.t.Failed() {
				do(r)
			}
		})
	}
	var conn *pgx.Conn
	repeat(70*time.Millisecond, func(r *rand.Rand) {
		conn = o.writeOrder(ctx, conn, anyOf(r, ordinaryWrite(r), loggedTransaction(ordinaryWrite(r), paymentWrite(r))))
	})
	for _, n := range o.nodes {
		at := *n.installation // a failover changes the original
		queue, err := lanternist.New(lanternist.Config{URL: at.base, HTTP: client, Token: at.credential})
		check(o.t, err)
		repeat(100*time.Millisecond, func(*rand.Rand) { o.pull(ctx, queue.Queue("work")) })
		repeat(400*time.Millisecond, func(*rand.Rand) { o.pullPayments(ctx, queue) })
		for range 4 / len(o.nodes) {
			repeat(30*time.Millisecond, func(r *rand.Rand) { o.read(at, anyOf(r, o.callers...), r) })
		}
	}
}

// writeOrder runs a statement, and returns the connection for the next one. A failover may interrupt it.
func (o *rollout) writeOrder(ctx context.Context, conn *pgx.Conn, sql string) *pgx.Conn {
	o.writing.Lock()
	defer o.writing.Unlock()
	if conn == nil || conn.IsClosed() {
		var err error
		if conn, err = pgx.Connect(ctx, o.primaryURL); err != nil {
			return nil
		}
		o.t.Cleanup(func() { o.stopTraffic(); conn.Close(context.Background()) })
	}
	if _, err := conn.Exec(ctx, sql); err == nil {
		o.count(countedWrites)
	} else if !conn.IsClosed() && ctx.Err() == nil {
		o.t.Errorf("%s: %v", sql, err)
	}
	return conn
}

// read makes a random request, and judges the answer.
func (o *rollout) read(at installation, b buyer, r *rand.Rand) {
	id := anyOf(r, r.IntN(allOrders), companies*r.IntN(lastingOrders/companies)+anyOf(r, append([]int{0}, b.companies...)...))
	path := anyOf(r, orderLists[0], orderLists[1], "order/"+strconv.Itoa(id), anyOf(r, "order/"+strconv.Itoa(id), "product/1"))
	at.credential = b.key
	began := o.model.now()
	a, err := at.ask(http.MethodGet, "/v1/views/"+path, nil)
	allowed := o.model.since(began)
	switch {
	case err != nil: // the daemon is dead
		o.count("no answer")
	case a.status == http.StatusServiceUnavailable && !bytes.Contains(a.body, []byte(neverAccepted)):
		o.count("503")
	case !o.options.alone && a.status == http.StatusGatewayTimeout && ofTakeOver.Match(a.body):
		o.count("504 during a take-over")
	default:
		if err := o.judgeAnswer(b, path, a, allowed); err != nil {
			o.t.Errorf("%s GET %s/v1/views/%s for the companies %v, while %+v is allowed: %v\n%d %s",
				stamp(), at.base, path, b.companies, allowed, err, a.status, a.body)
		} else if a.status == http.StatusOK && b.companies != nil && path != "product/1" {
			o.count(countedReads)
			if o.releasing.Load() {
				o.count(countedReadsBetween)
			}
		}
	}
}

func (o *rollout) judgeAnswer(b buyer, path string, a answer, allowed allowance) error {
	id, notOne := strconv.Atoi(strings.TrimPrefix(path, "order/"))
	switch {
	case bytes.Contains(a.body, []byte(neverAccepted)):
		return errors.New("no accepted file has this field")
	case notOne == nil && a.status == http.StatusNotFound && bytes.Contains(a.body, []byte("document_not_found")):
		return o.model.judge(b, []int{id}, nil, allowed)
	case a.status != http.StatusOK:
		return errors.New("the status is wrong")
	case path == "product/1":
		return nil
	case notOne == nil:
		return o.model.judge(b, []int{id}, []orderDocument{{strconv.Itoa(id), a.body}}, allowed)
	}
	var page struct{ Documents []orderDocument }
	if err := json.Unmarshal(a.body, &page); err != nil {
		return err
	}
	all := make([]int, allOrders)
	for id := range all {
		all[id] = id
	}
	return o.model.judge(b, all, page.Documents, allowed)
}

// pull takes messages from the queue. Those whose acknowledgement fails come again.
func (o *rollout) pull(ctx context.Context, q *lanternist.Queue) {
	messages, err := q.Pull(ctx, lanternist.PullOptions{Limit: 1000, Wait: time.Second})
	for _, m := range messages {
		o.receive("queue", o.worker, m.Event)
	}
	if len(messages) > 0 {
		err = q.Ack(ctx, messages...)
	}
	if err != nil {
		o.count("failed pulls")
	}
}

// ServeHTTP is the webhook.
func (o *rollout) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if body, err := io.ReadAll(r.Body); err != nil { // the daemon was killed
		w.WriteHeader(http.StatusServiceUnavailable)
	} else {
		o.receive("webhook", o.hook, lanternist.Event{Type: r.Header.Get("Ce-Type"), Offset: r.Header.Get("Ce-Offset"), Data: body})
	}
}

// receive judges an event, and applies it to a copy. Only a failover, which may take the journal's end, explains a gap.
func (o *rollout) receive(consumer string, to *documentCopy, e lanternist.Event) {
	var err error
	if e.Type == "gap" && o.counted(stepFailover) > 0 {
		o.count("gaps")
		err = removeOrdersBefore(to, e.Offset)
	} else {
		var d orderDocument
		if err = json.Unmarshal(e.Data, &d); err == nil {
			err = o.model.judgeEvent(d)
		}
		o.count(countedEvents)
		to.apply(e.Data)
	}
	if err != nil {
		o.t.Errorf("%s the %s gets %s %s: %v", stamp(), consumer, e.Type, e.Data, err)
	}
}

// removeOrdersBefore does what a receiver must do at a gap. The daemon then sends all documents again.
func removeOrdersBefore(c *documentCopy, offset string) error {
	version, err := strconv.ParseUint(offset, 10, 64)
	c.mu.Lock()
	defer c.mu.Unlock()
	for order := range allOrders {
		if id := strconv.Itoa(order); c.versions[id] < version {
			c.versions[id] = version
			delete(c.documents, id)
		}
	}
	return err
}

// listAfter returns a list that reflects a position. It must be one that the model allows.
func (o *rollout) listAfter(n *node, b buyer, path, token string) []orderDocument {
	o.t.Helper()
	var page struct{ Documents []orderDocument }
	o.eventually(func() error {
		a, err := n.withCredential(b.key).ask(http.MethodGet, "/v1/views/"+path+"&wait=2s&after="+token, nil)
		if err != nil || a.status >= http.StatusInternalServerError {
			return errors.Join(err, fmt.Errorf("%s at node %s: %d %s", path, n.name, a.status, a.body))
		}
		if err := o.judgeAnswer(b, path, a, o.model.since(o.model.now())); err != nil {
			o.t.Fatalf("%s %s at node %s for the companies %v: %v\n%d %s", stamp(), path, n.name, b.companies, err, a.status, a.body)
		}
		return json.Unmarshal(a.body, &page)
	})
	return page.Documents
}

// settle stops the writes. The view must then equal the source, the copies must equal the view, all callers must
// get their orders, and no event may wait.
func (o *rollout) settle() {
	o.writing.Lock()
	defer o.writing.Unlock()
	token := o.position()
	var view []orderDocument
	for _, n := range o.nodes {
		for _, path := range orderLists {
			for _, b := range o.callers {
				view = o.listAfter(n, b, path, token)
			}
			o.compareWithSource(view) // the last caller gets all orders
		}
	}
	selected := map[string]string{}
	for _, d := range o.listAfter(o.nodes[0], o.callers[len(o.callers)-1], orderLists[0], token) {
		fields, err := d.fields()
		check(o.t, err)
		if o.files.selects(fields[o.files.status]) {
			selected[d.ID] = string(d.Document)
		}
	}
	o.worker.await(nil, selected)
	o.hook.await(nil, selected)
	o.settlePayments()
	o.awaitQuery(`SELECT count(*) = 0 FROM pg_tables WHERE CASE WHEN schemaname = 'lanternist_views'
		THEN query_to_xml(format('TABLE lanternist_views.%I', tablename), true, false, '')::text LIKE '%` + neverAccepted + ` of%' END`)
}

func (o *rollout) compareWithSource(view []orderDocument) {
	o.t.Helper()
	conn := o.database.Conn(o.t.Context())
	defer conn.Close(o.t.Context())
	var got []string
	for _, d := range view {
		fields, err := d.fields()
		check(o.t, err)
		got = append(got, fmt.Sprintln(d.ID, fields[o.files.owner], fields[o.files.status], fields["total"], fields["note"]))
	}
	var equal bool
	var want []string
	check(o.t, conn.QueryRow(o.t.Context(), fmt.Sprintf(`SELECT rows @> $1 AND rows <@ $1, rows FROM (SELECT array_agg(
		concat_ws(' ', id, org_%d, status, total, coalesce(note, '<nil>')) || E'\n') AS rows FROM orders) o`, o.files.stored), got).Scan(&equal, &want))
	if !equal {
		o.t.Fatalf("the view has\n%s\nand the source has\n%s", got, want)
	}
}

// eventually is devstack.Eventually, but ends the test as soon as a reader has failed.
func (o *rollout) eventually(try func() error) {
	o.t.Helper()
	devstack.Eventually(o.t, reachWithin, func() error {
		if o.t.Failed() {
			o.t.FailNow()
		}
		for _, n := range o.running() {
			n.last.alive()
		}
		return try()
	})
}

// stamp returns the time as the daemon's log has it.
func stamp() string { return time.Now().UTC().Format("15:04:05.000") }
