package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/eventstore/decider"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

type goOrder struct {
	ID     int    `json:"order_id"`
	Charge string `json:"id"`
}

// goSaga reserves, charges and waits for a receipt. Order 3 has no time for it. With bug, order 4 panics.
func goSaga(bug bool) *decider.Process[goOrder] {
	return &decider.Process[goOrder]{
		Name: "in_go", Start: "opened", On: []string{"signed"},
		Key: func(in decider.Input) (string, error) {
			var o goOrder
			err := json.Unmarshal(in.Data, &o)
			return fmt.Sprint(o.ID), err
		},
		Decide: func(state string, o *goOrder, in decider.Input) (m decider.Move, err error) {
			if state == "" || state == "charging" {
				err = json.Unmarshal(in.Data, o)
			}
			with, body := map[string]any{"order_id": o.ID}, map[string]string{"reference": fmt.Sprint(o.ID)}
			switch {
			case in.Type == "signed" && state != "waiting":
				m.Keep = true
			case state == "":
				m = decider.Move{To: "reserving", Do: decider.SQL("shop.reserve", with), Undo: decider.SQL("shop.release", with)}
			case bug && o.ID == 4:
				panic("a bug")
			case state == "reserving":
				m = decider.Move{To: "charging", Do: decider.HTTP("payments", http.MethodPost, "/charges", body), Undo: decider.HTTP("payments", http.MethodPost, "/refunds", body)}
			case state == "charging":
				m = decider.Move{To: "waiting", After: map[string]time.Duration{"deadline": (time.Duration(o.ID-3) * time.Hour).Abs()}}
			case in.Timer == "deadline":
				m = decider.Move{To: decider.ToUndo, Reason: "late"}
			default:
				m = decider.Move{To: decider.ToCompleted, Do: decider.Emit("closed", o)}
			}
			return m, err
		},
	}
}

// runInGo runs a process in the test's program until stop is called.
func (s *sagas) runInGo(p *decider.Process[goOrder]) (runner *decider.Runner[goOrder], stop func()) {
	s.t.Helper()
	client, err := lanternist.New(lanternist.Config{URL: s.base})
	if err == nil {
		runner, err = p.Open(s.t.Context(), decider.RunnerConfig{Pool: s.Pool, Daemon: client, Log: slog.New(slog.NewTextHandler(s.t.Output(), nil)),
			Services: map[string]decider.Service{"payments": {URL: s.URL}}})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := runner.Run(ctx); !errors.Is(err, context.Canceled) {
			s.t.Errorf("Run returned %v", err)
		}
	})
	s.t.Cleanup(running.Wait)
	return runner, func() {
		cancel()
		running.Wait()
	}
}

func TestSagaInGo(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	d := s.start()
	d.ready()
	runner, stop := s.runInGo(goSaga(true))
	is := func(key, want string) {
		t.Helper()
		devstack.Eventually(t, readyWithin, func() error {
			at, err := runner.Load(t.Context(), key)
			books := s.Text("SELECT action FROM shop.books WHERE order_id = $1 ORDER BY n", key)
			if got := at.Status + ", " + at.Data.Charge + ", " + books; err == nil && got != want {
				return fmt.Errorf("%s is %q (%s), want %q", key, got, at.Reason, want)
			}
			return err
		})
	}
	s.Exec("INSERT INTO shop.faults VALUES (2, 'charges', 'refused')")
	s.Send(1, "opened", "signed")
	s.Exec("SELECT shop.send(n, 'opened') FROM generate_series(2, 4) n")
	is("1", "completed, c1, reserve charges")
	is("2", "undone, , reserve release")
	is("3", "undone, c3, reserve charges refunds release")
	is("4", "stuck, , reserve")
	stop()

	s.Send(4, "signed") // while the program does not run
	runner, _ = s.runInGo(goSaga(false))
	if err := runner.Ask(t.Context(), "4", decider.Request{Action: "resume", Why: "corrected"}); err != nil {
		t.Fatal(err)
	}
	is("4", "completed, c4, reserve charges")
	s.returns(d, "in_go-1 in_go-4", "SELECT stream FROM lanternist.events WHERE type = 'closed' ORDER BY 1")
}
