package executor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// newPipelineRig returns a rig with one leased SQL step for each word, in that order. The word decides how the step ends.
func newPipelineRig(t *testing.T, words ...string) *rig {
	t.Helper()
	r := newRig(t, `{process: p, start: begun, key: data.order_id, steps: [{one: {sql: {function: shop.act, with: {id: key}}, undo: none}}]}`)
	r.Exec(`CREATE TABLE shop.words (id text, word text);
		CREATE TABLE shop.seen (id text, instance text, xact xid8, once int UNIQUE DEFERRABLE INITIALLY DEFERRED);
		INSERT INTO shop.seen (once) VALUES (1);
		CREATE FUNCTION shop.act(id text) RETURNS void LANGUAGE plpgsql AS $$
		DECLARE word text := (SELECT w.word FROM shop.words w WHERE w.id = act.id);
		BEGIN
			INSERT INTO shop.seen VALUES (id, current_setting('lanternist.instance'), pg_current_xact_id(), CASE word WHEN 'conflict' THEN 1 END);
			CASE word
				WHEN 'raise' THEN RAISE 'sold out';
				WHEN 'wait' THEN PERFORM pg_advisory_xact_lock(1);
				WHEN 'disconnect' THEN PERFORM pg_terminate_backend(pg_backend_pid()), pg_advisory_xact_lock(1);
				ELSE NULL;
			END CASE;
		END $$`)
	for n, word := range words {
		r.Exec(fmt.Sprintf("INSERT INTO shop.words VALUES ('%d', '%s')", n+1, word))
		r.Send(n+1, "begun")
	}
	r.decide()
	r.lease()
	slices.SortFunc(r.calls, func(a, b *call) int { return strings.Compare(a.stream, b.stream) })
	return r
}

// pipe makes the leased calls in one pipeline, checks the classes of their outcomes, and stores these. A loaded machine
// can defer any step, so it repeats steps that were deferred unexpectedly.
func (r *rig) pipe(want ...class) {
	r.t.Helper()
	for len(r.calls) > 0 {
		calls, wanted := r.calls, want
		r.calls, want = nil, nil
		for n, o := range r.x.callPipeline(r.t.Context(), calls) {
			switch {
			case o.class == wanted[n]:
				r.must(r.x.finish(r.t.Context(), calls[n], o))
			case o.class == deferred && r.x.slow.has("shop.act"):
				r.calls, want = append(r.calls, calls[n]), append(want, wanted[n])
			default:
				r.t.Fatalf("%s: %+v, want %s", calls[n].stream, o, wanted[n])
			}
		}
	}
}

// holdLock holds the lock that some steps wait for, until the returned function is called.
func (r *rig) holdLock() (release func()) {
	r.t.Helper()
	tx, err := r.Pool.Begin(r.t.Context())
	r.must(err)
	_, err = tx.Exec(r.t.Context(), "SELECT pg_advisory_xact_lock(1)")
	r.must(err)
	return func() { r.must(tx.Rollback(r.t.Context())) }
}

const pipelineResults = "SELECT concat(stream, ':', type, ':', data ->> 'attempt') FROM lanternist.events WHERE data ? 'attempt' ORDER BY stream"

func TestEachStepOfAPipelineHasItsTransaction(t *testing.T) {
	r := newPipelineRig(t, "work", "raise", "work", "conflict", "work", "work")
	r.Exec("DELETE FROM lanternist.pending WHERE stream = 'p-5'")
	r.pipe(answered, refused, answered, refused, obsolete, answered)
	r.expect("1:p-1 3:p-3 6:p-6", "SELECT id || ':' || instance FROM shop.seen WHERE id IS NOT NULL ORDER BY id")
	r.expect("3", "SELECT count(DISTINCT xact) FROM shop.seen")
	r.expect("p-1:process.answered:1 p-2:process.refused:1 p-3:process.answered:1 p-4:process.refused:1 p-6:process.answered:1", pipelineResults)
}

func TestSlowStepLeavesThePipeline(t *testing.T) {
	r := newPipelineRig(t, "work", "wait", "work")
	calls := r.calls
	if groups := r.x.group(calls, 1); len(groups) != 1 {
		t.Fatalf("%d groups, want 1", len(groups))
	}
	release := r.holdLock()
	r.pipe(answered, deferred, answered)
	release()
	if groups := r.x.group(calls, 1); len(groups) != len(calls) {
		t.Errorf("%d groups after a slow step, want each call alone", len(groups))
	}
	r.settle()
	r.expect("1 2 3", "SELECT id FROM shop.seen WHERE id IS NOT NULL ORDER BY id")
	r.expect("p-1:process.answered:1 p-2:process.answered:1 p-3:process.answered:1", pipelineResults)
}

func TestLostConnectionCostsOnlyTheRunningStepAnAttempt(t *testing.T) {
	r := newPipelineRig(t, "work", "disconnect", "work")
	defer r.holdLock()()
	r.pipe(answered, failed, deferred)
	r.expect("1", "SELECT id FROM shop.seen WHERE id IS NOT NULL")
	r.expect("p-2:1 p-3:0", "SELECT stream || ':' || attempt FROM lanternist.pending WHERE kind = 'call' ORDER BY stream")
}

func TestMissingFunctionBlocksOnlyItsStep(t *testing.T) {
	r := newPipelineRig(t, "work", "work", "work")
	r.calls[1].SQL.Function = "shop.missing"
	r.pipe(answered, blocked, answered)
	r.expect("1 3", "SELECT id FROM shop.seen WHERE id IS NOT NULL ORDER BY id")
}

func TestGroupsGiveWorkToAllWorkers(t *testing.T) {
	r := newPipelineRig(t, "work")
	step, other := r.calls[0], &call{}
	for _, test := range []struct {
		steps, others, workers int
		want                   []int
	}{
		{steps: 2, workers: 2, want: []int{1, 1}},
		{steps: 5, workers: 2, want: []int{3, 2}},
		{steps: 20, workers: 2, want: []int{8, 8, 4}},
		{steps: 2, others: 2, workers: 1, want: []int{2, 1, 1}},
		{others: 1, workers: 2, want: []int{1}},
	} {
		var sizes []int
		for _, group := range r.x.group(append(slices.Repeat([]*call{other}, test.others), slices.Repeat([]*call{step}, test.steps)...), test.workers) {
			sizes = append(sizes, len(group))
		}
		if !slices.Equal(sizes, test.want) {
			t.Errorf("%+v: groups of %v", test, sizes)
		}
	}
}
