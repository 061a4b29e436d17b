package queue

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/testplan"
)

const modelAttempts = 2

// job is a message of the model.
type job struct {
	id, key, lease string
	until          time.Time
	failures       int
}

func (j *job) dead() bool { return j.failures == modelAttempts }

// model is a queue as one list. Each step acts on both the model and the real queue, and compares the answers.
type model struct {
	*world
	random *rand.Rand
	jobs   []*job
	leases []string        // all that were ever given
	owners map[string]*job // by lease
}

// TestModel runs random steps. LANTERNIST_QUEUE_STEPS sets their number.
func TestModel(t *testing.T) {
	seed, count := testplan.Seed(t), 2000
	if n, err := strconv.Atoi(os.Getenv("LANTERNIST_QUEUE_STEPS")); err == nil {
		count = n
	}
	w := newWorld(t, Config{Attempts: modelAttempts}, relay.Rules{})
	m := &model{world: w, random: rand.New(rand.NewPCG(seed, 1)), owners: map[string]*job{}}
	steps := []func(){m.stepAdd, m.stepPull, m.stepPull, m.stepAck, m.stepAck, m.stepNack, m.stepExtend, m.stepTime, m.stepLetter, m.stepRestart}
	for range count {
		steps[m.random.IntN(len(steps))]()
		m.compare()
	}
	for len(m.jobs) > 0 {
		steps[1+m.random.IntN(len(steps)-1)]()
		m.compare()
	}
	m.wantEmpty()
}

func (m *model) ofKey(key string) []*job {
	return slices.DeleteFunc(slices.Clone(m.jobs), func(j *job) bool { return j.key != key })
}

func (m *model) drop(j *job) { m.jobs = slices.DeleteFunc(m.jobs, func(o *job) bool { return o == j }) }

func (m *model) seconds() time.Duration { return time.Duration(1+m.random.IntN(9)) * time.Second }

func (m *model) stepAdd() {
	var keys []string
	for n := m.random.IntN(5); n > 0 && len(m.jobs) < 40; n-- {
		keys = append(keys, fmt.Sprint("key", m.random.IntN(6)))
		m.jobs = append(m.jobs, &job{id: fmt.Sprint("e", len(m.written)+len(keys)), key: keys[len(keys)-1]})
	}
	if keys != nil {
		m.publish(keys...)
	}
}

func (m *model) stepPull() {
	limit, lease := 1+m.random.IntN(6), m.seconds()
	var want []*job
	for _, first := range m.jobs {
		all := m.ofKey(first.key)
		if all[0] != first || first.dead() || first.until.After(m.now) {
			continue
		}
		want = append(want, first)
		for i := 1; i < len(all) && first.failures+all[i].failures == 0; i++ {
			want = append(want, all[i])
		}
	}
	want = want[:min(limit, len(want))]
	got, err := m.Pull(m.t.Context(), limit, lease)
	if err != nil || len(got) != len(want) {
		m.t.Fatalf("pulled %d messages, want %d: %v", len(got), len(want), err)
	}
	for i, j := range want {
		j.lease, j.until = got[i].LeaseID, m.now.Add(lease)
		if m.idOf(got[i]) != j.id || got[i].Attempt != j.failures+1 || !got[i].Expires.Equal(j.until) {
			m.t.Fatalf("pulled %s in attempt %d until %v, want %+v", m.idOf(got[i]), got[i].Attempt, got[i].Expires, j)
		}
		m.leases, m.owners[j.lease] = append(m.leases, j.lease), j
	}
}

// request calls the queue with some recent leases in any order, and calls act for the valid ones in the model.
func (m *model) request(most int, call func([]string) ([]RefusedLease, error), act func(*job) (code string)) {
	leases := slices.Clone(m.leases[max(0, len(m.leases)-10):])
	m.random.Shuffle(len(leases), func(a, b int) { leases[a], leases[b] = leases[b], leases[a] })
	leases = leases[:min(len(leases), 1+m.random.IntN(most))]
	got, want := map[string]string{}, map[string]string{}
	for _, lease := range leases {
		if j := m.owners[lease]; !slices.Contains(m.jobs, j) {
			want[lease] = Unknown
		} else if j.lease != lease {
			want[lease] = Expired
		}
	}
	for _, j := range slices.Clone(m.jobs) {
		if slices.Contains(leases, j.lease) {
			if code := act(j); code != "" {
				want[j.lease] = code
			}
		}
	}
	refused, err := call(leases)
	for _, r := range refused {
		got[r.LeaseID] = r.Code
	}
	if err != nil || !maps.Equal(got, want) {
		m.t.Fatalf("refused %v, want %v: %v", got, want, err)
	}
}

func (m *model) stepAck() {
	m.request(10, func(l []string) ([]RefusedLease, error) { return m.Ack(m.t.Context(), l) }, func(j *job) string {
		if m.ofKey(j.key)[0] != j {
			return OutOfOrder
		}
		m.drop(j)
		return ""
	})
}

func (m *model) failJob(j *job, delay time.Duration) {
	all := m.ofKey(j.key)
	for _, later := range all[slices.Index(all, j):] {
		if later.lease != "" {
			later.lease, later.until = "", time.Time{}
		}
	}
	if j.failures++; !j.dead() {
		j.until = m.now.Add(delay)
	}
}

func (m *model) stepNack() {
	delay := m.seconds() - time.Second
	m.request(4, func(l []string) ([]RefusedLease, error) { return m.Nack(m.t.Context(), l, &delay, "") }, func(j *job) string {
		m.failJob(j, delay)
		return ""
	})
}

func (m *model) stepExtend() {
	lease := m.seconds()
	m.request(4, func(l []string) ([]RefusedLease, error) { return m.Extend(m.t.Context(), l, lease) }, func(j *job) string {
		for _, other := range m.ofKey(j.key) {
			if other.lease != "" {
				other.until = m.now.Add(lease)
			}
		}
		return ""
	})
}

func (m *model) stepTime() {
	m.now = m.now.Add(m.seconds() / 2)
	for _, j := range m.jobs {
		if j.lease != "" && !j.until.After(m.now) {
			m.failJob(j, 0)
		}
	}
}

func (m *model) stepLetter() {
	letters := m.letters()
	if len(letters) == 0 {
		return
	}
	l := letters[m.random.IntN(len(letters))]
	j := m.jobs[slices.IndexFunc(m.jobs, func(j *job) bool { return strings.HasPrefix(l.DocumentID, j.id+"#") })]
	if m.random.IntN(3) > 0 {
		must(m.t, m.Redrive(m.t.Context(), []deadletter.Letter{l}))
		j.failures = 0
		return
	}
	_, err := m.stores.Letters.Discard(m.t.Context(), l.ID)
	must(m.t, err)
	m.drop(j)
}

// stepRestart also repeats the last events, as a projector with an older checkpoint does.
func (m *model) stepRestart() {
	m.restart()
	must(m.t, m.Handle(m.t.Context(), m.written[max(0, len(m.written)-20):]))
}

func (m *model) compare() {
	must(m.t, m.maintain())
	var waiting, leased, held, dead int
	for _, j := range m.jobs {
		switch {
		case j.lease != "":
			leased++
		case m.ofKey(j.key)[0].dead():
			held++
		default:
			waiting++
		}
		if j.dead() {
			dead++
		}
	}
	if s := m.Stats(); s.Waiting != waiting || s.Leased != leased || s.Held != held || len(m.letters()) != dead {
		m.t.Fatalf("%+v with %d letters, want %d waiting, %d leased, %d held, %d letters", s, len(m.letters()), waiting, leased, held, dead)
	}
}
