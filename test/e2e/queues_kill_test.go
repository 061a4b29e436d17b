package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// jobOwners is the number of keys. Job n has the key n % jobOwners.
const jobOwners = 16

// jobChecker checks what competing workers receive.
type jobChecker struct {
	t          *testing.T
	mu         sync.Mutex
	jobs       map[string]int // by id of the event
	seen       map[int]bool
	acked      map[int]int // by job: its place among the confirmed acks, from 1
	duplicates int
}

func (c *jobChecker) counts() (seen, acked int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.seen), len(c.acked)
}

// received checks the messages of a pull that began after a number of confirmed acks.
func (c *jobChecker) received(messages []lanternist.Message, ackedBefore int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range messages {
		var key struct{ ID int }
		err := json.Unmarshal(m.Event.Key, &key)
		switch id := key.ID; {
		case err != nil:
			c.t.Error(err)
		case id > jobOwners && !c.seen[id-jobOwners]:
			c.t.Errorf("job %d came before job %d", id, id-jobOwners)
		case c.acked[id] > 0 && c.acked[id] <= ackedBefore:
			c.t.Errorf("job %d came again after its ack", id)
		case c.seen[id] && c.jobs[m.Event.ID] != id:
			c.t.Errorf("job %d came again with another id", id)
		case c.seen[id]:
			c.duplicates++
		}
		c.seen[key.ID], c.jobs[m.Event.ID] = true, key.ID
	}
}

func (c *jobChecker) confirmed(messages []lanternist.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range messages {
		id := c.jobs[m.Event.ID]
		if c.acked[id] > 0 {
			c.t.Errorf("two acks of job %d were accepted", id)
		}
		c.acked[id] = len(c.acked) + 1
	}
}

// work pulls messages until ctx ends. It returns some, abandons some, and acknowledges the others.
func (c *jobChecker) work(ctx context.Context, q *lanternist.Queue, random *rand.Rand) {
	pauses := backoff.New(backoff.Config{Max: 100 * time.Millisecond})
	for ctx.Err() == nil {
		_, acked := c.counts()
		messages, err := q.Pull(ctx, lanternist.PullOptions{Limit: 1 + random.IntN(6), Wait: 10 * time.Second})
		c.received(messages, acked)
		switch chance := random.IntN(100); {
		case err != nil:
			pauses.Wait(ctx)
		case chance == 0:
		case chance < 10:
			q.Nack(ctx, time.Millisecond, "", messages...)
		case q.Ack(ctx, messages...) == nil:
			c.confirmed(messages)
		}
	}
}

// TestQueueKilled kills the daemon while four workers compete. LANTERNIST_QUEUE_KILLS sets how often.
func TestQueueKilled(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	const jobsPerKill = 400
	random, kills := randomSource(t), testplan.Size(2, 4)
	if n, err := strconv.Atoi(os.Getenv("LANTERNIST_QUEUE_KILLS")); err == nil {
		kills = n
	}
	in, api := installQueue(t, "{types: {jobs.created: }, queue: {key: data.after.owner, lease: 2s, attempts: 1000, max_messages: 150}}", "")
	d := in.start()
	d.ready()
	c := &jobChecker{t: t, jobs: map[string]int{}, seen: map[int]bool{}, acked: map[int]int{}}
	ctx, cancel := context.WithCancel(t.Context())
	var workers sync.WaitGroup
	defer workers.Wait()
	defer cancel()
	seed := random.Uint64()
	for n := range uint64(4) {
		workers.Go(func() { c.work(ctx, api.Queue("work"), rand.New(rand.NewPCG(seed, n))) })
	}
	for before := 0; before < kills*jobsPerKill; before += jobsPerKill {
		in.database.Exec(fmt.Sprintf("INSERT INTO jobs SELECT n, n %% %d FROM generate_series(%d, %d) n", jobOwners, before+1, before+jobsPerKill))
		c.await(before + 1 + random.IntN(jobsPerKill/2))
		d.Kill()
		d = in.start()
		d.ready()
	}
	c.await(kills * jobsPerKill)
	devstack.Eventually(t, 3*time.Minute, func() error { return in.shows("/v1/queues", `"waiting":0,"leased":0,"held":0`) })
	d.stop() // with long polls in flight
	cancel()
	workers.Wait()
	t.Logf("%d jobs, %d kills, %d duplicates", len(c.seen), kills, c.duplicates)
}

func (c *jobChecker) await(jobs int) {
	devstack.Eventually(c.t, 5*time.Minute, func() error {
		if seen, _ := c.counts(); seen < jobs {
			return fmt.Errorf("%d jobs have arrived, want %d", seen, jobs)
		}
		return nil
	})
}
