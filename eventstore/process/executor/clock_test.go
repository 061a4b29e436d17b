package executor

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

const (
	day   = 24 * time.Hour
	fired = "SELECT split_part(data ->> 'timer', '/', 1) FROM lanternist.events WHERE type = 'process.fired' ORDER BY position"
)

// week returns the definition of order_fulfilment.
func week() string {
	_, text, _ := strings.Cut(examples, "---\n")
	return text
}

// Each timer fires once, and not half an hour before its time, with a crash on every day.
func TestTimersOverThirtyDays(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	r.send(2, "order.confirmed")
	due := map[int]string{2: "2d 2d", 5: "5d 5d", 7: "7d", 29: "14d"}
	arrives := map[int]string{6: "payment.received", 15: "stock.reserved"}
	want := ""
	for n := 1; n <= 30; n++ {
		r.pass(day - 30*time.Minute)
		r.settle()
		r.expect(want, fired)
		r.pass(30 * time.Minute)
		r.tick()
		r.crash()
		r.settle()
		want = strings.TrimSpace(want + " " + due[n])
		r.expect(want, fired)
		if arrives[n] != "" {
			r.send(2, arrives[n])
		}
	}
	r.is("1", "failed", process.Undone)
	r.is("2", "waiting_for_shipment", process.Stuck)
	r.ask("2", "resume", "")
	if at := r.is("2", "waiting_for_shipment", process.Running); at.Due().Sub(at.Since) != 14*day {
		t.Errorf("resume set the timers %v", at.Timers)
	}
	r.expect("shipments", books)
}

func TestClockJumps(t *testing.T) {
	r := newRig(t, week())
	r.send(1, "order.confirmed")
	r.pass(2*day - 45*time.Minute)
	r.settle()
	for _, jump := range []time.Duration{time.Hour, -time.Hour, -time.Hour, time.Hour} { // each is corrected
		r.ahead += jump
		r.settle()
		r.pass(2 * time.Minute)
		r.settle()
		r.expect("", fired)
		if !r.x.metrics.suspended.Load() {
			t.Fatalf("a jump of %v is not reported", jump)
		}
	}
	r.pass(40 * time.Minute)
	r.settle()
	r.expect("2d", fired)
	r.ahead -= time.Hour // the time of the timer passes a second time
	r.settle()
	r.pass(2 * time.Hour)
	r.settle()
	r.expect("2d", fired)
}

// An order that was placed during a long downtime gets the full time limit for its first call.
func TestLateDecisionLeavesTheStepItsTime(t *testing.T) {
	r := newRig(t, strings.Replace(examples, "lock:", "#", 1))
	r.Send(1, "order.submitted")
	r.Exec("UPDATE lanternist.events SET recorded_at = recorded_at - interval '3 hours'")
	r.decide()
	r.settle()
	r.is("1", "ship", process.Running)
}

func TestSlowQueryIsNoJump(t *testing.T) {
	at := time.Now()
	if jump := (reading{at, at.Add(2 * time.Minute), at.Add(5 * time.Minute)}).jump(reading{at, at, at}); jump != 0 {
		t.Errorf("jump of %v", jump)
	}
}

// Four clocks fire timers that are due at once. LANTERNIST_TIMERS sets their number.
func TestManyTimersAtOnce(t *testing.T) {
	total := cmp.Or(os.Getenv("LANTERNIST_TIMERS"), "1200")
	r := newRig(t, week())
	n, err := strconv.Atoi(total)
	r.must(err)
	r.Exec("SELECT shop.send(n, 'order.confirmed') FROM generate_series(1, $1) n", n)
	r.decide()
	var clocks sync.WaitGroup
	for range 4 {
		clocks.Go(func() {
			for handled := 1; handled > 0; {
				if err := r.Pool.QueryRow(t.Context(), "SELECT lanternist.fire('order_fulfilment', now() + '3 days', 100)").Scan(&handled); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	clocks.Wait()
	r.settle()
	r.expect(total+"/"+total+" "+total+"/"+total,
		"SELECT count(*) || '/' || count(DISTINCT stream) FROM lanternist.events WHERE type IN ('process.fired', 'payment.reminded') GROUP BY type")
}
