package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	lanternist "github.com/lanternist/lanternist/client"
)

// The model of the events in TestGeneratedDeployments. Releases change the names in the table of payments, but not which
// changes a consumer wants. A trigger logs each change in its own transaction, in a schema that is not captured.

// paymentNames are the names that the files of a release have.
type paymentNames struct {
	table, amount string
	currency      int // they read the column currency_N. Those with lower numbers are dropped
}

var firstPaymentNames = paymentNames{table: "payments", amount: "amount"}

// What a release does to the payments.
const (
	renamesColumn = iota
	renamesTable
	dropsColumn
	changesAll
	paymentMigrations
)

// next returns the names of the following release. An earlier name can return.
func (p paymentNames) next(r *rand.Rand, change int) paymentNames {
	if change == renamesColumn || change == changesAll {
		p.amount = otherThan(r, p.amount, "amount", "gross", "price")
	}
	if change == renamesTable || change == changesAll {
		p.table = otherThan(r, p.table, "payments", "charges", "receipts")
	}
	if change == dropsColumn || change == changesAll {
		p.currency++
	}
	return p
}

// fill puts the names into a text.
func (p paymentNames) fill(text string) string {
	return strings.NewReplacer("<payments>", p.table, "<amount>", p.amount, "<currency>", fmt.Sprint("currency_", p.currency)).Replace(text)
}

// paymentRule fails for a payment of 0 parts.
const paymentRule = `event: payment.booked
on: {public.<payments>: [insert, update]}
when: after.<currency> == 'EUR' && after.state != 'open'
data: {change: after.change, id: after.id, state: after.state, amount: after.<amount>, memo: after.memo, percent: 100 / after.parts}
`

// paymentFilter fails for a reference that is no number.
const paymentFilter = `types: [<payments>.created, <payments>.updated], when: "data.after.<currency> == 'EUR' && data.after.state == 'paid' ` +
	`&& data.after.<amount> >= 100 && int(data.after.reference) > 0"`

// paymentsSchema returns the tables for some rounds of releases. The application writes to a view, which follows renames.
func paymentsSchema(rounds int) string {
	var currencies string
	for n := range 2*rounds + 1 {
		currencies += fmt.Sprintf(", currency_%d text NOT NULL DEFAULT 'EUR'", n)
	}
	return `CREATE SCHEMA model;
CREATE SEQUENCE model.numbers;
CREATE TYPE payment_state AS ENUM ('open', 'paid', 'refunded');
CREATE TABLE payments (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), change bigint NOT NULL DEFAULT nextval('model.numbers'),
	state payment_state NOT NULL, amount numeric(10, 2) NOT NULL, memo text, parts int NOT NULL, reference text NOT NULL` + currencies + `);
CREATE VIEW model.payments AS SELECT id, change, state, amount, memo, parts, reference FROM payments;
CREATE TABLE model.changes (change bigint PRIMARY KEY, type text, written jsonb, payment jsonb, began pg_lsn, ended pg_lsn);
CREATE INDEX ON model.changes (change) WHERE ended IS NULL;
CREATE FUNCTION model.log() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
	INSERT INTO model.changes SELECT p.change, TG_TABLE_NAME || CASE TG_OP WHEN 'INSERT' THEN '.created' ELSE '.updated' END,
		to_jsonb(NEW), to_jsonb(p), pg_current_wal_insert_lsn() FROM model.payments p WHERE p.id = NEW.id;
	RETURN NULL;
END $$;
CREATE TRIGGER log AFTER INSERT OR UPDATE ON payments FOR EACH ROW EXECUTE FUNCTION model.log()`
}

const (
	insertPayment = "INSERT INTO model.payments (state, amount, memo, parts, reference) VALUES "
	// surePayments has one that all consumers get, one for which the rule fails, and one for which the filter fails.
	surePayments = insertPayment + "('paid', 119.90, NULL, 1, '7'), ('paid', 250, 'gift', 0, '8'), ('paid', 100, NULL, 3, 'n/a')"
)

