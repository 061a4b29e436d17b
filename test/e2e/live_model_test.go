package e2e

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestLiveModel changes tasks at random while subscribers follow them, and disturbs both. After each step, every
// subscriber must have the documents of an SQL query and of an ordinary read. No subscriber may ever get a document that
// its caller could not see after some transaction.
//
// Each step runs once, or repeatedly for LANTERNIST_LIVE_FOR. LANTERNIST_SEED repeats the steps and the sequence of
// their transactions, but not their timing.
func TestLiveModel(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	length, err := time.ParseDuration(cmp.Or(os.Getenv("LANTERNIST_LIVE_FOR"), "0s"))
	check(t, err)
	for name, engines := range map[string]bool{"postgres": false, "redis and elasticsearch": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newLiveModel(t, engines)
			steps := 0
			for began := time.Now(); steps == 0 || time.Since(began) < length; {
				for _, i := range m.r.Perm(len(liveSteps)) {
					m.take(liveSteps[i])
					steps++
				}
			}
			m.daemons[len(m.daemons)-1].stop() // open streams must not delay this
			m.unsubscribe()
			m.keepsSecrets(m.daemons...)
			t.Logf("%d steps, %d puts and removes", steps, m.events)
		})
	}
}

// liveModel is a liveWorld with one daemon at a time.
type liveModel struct {
	*liveWorld
	r       *rand.Rand
	daemons []*daemon // the last one runs
}

func newLiveModel(t *testing.T, engines bool) *liveModel {
	users := newTaskUsers(t)
	m := &liveModel{liveWorld: newLiveWorld(t, users, users.install(t, engines, taskViews())), r: randomSource(t)}
	m.start()
	for _, caller := range taskCallers {
		for _, q := range taskQueries(m.r) {
			m.subscribe(&subscriber{taskQuery: q, caller: caller, at: m.in})
		}
	}
	m.subscribe(&subscriber{taskQuery: tasksByFilter("task", "id:*", "true"), caller: "ada", at: m.in, ticketFrom: m.in})
	m.settle(m.subscribers...)
	return m
}

func (m *liveModel) start() {
	d := m.in.start()
	m.daemons = append(m.daemons, d)
	d.ready()
}

// liveStep is something that happens between two pauses.
type liveStep struct {
	name string
	take func(*liveModel)
}

var liveSteps = slices.Concat(
	// Later writes can repair a wrong result, so these steps are short and frequent.
	slices.Repeat([]liveStep{
		{"writes", func(m *liveModel) { m.whileWriting(m.r, func() {}) }},
		{"reconnections", (*liveModel).reconnect},
		{"new subscriptions", (*liveModel).resubscribe},
	}, 3),
	[]liveStep{
		{"hidden fields", (*liveModel).changeHidden},
		{"dead letters", (*liveModel).parkAndRepair},
		{"truncate", (*liveModel).truncate},
		{"rebuild", (*liveModel).rebuild},
		{"new definition and rollback", (*liveModel).changeAndRollBack},
		{"kill", (*liveModel).kill},
	},
)

func (m *liveModel) take(step liveStep) {
	began := time.Now()
	defer func() { m.t.Logf("%s: %v", step.name, time.Since(began).Round(time.Millisecond)) }()
	step.take(m)
	m.readsOwnWrites(oneOf(m.r, m.subscribers...))
	m.settle(m.subscribers...)
	if m.t.Failed() {
		m.t.FailNow()
	}
}

// whileWriting commits random transactions while a function runs, and a few at least.
func (w *liveWorld) whileWriting(r *rand.Rand, run func()) {
	w.t.Helper()
	own := rand.New(rand.NewPCG(r.Uint64(), 0)) // the number of transactions must not change the later steps
	over, failed := make(chan struct{}), make(chan error, 1)
	go func() {
		conn := w.in.database.Conn(w.t.Context())
		defer conn.Close(w.t.Context())
		pace := time.NewTicker(20 * time.Millisecond)
		defer pace.Stop()
		for least := 5 + own.IntN(10); ; least-- {
			if least <= 0 {
				select {
				case <-over:
					failed <- nil
					return
				case <-pace.C:
				}
			}
			if err := w.states.commit(w.t.Context(), conn, changeTasks(own)...); err != nil {
				failed <- err
				return
			}
		}
	}()
	defer func() {
		close(over)
		check(w.t, <-failed)
	}()
	run()
}

