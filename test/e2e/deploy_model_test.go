package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The model of TestGeneratedDeployments. An order belongs to the same company in all releases, and a buyer works for the
// same companies. Only the ids of the companies change: each release gives a company the id that another one had.
const (
	companies     = 5  // order n belongs to the company n % companies
	paidOrders    = 10 // the orders below this id are always paid, so each filter selects them
	lastingOrders = 25 // those below this id always exist
	allOrders     = 35 // the others come and go

	neverAccepted = "salary" // a field of files that are not applied, and a part of its values
)

// buyer is an end user.
type buyer struct {
	*claimant
	companies []int
}

// owns reports whether the buyer may read an order. Without companies, the caller has the API token.
func (b buyer) owns(order int) bool {
	return b.companies == nil || slices.Contains(b.companies, order%companies)
}

// buyersSchema returns the tables that no release changes. The daemon's views do not read staff.
func buyersSchema(buyers []buyer) string {
	sql := fmt.Sprintf(`CREATE TYPE progress AS ENUM ('open', 'paid', 'shipped', 'refunded');
CREATE TABLE orders (id int PRIMARY KEY, kind text NOT NULL DEFAULT 'any', status progress NOT NULL DEFAULT 'paid',
	total numeric(10, 2) NOT NULL DEFAULT 19.99, note text, private text DEFAULT '%s of 90000');
INSERT INTO orders (id) SELECT generate_series(0, %d);
CREATE TABLE products (id int PRIMARY KEY, name text);
INSERT INTO products VALUES (1, 'lamp');
CREATE TABLE people (id uuid PRIMARY KEY);
CREATE TABLE staff (person uuid, company int, PRIMARY KEY (person, company));`, neverAccepted, lastingOrders-1)
	for _, b := range buyers {
		sql += fmt.Sprintf("INSERT INTO people VALUES ('%s');", b.claims["id"])
		for _, company := range b.companies {
			sql += fmt.Sprintf("INSERT INTO staff VALUES ('%s', %d);", b.claims["id"], company)
		}
	}
	return sql
}

// ordinaryWrite returns a statement of the application. A new order copies the company's ids from a lasting one.
func ordinaryWrite(r *rand.Rand) string {
	passing := lastingOrders + r.IntN(allOrders-lastingOrders)
	switch r.IntN(6) {
	case 0:
		return fmt.Sprintf(`INSERT INTO orders SELECT (jsonb_populate_record(o, '{"id": %d}')).* FROM orders o WHERE id = %d ON CONFLICT DO NOTHING`,
			passing, passing%companies)
	case 1:
		return fmt.Sprintf("DELETE FROM orders WHERE id = %d", passing)
	case 2, 3:
		return fmt.Sprintf("UPDATE orders SET status = '%s' WHERE id = %d", anyOf(r, "open", "paid", "shipped", "refunded"), paidOrders+r.IntN(allOrders-paidOrders))
	}
	return fmt.Sprintf("UPDATE orders SET total = %d.%02d, note = %s WHERE id = %d", r.IntN(1000), r.IntN(100), anyOf(r, "NULL", "'gift'", "'für Zoë'"), r.IntN(allOrders))
}

func anyOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func otherThan(r *rand.Rand, last string, choices ...string) string {
	return anyOf(r, slices.DeleteFunc(choices, func(s string) bool { return s == last })...)
}

// shopRelease is a version of the files, with its migrations.
type shopRelease struct {
	number                   int
	stored                   int    // the release that has added the column and the table with the ids
	wide                     bool   // the ids are of the type bigint
	claimsView, claim, owner string // the rule compares the field owner with the claim
	status, alsoSelected     string // the consumers want the orders whose field status is paid, or alsoSelected
	payments                 paymentNames
}

var firstRelease = shopRelease{claimsView: "member", claim: "orgs", owner: "org", status: "status", alsoSelected: "shipped", payments: firstPaymentNames}

// next returns the following release. If sameAccess is set, rules and claims keep their texts.
func (s shopRelease) next(r *rand.Rand, sameAccess, rewrites bool) shopRelease {
	s.number++
	if s.wide = rewrites && !s.wide; !rewrites {
		s.stored = s.number
	}
	if !sameAccess {
		s.claim, s.owner = otherThan(r, s.claim, "orgs", "teams", "spaces"), anyOf(r, "org", "team", "space")
		s.claimsView = anyOf(r, "member", "account")
	}
	change := r.IntN(4)
	if change&1 != 0 {
		s.status = otherThan(r, s.status, "status", "state", "phase")
	}
	if change&2 != 0 {
		s.alsoSelected = otherThan(r, s.alsoSelected, "shipped", "refunded")
	}
	return s
}

// rewrites reports whether the release gives the columns of the one before it other ids.
func (s shopRelease) rewrites() bool { return s.stored != s.number }

// addSQL and the following methods return migrations. Each statement commits by itself, and they may run in any order.
func (s shopRelease) addSQL() []string {
	return []string{
		fmt.Sprintf("ALTER TABLE orders ADD org_%d integer", s.number),
		fmt.Sprintf("CREATE TABLE seats_%d (person uuid, org integer, PRIMARY KEY (person, org))", s.number),
	}
}

func (s shopRelease) fillSQL() []string {
	return []string{
		fmt.Sprintf("INSERT INTO seats_%d SELECT person, (company + %[1]d) %% %d FROM staff", s.number, companies),
		fmt.Sprintf("LOCK orders IN EXCLUSIVE MODE; UPDATE orders SET org_%d = (id + %[1]d) %% %d", s.number, companies),
	}
}

