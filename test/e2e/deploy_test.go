package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestGeneratedDeployments deploys releases that move rules and claims to new ids, between edits that are never applied,
// refused files, kills, lost slots, failovers, emptied sinks and open reports. All daemons also restart between the
// statements of migrations, with the new files on their disks. End users and consumers read throughout:
//
//   - Each answer is what one release grants as a whole, or a 503. While no node serves a view, it may be a 504.
//   - No consumer gets a false removal, and its copy equals the view after each release.
//   - A field that no accepted file has appears nowhere.
//   - Each event of a row or a rule arrives, is a dead letter, or is covered by a gap. It waits only during a release,
//     which renames or drops what the consumers and the rule read. No other event arrives.
//   - A report sees all rows of one release.
//   - Each apply ends.
//
// The name of a run has its seed. LANTERNIST_SEED repeats the steps, but not their timing.
func TestGeneratedDeployments(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	first := testplan.Seed(t)
	for seed := first; seed < first+testplan.Size[uint64](3, 10); seed++ {
		for _, alone := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s-%d", ifElse(alone, "alone", "cluster"), seed), func(t *testing.T) {
				t.Parallel()
				o := startRollout(t, seed, alone)
				for round := range rolloutRounds() {
					o.playRound(round)
				}
				o.finish()
			})
		}
	}
}

func rolloutRounds() int { return testplan.Size(1, 4) }

// rollout is a deployment that goes through releases.
type rollout struct {
	gapCluster
	r                *rand.Rand
	primary, standby *devstack.Server
	template         string // of the configuration; see shopRelease.configuration

	files     shopRelease    // that the team has checked out
	edited    string         // the step that has changed them since, or ""
	filled    int            // the last release whose backfill has run
	prepared  bool           // a preparation is certainly stored
	applied   string         // the configuration of the last apply
	outdated  map[*node]bool // the nodes that were started with another one
	disturbed bool           // since the last release was complete

	owesStepDown  bool
	paymentsTable string // its name in the source

	model        *shopModel
	callers      []buyer // the last one has the API token
	worker, hook *documentCopy
	consumers    []*paymentConsumer
	releasing    atomic.Bool
	traffic      sync.WaitGroup
	stopTraffic  func()

	writing    sync.Mutex // is held by each write, and guards primaryURL
	primaryURL string

	counting sync.Mutex
	counts   map[string]int
}

const rolloutConsumers = `events:
  consumers:
    work: {view: order, when: "data.document.<status> in ['paid', '<selected>']", queue: {lease: 2s, attempts: 100}}
    hook: {view: order, pattern: {data: {document: {<status>: [paid, <selected>]}}}, to: {webhook: %q, mode: binary}}
`

func startRollout(t *testing.T, seed uint64, alone bool) *rollout {
	o := &rollout{
		r: rand.New(rand.NewPCG(seed, ifElse[uint64](alone, 0, 1))), primary: devstack.PostgresServer(t, servers.PostgresOptions{}),
		files: firstRelease, outdated: map[*node]bool{}, counts: map[string]int{},
		model:  &shopModel{releases: []shopRelease{firstRelease}, history: []allowance{{}}},
		worker: newDocumentCopy(t, ""), hook: newDocumentCopy(t, ""),
		consumers: newPaymentConsumers(t), paymentsTable: firstPaymentNames.table,
	}
	var claimants []*claimant
	for i, own := range [][]int{{0}, {1}, {2, 4}} {
		c := &claimant{key: access.NewKey(), claims: map[string]any{"id": fmt.Sprintf("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1%d", i)}}
		claimants, o.callers = append(claimants, c), append(o.callers, buyer{c, own})
	}
	database := o.primary.Database()
	database.Exec(slices.Concat([]string{buyersSchema(o.callers), paymentsSchema(rolloutRounds())}, o.files.addSQL(), o.files.fillSQL())...)
	o.callers = append(o.callers, buyer{claimant: &claimant{key: invoicesToken}})
	o.standby, o.primaryURL = o.primary.Standby(t), database.URL()
	receiver := httptest.NewServer(o)
	t.Cleanup(receiver.Close)

	columns, placement := anyOf(o.r, "columns: all", "columns: used"), anyOf(o.r, "", "views: {order: b}")
	t.Logf("seed %d, with %s; %s", seed, columns, ifElse(alone, "alone", "cluster: "+placement))
	o.testCluster = installCluster(t, clusterOptions{
		alone: alone, database: database, tables: []string{"public.*"}, settings: []string{columns, "schema_check: 500ms"}, section: placement,
		more:        claimantsSection(t, claimants...) + fmt.Sprintf(rolloutConsumers, receiver.URL) + paymentSettings(o.consumers),
		environment: []string{"TOKEN=" + invoicesToken},
	})
	o.template = strings.NewReplacer("http: {", `http: {token: "${TOKEN}", `, "claims: {", "claims_from: {view: <view>, claims: [<claim>]}, claims: {").
		Replace(string(o.configurationFile()))
	o.applied = o.files.configuration(o.template)
	for _, n := range o.nodes {
		n.credential = invoicesToken
	}
	o.restoreFiles()
	o.start()
	o.startTraffic()
	o.settle()
	return o
}