// paymentWrite returns a statement of the application. Expressions fail only for new payments.
func paymentWrite(r *rand.Rand) string {
	values := func(parts int, reference string) string {
		return fmt.Sprintf("'%s', %d.%02d, %s, %d, '%s'", anyOf(r, "open", "paid", "paid", "refunded"), r.IntN(500), r.IntN(100),
			anyOf(r, "NULL", "'rent'", "'für Zoë'"), parts, reference)
	}
	recent := fmt.Sprintf("id = (SELECT id FROM model.payments ORDER BY change DESC OFFSET %d LIMIT 1)", r.IntN(10))
	switch n := r.IntN(40); {
	case n == 0:
		return insertPayment + "(" + anyOf(r, values(0, "4711"), values(2, "n/a")) + ")"
	case n < 14:
		return insertPayment + "(" + values(1+r.IntN(12), "4711") + ")"
	case n < 22:
		return "DELETE FROM model.payments WHERE " + recent
	}
	return "UPDATE model.payments SET (change, state, amount, memo, parts, reference) = (nextval('model.numbers'), " +
		values(1+r.IntN(12), "815") + ") WHERE " + recent
}

// loggedTransaction returns a transaction, and a statement that logs a position after its commit.
func loggedTransaction(statements ...string) string {
	return "BEGIN;" + strings.Join(statements, ";") + `; COMMIT; UPDATE model.changes SET ended = pg_current_wal_insert_lsn()
		WHERE change IN (SELECT change FROM model.changes WHERE ended IS NULL FOR UPDATE SKIP LOCKED)`
}

// paymentChange is a committed insert or update.
type paymentChange struct {
	Type    string
	Written map[string]any // the row, with the names of that time
	Payment struct {
		ID, State, Reference string
		Change, Parts        int
		Amount               float64
		Memo                 any
	}
	Began, Ended pglogrepl.LSN // the commit lies between them
}

const selectPaymentChanges = `SELECT type, written, payment, began::text, coalesce(ended, pg_current_wal_insert_lsn())::text FROM model.changes ORDER BY change`

// paymentEvent is what a consumer gets of a change.
type paymentEvent struct {
	eventType string
	data      map[string]any // of a row event, only data.after
	fails     bool
}

// rowEvent is the model of paymentFilter. It returns nil for a change that is not selected.
func rowEvent(c *paymentChange) *paymentEvent {
	if c.Payment.State != "paid" || c.Payment.Amount < 100 {
		return nil
	}
	return &paymentEvent{c.Type, c.Written, c.Payment.Reference == "n/a"}
}

// bookedEvent is the model of paymentRule.
func bookedEvent(c *paymentChange) *paymentEvent {
	p := c.Payment
	if p.State == "open" {
		return nil
	}
	return &paymentEvent{"payment.booked", map[string]any{
		"change": float64(p.Change), "id": p.ID, "state": p.State, "amount": p.Amount, "memo": p.Memo, "percent": float64(100 / max(p.Parts, 1)),
	}, p.Parts == 0}
}

// paymentReceipts is all that a consumer has got.
type paymentReceipts struct {
	events  []lanternist.Event
	letters []string // the ids of the payments whose events were dead letters
}

// The fates of an event, and what else a verdict counts.
const (
	fateArrived = "arrived"
	fateLetter  = "dead letters"
	fateGap     = "covered by a gap"
	countedGaps = "gaps"
)

// verdict compares the receipts of a consumer with the changes.
type verdict struct {
	counts map[string]int
	open   []*paymentChange // their events have no fate yet
}

type positionRange struct{ from, to pglogrepl.LSN }

