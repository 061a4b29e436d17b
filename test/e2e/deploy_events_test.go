package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
)

// The kinds of steps that concern the payments.
const (
	stepRenameColumn = "rename a column of events"
	stepRenameTable  = "rename a table of events"
	stepDropRead     = "drop a column of events"
	stepWaiting      = "consumers wait"
)

// paymentConsumer is a queue or a relay of the payments. It is safe for concurrent use.
type paymentConsumer struct {
	projector string
	settings  string
	model     func(*paymentChange) *paymentEvent

	mu  sync.Mutex
	got paymentReceipts
}

// newPaymentConsumers returns a queue and a webhook for the row events, and the same for the rule's events.
func newPaymentConsumers(t *testing.T) (all []*paymentConsumer) {
	add := func(name, selection string, model func(*paymentChange) *paymentEvent) {
		hook := &paymentConsumer{projector: "relay." + name + "_hook", model: model}
		receiver := httptest.NewServer(hook)
		t.Cleanup(receiver.Close)
		hook.settings = fmt.Sprintf("%s, to: {webhook: %q, mode: binary}", selection, receiver.URL)
		all = append(all, hook, &paymentConsumer{
			projector: "queue." + name + "_work", settings: selection + ", queue: {lease: 2s, attempts: 100}", model: model,
		})
	}
	add("rows", paymentFilter, rowEvent)
	add("booked", "types: [payment.booked]", bookedEvent)
	return all
}

// paymentSettings returns the lines that follow the other consumers in the configuration.
func paymentSettings(consumers []*paymentConsumer) (text string) {
	for _, c := range consumers {
		_, name, _ := strings.Cut(c.projector, ".")
		text += fmt.Sprintf("    %s: {%s}\n", name, c.settings)
	}
	return text + "  rules: [rules.yaml]\n"
}

func (c *paymentConsumer) receive(e lanternist.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.got.events = append(c.got.events, e)
}

// ServeHTTP is the webhook of a relay.
func (c *paymentConsumer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if body, err := io.ReadAll(r.Body); err != nil { // the daemon was killed
		w.WriteHeader(http.StatusServiceUnavailable)
	} else {
		c.receive(lanternist.Event{Type: r.Header.Get("Ce-Type"), Data: body})
	}
}

// pullPayments takes what the queues have. Messages whose acknowledgement fails come again.
func (o *rollout) pullPayments(ctx context.Context, from *lanternist.Client) {
	for _, c := range o.consumers {
		name, isQueue := strings.CutPrefix(c.projector, "queue.")
		if !isQueue {
			continue
		}
		messages, err := from.Queue(name).Pull(ctx, lanternist.PullOptions{Limit: 1000, Wait: 100 * time.Millisecond})
		for _, m := range messages {
			c.receive(m.Event)
		}
		if len(messages) > 0 {
			err = from.Queue(name).Ack(ctx, messages...)
		}
		if err != nil {
			o.count("failed pulls")
		}
	}
}

// writePayments commits payments that each consumer gets, and some for which it fails.
func (o *rollout) writePayments() { o.database.Exec(loggedTransaction(surePayments)) }

// planPayments returns the migrations of the payments that come before an apply, and those after it. Changes follow each
// of them. If a release has all kinds, the test also waits until the consumers do. That is certain only after the drop,
// because they can read a table that has got an earlier definition back.
func (o *rollout) planPayments(from, to paymentNames, prepared bool) (before, after []move) {
	hasAll := from.amount != to.amount && from.table != to.table
	add := func(moves *[]move, kind, action string) {
		*moves = append(*moves, move{migrates: prepared && moves == &before, do: func(func()) {
			o.migrate(kind, "ALTER TABLE "+o.paymentsTable+" "+action)
			if kind == stepRenameTable {
				o.paymentsTable = to.table
			}
			o.writePayments()
			if kind == stepDropRead && hasAll {
				o.awaitWaitingConsumers()
			}
		}})
	}
	if from.amount != to.amount {
		add(&before, stepRenameColumn, "RENAME "+from.amount+" TO "+to.amount)
	}
	if from.table != to.table {
		add(&before, stepRenameTable, "RENAME TO "+to.table)
	}
	if from.currency != to.currency {
		add(ifElse(hasAll, &before, anyOf(o.r, &before, &before, &after)), stepDropRead, from.fill("DROP <currency>"))
	}
	o.r.Shuffle(len(before), func(i, j int) { before[i], before[j] = before[j], before[i] })
	return before, after
}