func (o *rollout) count(what string) {
	o.counting.Lock()
	defer o.counting.Unlock()
	o.counts[what]++
}

func (o *rollout) counted(what string) int {
	o.counting.Lock()
	defer o.counting.Unlock()
	return o.counts[what]
}

// step logs and counts a step. It ends the test if a reader has failed.
func (o *rollout) step(kind, detail string) {
	o.t.Helper()
	if o.t.Failed() {
		o.t.FailNow()
	}
	o.t.Log(stamp(), kind, detail)
	o.count(kind)
}

// move is a part of a release.
type move struct {
	do        func(inside func())
	isCommand bool // do runs inside, unless it is nil, beside its command
	calm      bool // no disturbance may come before it
	migrates  bool // it comes after a preparation, and is a statement or the apply
	before    []func()
	inside    func()
}

// The ways to deploy a release. All but the last are: --prepare, migrations, apply.
const (
	wayReported  = iota // a report is open during the apply
	wayEmptied          // both sinks lose their documents
	wayRewritten        // the migrations rewrite the ids in place
	wayLate             // migrations, apply, rollback, apply
	releaseWays
)

// planRelease returns the moves from one release to the next.
func (o *rollout) planRelease(way int, from, to shopRelease) (moves []move) {
	plain := func(do func()) move { return move{do: func(func()) { do() }} }
	checkOut := func(s shopRelease) move { return plain(func() { o.releasing.Store(true); o.checkOut(s) }) }
	migration := func(kind string, statements []string) (moves []move) {
		for _, i := range o.r.Perm(len(statements)) {
			moves = append(moves, move{do: func(func()) { o.migrate(kind, statements[i]) }, migrates: way != wayLate})
		}
		return moves
	}
	expand, drop := slices.Concat(migration(stepAdd, to.addSQL()), migration(stepFill, to.fillSQL())), migration(stepDrop, from.dropSQL())
	apply := move{do: o.apply, isCommand: true, migrates: way != wayLate}
	beforeApply, afterApply := o.planPayments(from.payments, to.payments, way != wayLate)
	switch way {
	case wayReported:
		apply.do, apply.isCommand = o.applyDuringReport, false
	case wayRewritten:
		expand, drop = migration(stepRewrite, to.rewriteSQL()), nil
		expand[1].before = anyOf(o.r, nil, []func(){o.restartAll})
	case wayLate: // a recovery or a failover after the switch can make the earlier generation unusable
		from.payments = to.payments // a rollback takes no migration back
		moves = slices.Concat(expand, beforeApply, []move{
			plain(func() { o.filled = to.number }), checkOut(to), {do: o.apply, calm: true}, {do: func(func()) { o.rollBack(from) }, calm: true},
		})
		moves = slices.Concat(moves, anyOf(o.r, nil, []move{checkOut(from), apply, checkOut(to)}), []move{apply}, drop, afterApply)
		return append(moves, plain(o.completeRelease))
	}
	early := anyOf(o.r, len(drop), o.r.IntN(len(drop)+1))
	moves = slices.Concat(expand, beforeApply, drop[:early], []move{apply})
	if way == wayEmptied {
		for _, empty := range []func(){o.emptyRedis, o.emptyPostgres} {
			m := &moves[anyOf(o.r, len(moves)-1, o.r.IntN(len(moves)))]
			m.before = append(m.before, empty)
		}
	}
	for i := range drop[early:] {
		drop[early+i].migrates = false
	}
	return slices.Concat([]move{checkOut(to), {do: o.prepare, isCommand: true}}, moves, drop[early:], afterApply, []move{plain(o.completeRelease)})
}