// reconnect drops connections among writes. The clients resume with their last event id.
func (m *liveModel) reconnect() {
	m.whileWriting(m.r, func() {
		for _, s := range m.subscribers {
			if m.r.IntN(2) == 0 {
				s.client.Disconnect()
			}
		}
	})
}

// resubscribe replaces queries among writes, so that first reads meet running rounds.
func (m *liveModel) resubscribe() {
	m.whileWriting(m.r, func() {
		for _, s := range m.subscribers {
			if m.r.IntN(3) == 0 {
				s.taskQuery = oneOf(m.r, taskQueries(m.r)...)
				m.open(s, "")
			}
		}
	})
}

// changeHidden checks that members get no event for a change of only hidden fields.
func (m *liveModel) changeHidden() {
	repeated := func() (n int) {
		for _, s := range m.subscribers {
			n += s.client.State().Unchanged
		}
		return n
	}
	m.commit(fillTasks)
	m.settle(m.subscribers...)
	before := repeated()
	m.commit(fmt.Sprintf("UPDATE tasks SET secret = '%s %x'", hiddenMarker, m.r.Uint64()))
	m.settle(m.subscribers...)
	// A stream that has this change also has all events of the earlier one.
	m.commit(fmt.Sprintf("UPDATE tasks SET note = note || ' %x'", m.r.Uint32()))
	m.settle(m.subscribers...)
	if after := repeated(); after > before {
		m.t.Errorf("%d puts had no visible change", after-before)
	}
}

// parkAndRepair gives documents to another tenant in a change that fails, and then repairs them.
func (m *liveModel) parkAndRepair() {
	m.commit(fillTasks, fmt.Sprintf(`UPDATE tasks SET parts = 0, tenant = CASE tenant WHEN 'acme' THEN 'zenith' ELSE 'acme' END
		WHERE id <= %d AND id %% 3 = %d`, taskCount, m.r.IntN(3)))
	m.settle(m.subscribers...)
	m.commit("UPDATE tasks SET parts = 2 WHERE parts = 0")
}

func (m *liveModel) truncate() {
	m.commit("TRUNCATE " + oneOf(m.r, "tasks", "task_members", "tasks, task_members"))
	m.settle(m.subscribers...)
	m.commit(fillTasks)
	m.commit("TRUNCATE tasks", fillTasks, changeTask(m.r))
}

// A document can become a dead letter between the two generations of a switch, hence --allow-missing.
func (m *liveModel) rebuild() {
	view := oneOf(m.r, "task", "found")
	m.whileWriting(m.r, func() { m.in.want(m.t, 0, "live now", "rebuild", "--allow-missing", view) })
}

// changeAndRollBack changes every document without a change of a row. A client that resumes must get all of them.
func (m *liveModel) changeAndRollBack() {
	m.in.put("task", fmt.Sprintf(taskView, "task", "  extra: {cel: \"1\", as: none}\n"+taskSinks+taskRules))
	m.whileWriting(m.r, func() { m.in.want(m.t, 0, "Done", "apply", "--wait", "--allow-missing") })
	m.extra = true
	m.settle(m.subscribers...)
	m.whileWriting(m.r, func() { m.in.want(m.t, 0, "live now", "rebuild", "--rollback", "--allow-missing", "task") })
	m.extra = false
	m.settle(m.subscribers...)
	m.in.put("task", string(taskViews()["task"]))
	m.in.want(m.t, 0, "", "apply", "--wait")
}

// kill ends the daemon among writes. They continue while it is down, but not after its start.
func (m *liveModel) kill() {
	m.whileWriting(m.r, m.daemons[len(m.daemons)-1].Kill)
	m.start()
}