// awaitWaitingConsumers waits until the status shows that all consumers of the payments wait.
func (o *rollout) awaitWaitingConsumers() {
	o.step(stepWaiting, "")
	o.eventually(func() error {
		var s status
		err := o.nodes[0].get("/v1/status", &s)
		states := map[string]string{}
		for _, p := range s.Projectors {
			states[p.Projector] = p.State
		}
		for _, c := range o.consumers {
			if states[c.projector] != "waiting" {
				err = errors.Join(err, fmt.Errorf("%s is %q, want waiting", c.projector, states[c.projector]))
			}
		}
		return err
	})
}

// discardLetters records and discards the dead letters of a consumer. The events that wait behind them must then arrive.
func (o *rollout) discardLetters(c *paymentConsumer) error {
	var page struct {
		Letters []struct {
			ID, Class, Reason string
			RetryAt           string `json:"retry_at"`
		}
	}
	at := o.nodes[0]
	if err := at.get("/v1/deadletters?projector="+c.projector, &page); err != nil {
		return err
	}
	for _, l := range page.Letters {
		if l.Class == "waiting" || l.RetryAt != "" {
			continue
		}
		var letter struct {
			Payload struct{ Key struct{ ID string } }
		}
		if err := at.get("/v1/deadletters/"+l.ID, &letter); err != nil {
			return err
		}
		if !strings.Contains(l.Reason, "division by zero") && !strings.Contains(l.Reason, "conversion") {
			o.t.Fatalf("%s has a dead letter of the payment %q: %s", c.projector, letter.Payload.Key.ID, l.Reason)
		}
		c.mu.Lock()
		c.got.letters = append(c.got.letters, letter.Payload.Key.ID)
		c.mu.Unlock()
		if a, err := at.ask(http.MethodDelete, "/v1/deadletters/"+l.ID, nil); err != nil || a.status >= http.StatusMultipleChoices {
			return errors.Join(err, fmt.Errorf("discard %s: %d %s", l.ID, a.status, a.body))
		}
	}
	return nil
}

// paymentChanges returns the log of the source.
func (o *rollout) paymentChanges() []*paymentChange {
	conn := o.database.Conn(o.t.Context())
	defer conn.Close(o.t.Context())
	rows, err := conn.Query(o.t.Context(), selectPaymentChanges)
	check(o.t, err)
	changes, err := pgx.CollectRows(rows, pgx.RowToAddrOfStructByPos[paymentChange])
	check(o.t, err)
	return changes
}

// verdictOn ends the test if a consumer has got what the model does not have, or a gap without a cause.
func (o *rollout) verdictOn(c *paymentConsumer, changes []*paymentChange) verdict {
	c.mu.Lock()
	got := c.got // its lists only grow
	c.mu.Unlock()
	v, err := got.judge(changes, c.model)
	if err != nil {
		o.t.Fatalf("%s %s: %v", stamp(), c.projector, err)
	}
	if v.counts[countedGaps] > 0 && o.counted(stepLostSlot)+o.counted(stepFailover) == 0 {
		o.t.Fatalf("%s %s has got a gap, although the slot was never lost", stamp(), c.projector)
	}
	return v
}

// settlePayments waits until no event waits. The caller has stopped the writes.
func (o *rollout) settlePayments() {
	o.writePayments()
	changes := o.paymentChanges()
	o.eventually(func() (err error) {
		for _, c := range o.consumers {
			err = errors.Join(err, o.discardLetters(c))
			if open := o.verdictOn(c, changes).open; len(open) > 0 {
				err = errors.Join(err, fmt.Errorf("%s lacks %d events, from %+v to %+v", c.projector, len(open), *open[0], *open[len(open)-1]))
			}
		}
		return err
	})
}

// finishPayments judges the last events, and adds what the run must have shown to least.
func (o *rollout) finishPayments(least map[string]int) {
	changes := o.paymentChanges()
	for _, c := range o.consumers {
		counts := o.verdictOn(c, changes).counts
		for what, want := range map[string]int{fateArrived: 20, fateLetter: 5, fateGap: 2, countedGaps: 1} {
			o.counts[c.projector+" "+what], least[c.projector+" "+what] = counts[what], want
		}
	}
	for _, kind := range []string{stepRenameColumn, stepRenameTable, stepDropRead, stepWaiting} {
		least[kind] = 1
	}
}
