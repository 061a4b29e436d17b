package e2e

import (
	"fmt"

	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

// judge stops the writes, and checks queue, process, documents, journal and archive. No view may have a new generation,
// except those in rebuilt. The nodes keep running. It returns the figures of the checks.
func (r *drill) judge(rebuilt ...string) string {
	r.t.Helper()
	r.silence()
	jobs := int(r.inserted.Load())
	r.judgeQueue(jobs)
	if wrong := r.wrongEffects(jobs); wrong != "" {
		r.t.Errorf("of %d jobs, these have other effects than one of each step: %s", jobs, wrong)
	}
	r.judgeGenerations(rebuilt)
	compared := r.compare(func(view string) string { return r.truth[view] })
	for sink, read := range r.sinks() {
		parts := &findings{place: sink + ", documents"}
		r.ledger.rows(sink, heldDocuments(parts, read("ledger"))).report(r.t)
		parts.report(r.t)
	}
	r.judgeJournal()
	r.judgeArchive()
	r.wrong()
	var answers int64
	for _, readers := range r.readers {
		for _, reader := range readers {
			answers += reader.answers.Load()
		}
	}
	return fmt.Sprintf("%d documents compared; so far %d transactions, %d jobs, %d reads with a token and %d without",
		compared, r.audit.compared, jobs, answers, r.plain.Load())
}

// judgeQueue waits until all jobs were delivered and the queue is empty. The workers report messages that return.
func (r *drill) judgeQueue(jobs int) {
	r.t.Helper()
	devstack.Eventually(r.t, reachWithin, func() error {
		if seen, _ := r.jobs.counts(); seen != jobs {
			return fmt.Errorf("%d jobs have arrived, want %d", seen, jobs)
		}
		return r.leader().shows("/v1/queues", `"waiting":0,"leased":0,"held":0`)
	})
}

// wrongEffects waits until the processes of some jobs have ended. It lists the jobs whose steps did not take effect
// exactly once.
func (c *testCluster) wrongEffects(jobs int) (wrong string) {
	c.t.Helper()
	conn := c.database.Conn(c.t.Context())
	defer conn.Close(c.t.Context())
	devstack.Eventually(c.t, reachWithin, func() error {
		var ended int
		check(c.t, conn.QueryRow(c.t.Context(), "SELECT count(*) FROM lanternist.events WHERE type = 'process.ended'").Scan(&ended))
		if ended != jobs {
			return fmt.Errorf("%d processes have ended, want %d", ended, jobs)
		}
		return nil
	})
	check(c.t, conn.QueryRow(c.t.Context(), `SELECT coalesce(string_agg(format('%s: %s', id, steps), '; '), '')
		FROM jobs LEFT JOIN (SELECT job, string_agg(step, ' ' ORDER BY step) AS steps FROM effects GROUP BY job) e ON job = id
		WHERE steps IS DISTINCT FROM 'charge reserve'`).Scan(&wrong))
	return wrong
}

// judgeGenerations waits for all projectors, and checks that only some views were built again.
func (r *drill) judgeGenerations(rebuilt []string) {
	r.t.Helper()
	now := r.reach()
	for _, view := range rebuilt {
		for sink := range r.sinks() {
			r.generations[view+"."+sink] = now[view+"."+sink]
		}
	}
	for projector, was := range r.generations {
		if now[projector] != was {
			r.t.Errorf("%s was built again: it has generation %d, and had %d", projector, now[projector], was)
		}
	}
	r.generations = now
	for _, p := range r.leader().status().Projectors {
		if p.Parked > 0 {
			r.t.Errorf("%s has %d dead letters", p.Projector, p.Parked)
		}
	}
}

// judgeJournal reads the new batches of the journal, and compares all of its transactions with the audit's.
func (r *drill) judgeJournal() {
	r.t.Helper()
	r.walk.t = r.t
	r.eachBatchFrom(r.lastBatch+1, func(b *journal.Batch) {
		r.walk.batch(b)
		r.lastBatch = b.Sequence
	})
	if r.walk.open {
		r.t.Fatalf("the journal ends inside of transaction %d", r.walk.tx.xid)
	}
	r.audit.collect()
	r.audit.match(r.audit.seen, r.walk.all, r.walk.split)
}

// judgeArchive archives the whole journal, and verifies the archive.
func (r *drill) judgeArchive() {
	r.t.Helper()
	devstack.Eventually(r.t, reachWithin, func() error { return r.leader().succeeds("journal", "archive") })
	var v verifiedJournal
	r.leader().journalCommand(0, &v, "verify")
	if v.Files == 0 || v.Last < r.lastBatch || len(v.Damage) > 0 {
		r.t.Errorf("verified %+v, want no damage in %d batches", v, r.lastBatch)
	}
}

// finish stops all nodes in order. It then reads the whole journal again, and compares it with the ledger's record.
func (r *drill) finish() {
	r.t.Helper()
	r.silence()
	for _, n := range r.running() {
		n.stop()
	}
	r.wrong()
	r.ledger.history(r.ledgerHistory()).report(r.t)
}