// judge returns the fates of the events that a model makes of the changes. It fails if the consumer has got another one.
func (got paymentReceipts) judge(changes []*paymentChange, model func(*paymentChange) *paymentEvent) (verdict, error) {
	wanted, failing := map[float64]*paymentEvent{}, map[string]bool{}
	for _, c := range changes {
		if e := model(c); e != nil && e.fails {
			failing[c.Payment.ID] = true
		} else if e != nil {
			wanted[float64(c.Payment.Change)] = e
		}
	}
	for _, id := range got.letters {
		if !failing[id] {
			return verdict{}, fmt.Errorf("payment %s has a dead letter, although no expression fails for it", id)
		}
	}
	arrived, gaps, err := got.read(wanted)
	v := verdict{counts: map[string]int{countedGaps: len(gaps)}}
	for _, c := range changes {
		switch e := model(c); {
		case e == nil:
		case arrived[float64(c.Payment.Change)]:
			v.counts[fateArrived]++
		case e.fails && slices.Contains(got.letters, c.Payment.ID):
			v.counts[fateLetter]++
		case slices.ContainsFunc(gaps, func(g positionRange) bool { return c.Ended > g.from && c.Began < g.to }):
			v.counts[fateGap]++
		default:
			v.open = append(v.open, c)
		}
	}
	return v, err
}

// read returns the numbers of the changes that have arrived, and the gaps. Each other event is an error.
func (got paymentReceipts) read(wanted map[float64]*paymentEvent) (arrived map[float64]bool, gaps []positionRange, err error) {
	arrived = map[float64]bool{}
	for _, e := range got.events {
		var data map[string]any
		if err := json.Unmarshal(e.Data, &data); err != nil {
			return nil, nil, fmt.Errorf("%s %s: %w", e.Type, e.Data, err)
		}
		if e.Type == "gap" {
			from, errFrom := pglogrepl.ParseLSN(fmt.Sprint(data["from"]))
			to, errTo := pglogrepl.ParseLSN(fmt.Sprint(data["to"]))
			if err := errors.Join(errFrom, errTo); err != nil || from == 0 {
				return nil, nil, errors.Join(err, fmt.Errorf("the gap %s names no time", e.Data))
			}
			if g := (positionRange{from, to}); !slices.Contains(gaps, g) {
				gaps = append(gaps, g)
			}
			continue
		}
		if after, ok := data["after"].(map[string]any); ok {
			data = after
		}
		change, _ := data["change"].(float64) // no change has the number 0
		if want := wanted[change]; want == nil || want.eventType != e.Type || !reflect.DeepEqual(want.data, data) {
			return nil, nil, fmt.Errorf("it has got %s %s, but the model has %+v", e.Type, e.Data, want)
		}
		arrived[change] = true
	}
	return arrived, gaps, nil
}

func TestJudgeOfPayments(t *testing.T) {
	t.Parallel()
	changes := make([]*paymentChange, 3) // the filter fails for the last one
	for i := range changes {
		c := &paymentChange{Type: "paid", Written: map[string]any{"change": float64(i + 1)}, Began: pglogrepl.LSN(2*i + 1), Ended: pglogrepl.LSN(2*i + 2)}
		c.Payment.ID, c.Payment.Change, c.Payment.State, c.Payment.Amount, c.Payment.Reference = fmt.Sprint(i+1), i+1, "paid", 100, ifElse(i == 2, "n/a", "7")
		changes[i] = c
	}
	one := func(eventType, data string) paymentReceipts {
		return paymentReceipts{events: []lanternist.Event{{Type: eventType, Data: []byte(data)}}}
	}
	for _, c := range []struct {
		got  paymentReceipts
		want string // the payments that are open
	}{
		{one("paid", `{"after": {"change": 1}}`), "23"},
		{one("gap", `{"from": "0/2", "to": "0/5"}`), "13"},
		{paymentReceipts{letters: []string{"3"}}, "12"},
		{paymentReceipts{letters: []string{"1"}}, "refused"},
		{one("gap", `{"from": "0/0", "to": "0/5"}`), "refused"},
		{one("other", `{"after": {"change": 1}}`), "refused"},
		{one("paid", `{"after": {"change": 1, "memo": null}}`), "refused"},
		{one("paid", `{"after": {"change": 3}}`), "refused"},
		{one("paid", `{"after": {"change": 4}}`), "refused"},
	} {
		v, err := c.got.judge(changes, rowEvent)
		var open string
		for _, change := range v.open {
			open += change.Payment.ID
		}
		if ifElse(err == nil, open, "refused") != c.want {
			t.Errorf("%+v leaves %q open, with the error %v; want %s", c.got, open, err, c.want)
		}
	}
}