func (s shopRelease) rewriteSQL() []string {
	rewrite := func(table, column string) string {
		return fmt.Sprintf("ALTER TABLE %s ALTER %s TYPE %s USING (%[2]s + 1) %% %[4]d", table, column, ifElse(s.wide, "bigint", "integer"), companies)
	}
	return []string{rewrite(fmt.Sprint("seats_", s.stored), "org"), rewrite("orders", fmt.Sprint("org_", s.stored))}
}

func (s shopRelease) dropSQL() []string {
	return []string{fmt.Sprintf("ALTER TABLE orders DROP org_%d", s.stored), fmt.Sprintf("DROP TABLE seats_%d", s.stored)}
}

// views returns the files of the views, by name. No release changes product.
func (s shopRelease) views() map[string]string {
	return map[string]string{
		"order": fmt.Sprintf(`view: order
from: orders
cache: {lookups: [kind]}
postgres:
access: [{rule: own, rows: {%[2]s: user.%[3]s}, fields: all}]
fields:
  release: {cel: "'%[1]d'"}
  %[2]s: {column: org_%[5]d}
  %[4]s: {column: status}
  kind:
  total:
  note:
`, s.number, s.owner, s.claim, s.status, s.stored),
		s.claimsView: fmt.Sprintf("view: %s\nfrom: people\ncache: {}\nfields: {%s: {many: seats_%d, on: {person: id}, value: org}}\n", s.claimsView, s.claim, s.stored),
		"product":    "view: product\nfrom: products\ncache: {}\nfields: [name]\naccess: [{rule: all, rows: all, fields: all}]\n",
	}
}

// configuration fills the places that a template has for the claims and the consumers.
func (s shopRelease) configuration(template string) string {
	return strings.NewReplacer("<view>", s.claimsView, "<claim>", s.claim, "<status>", s.status, "<selected>", s.alsoSelected).Replace(s.payments.fill(template))
}

func (s shopRelease) selects(status any) bool { return status == "paid" || status == s.alsoSelected }

// orderDocument is a document of the view order, in an answer or an event.
type orderDocument struct {
	ID       string
	Document json.RawMessage
}

// fields returns the values of the document. Numbers keep their digits.
func (d orderDocument) fields() (fields map[string]any, err error) {
	decoder := json.NewDecoder(strings.NewReader(string(d.Document)))
	decoder.UseNumber()
	return fields, decoder.Decode(&fields)
}

// allowance is what readers may get at some time.
type allowance struct {
	oldest, newest int // of the releases
}

// shopModel knows what the test has done to the daemon. It is safe for concurrent use.
type shopModel struct {
	mu       sync.Mutex
	releases []shopRelease
	history  []allowance
}

func (m *shopModel) add(s shopRelease) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.releases = append(m.releases, s)
}

// allow changes the allowance. It must grow before the step that needs it, and shrink after the step that ends it.
func (m *shopModel) allow(change func(*allowance)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	a := m.history[len(m.history)-1]
	change(&a)
	m.history = append(m.history, a)
}

// now returns the moment for since.
func (m *shopModel) now() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.history) - 1
}

// since returns all that was allowed from a moment on.
func (m *shopModel) since(moment int) allowance {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := m.history[moment]
	for _, a := range m.history[moment:] {
		all = allowance{min(all.oldest, a.oldest), max(all.newest, a.newest)}
	}
	return all
}

// releaseOf returns the allowed release that has made a document. The document must have exactly its fields.
func (m *shopModel) releaseOf(d orderDocument, a allowance) (shopRelease, error) {
	fields, err := d.fields()
	if err != nil {
		return shopRelease{}, err
	}
	number, err := strconv.Atoi(fmt.Sprint(fields["release"]))
	if err != nil || number < a.oldest || number > a.newest {
		return shopRelease{}, fmt.Errorf("order %s is of release %v, which is not in force", d.ID, fields["release"])
	}
	m.mu.Lock()
	s := m.releases[number]
	m.mu.Unlock()
	want := slices.Sorted(slices.Values([]string{"release", s.owner, s.status, "kind", "total", "note"}))
	if got := slices.Sorted(maps.Keys(fields)); !slices.Equal(got, want) {
		return s, fmt.Errorf("order %s has the fields %q, want %q", d.ID, got, want)
	}
	return s, nil
}

// judge returns an error unless one release grants exactly these documents, of those whose ids were asked for.
func (m *shopModel) judge(b buyer, asked []int, documents []orderDocument, a allowance) error {
	got, releases := map[int]bool{}, map[int]bool{}
	for _, d := range documents {
		id, err := strconv.Atoi(d.ID)
		if err != nil || !b.owns(id) {
			return fmt.Errorf("order %s belongs to another company", d.ID)
		}
		s, err := m.releaseOf(d, a)
		if err != nil {
			return err
		}
		got[id], releases[s.number] = true, true
	}
	if len(releases) > 1 {
		return fmt.Errorf("the answer mixes the releases %v", slices.Sorted(maps.Keys(releases)))
	}
	for _, id := range asked {
		if id < lastingOrders && b.owns(id) && !got[id] {
			return fmt.Errorf("order %d is missing", id)
		}
	}
	return nil
}

// judgeEvent returns an error unless an accepted filter explains an event. Events may arrive late.
func (m *shopModel) judgeEvent(d orderDocument) error {
	id, err := strconv.Atoi(d.ID)
	switch {
	case err != nil:
		return fmt.Errorf("the event names no order: %w", err)
	case d.Document == nil && id < paidOrders:
		return fmt.Errorf("order %d is removed, although each filter selects it", id)
	case d.Document == nil:
		return nil
	}
	s, err := m.releaseOf(d, m.since(0))
	if err != nil {
		return err
	}
	fields, err := d.fields()
	if fields[s.status] == "open" {
		return fmt.Errorf("order %d is sent, although no filter selects it", id)
	}
	return err
}