func (o *rollout) completeRelease() {
	o.releasing.Store(false)
	if o.owesStepDown {
		o.stepDown()
	}
	o.settle()
	o.disturbed = false
}

// playRound deploys four releases, with each kind of step.
func (o *rollout) playRound(round int) {
	if round > 0 {
		o.standby, o.disturbed = o.primary.Standby(o.t), true
	}
	order, abandoned := o.r.Perm(releaseWays), o.r.IntN(releaseWays)
	var moves []move
	last := o.files
	sameAccess := anyOf(o.r, wayReported, wayEmptied)
	changes := o.r.Perm(paymentMigrations)
	for _, way := range order {
		next := last.next(o.r, way == sameAccess || way >= wayRewritten && o.r.IntN(2) == 0, way == wayRewritten)
		next.payments = last.payments.next(o.r, changes[way])
		o.model.add(next)
		if way == abandoned {
			moves = append(moves, move{do: o.prepareDraft})
		}
		moves, last = append(moves, o.planRelease(way, last, next)...), next
	}
	o.planDisturbances(moves)
	for _, m := range moves {
		for _, disturb := range m.before {
			disturb()
		}
		m.do(m.inside)
		o.pause(anyOf(o.r, 50*time.Millisecond, 600*time.Millisecond))
	}
}

// planDisturbances puts two disturbances inside commands, and the others between moves. Most of those follow an edit.
// It also restarts all daemons at two places between a preparation and its apply.
func (o *rollout) planDisturbances(moves []move) {
	for _, i := range slices.DeleteFunc(o.r.Perm(len(moves)), func(i int) bool { return !moves[i].migrates })[:2] {
		moves[i].before = append(moves[i].before, o.restartAll)
	}
	kinds := []func(){o.kill, o.kill, o.loseSlot, o.loseSlot, o.failOver}
	if !o.options.alone {
		kinds = append(kinds, o.stepDown)
	}
	edits := []func(){o.writeDraft, o.applyRefused, o.writeDraft}
	inside := 2
	for _, k := range o.r.Perm(len(kinds)) {
		disturb := func() { o.disturbed = true; kinds[k]() }
		for _, i := range o.r.Perm(len(moves)) {
			if m := &moves[i]; inside > 0 && m.isCommand && m.inside == nil {
				m.inside, inside = disturb, inside-1
				break
			} else if inside == 0 && !m.calm {
				edit := edits[:min(1, len(edits))]
				m.before, edits = slices.Concat(m.before, edit, []func(){disturb, func() { o.pause(2 * time.Second) }}), edits[len(edit):]
				break
			}
		}
	}
}

// finish fails if the run has shown too little.
func (o *rollout) finish() {
	o.stopTraffic()
	least := map[string]int{countedReads: 200, countedReadsBetween: 100, countedEvents: 100, countedWrites: 100}
	for _, kind := range []string{
		stepFiles, stepPrepare, stepAbandoned, stepApply, stepRollback, stepAdd, stepFill, stepDrop, stepRewrite,
		stepDraft, stepRefused, stepKill, stepLostSlot, stepFailover, stepInside, stepRestart, stepEmptyRedis, stepEmptyPostgres, stepReport,
	} {
		least[kind] = 1
	}
	if !o.options.alone {
		least[stepStepDown] = 1
	}
	o.finishPayments(least)
	o.t.Log(o.counts)
	for what, want := range least {
		if o.counts[what] < want {
			o.t.Errorf("%s: %d, want at least %d", what, o.counts[what], want)
		}
	}
}
