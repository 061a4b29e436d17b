package process_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// record runs lines as play does, and returns the instance as the event store has it.
func record(t *testing.T, p *process.Process, lines string) *process.Recording {
	t.Helper()
	trial, r := process.NewTrial(p, time.Date(2025, 12, 31, 0, 0, 0, 0, time.UTC)), &process.Recording{Key: "1"}
	for line := range strings.SplitSeq(lines, "; ") {
		if typ, data, _ := strings.Cut(line, " "); slices.Contains(p.Types(), typ) {
			data = strings.TrimSuffix(`{"id": 1, `+data, ", ") + "}"
			r.Inputs = append(r.Inputs, process.Input{ID: "input-" + strconv.Itoa(trial.Inputs()+1), Type: typ, Time: trial.Now, Data: json.RawMessage(data)})
		}
		playOn(t, trial, line)
	}
	for n, h := range trial.History {
		r.Events = append(r.Events, eventstore.Recorded{Event: h.Event, Version: int64(n + 1)})
		if process.IsInput(h.Type) {
			r.Inputs = append(r.Inputs, process.Input{ID: trial.History[n+1].CausationID, Type: h.Type, Time: h.Time, Data: h.Data})
		}
	}
	return r
}

// TestRecordedInstances makes the decisions of instances again, and runs the tests that are written from them.
func TestRecordedInstances(t *testing.T) {
	for _, c := range []struct{ definition, lines string }{
		{approving, `begun; approved; reserved; answer reserve; answer invoice {"id": "i7"}`},
		{approving, "begun; delay reserve; pass 1h; refuse reserve"},
		{declining, `begun "total": 10; answer charge {"status": "declined", "error": {"message": "no"}}`},
		{declining, `begun "total": 10; answer charge {"status": "paid", "id": "1", "amount": 9}`},
		{conditional, `begun "n": 0; answer ship; shipped`},
		{booking, bookingBegun + "car.booked; answer hotel; answer flight; answer pay"},
		{booking, bookingBegun + "delay flight; refuse hotel; refuse flight"},
		{booking, bookingBegun + "refuse hotel"},
		{travelling, departure("begun", "2026-01-11") + "; pass 5h; " + departure("rebooked", "2026-01-05") + "; pass 100h; answer check_in; boarded"},
		{travelling, departure("begun", "2026-01-01") + "; pass 0s; answer check_in; pass 24h"},
		{reminding, departure("begun", "2026-01-03") + "; pass 50h; " + departure("rebooked", "2026-01-05") + "; pass 50h"},
	} {
		p := parsed(t, strings.Replace(c.definition, `"'ch_' + answer.id"`, "answer.id", 1))
		r := record(t, p, c.lines)
		if got, err := p.Retrial(r); err != nil || got.Compared == 0 || got.Skipped > 0 || got.Differences != nil {
			t.Errorf("%s: %+v, %v", c.lines, got, err)
		}
		text, err := p.AsTest(r)
		if err == nil {
			_, err = runTest(t, strings.Replace(c.definition, `"'ch_' + answer.id"`, "answer.id", 1), text)
		}
		if err != nil {
			t.Errorf("%s: %v\n%s", c.lines, err, text)
		}
	}
}

func TestRetrialOfConditionsAndTimes(t *testing.T) {
	for _, c := range []struct{ definition, old, with, lines, want string }{
		{declining, "< state.total", "< 5", `begun "total": 10; answer charge {"status": "paid", "id": "1", "amount": 9}`, "ended as completed"},
		{conditional, "state.n > 0", "state.n > 1", `begun "n": 1`, "entered note, omitted wrap"},
		{travelling, "24h", "48h", departure("begun", "2026-01-11"), "[timer at (2026-01-10T00:00:00Z)] [timer at (2026-01-09T00:00:00Z)]"},
		{approving, "      keep: {invoice", "      refuse: {when: answer.no}\n      keep: {invoice", "begun; answer reserve; reserved; answer invoice", "{3 1 []}"},
	} {
		got, err := parsed(t, strings.Replace(c.definition, c.old, c.with, 1)).Retrial(record(t, parsed(t, c.definition), c.lines))
		if err != nil || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%s as %s: %v, %v; want %s", c.old, c.with, got, err, c.want)
		}
	}
}

func TestLinesOfTests(t *testing.T) {
	const begun = "begun: {id: 1, nights: 1, total: 5, departure: 2025-06-10T00:00:00Z}"
	for _, c := range []struct{ definition, file, want string }{
		{booking, testOf(begun, "answered: {hotel: {}}", "refused: {flight: full}", "expect: {undone: [car, hotel, hold], reason: full}"), "<nil>"},
		{booking, testOf(begun, "pending: [flight]", "car.booked: {id: 1}", "expect: {state: book}", "answered: {flight: {}}", "expect: {status: completed}"), "<nil>"},
		{booking, testOf(begun, "pending: [pay]"), "t.yaml:5: pay has not been called"},
		{booking, testOf(begun, "pending: flight"), "t.yaml:5: t: pending needs a list of steps"},
		{strings.Replace(declining, `"'ch_' + answer.id"`, "answer.id", 1), testOf(begun, "expect: {status: completed}"), "<nil>"},
		{travelling, testOf(begun, "expect: {status: undone, called: []}"), "<nil>"},
		{travelling, testOf("after: 2025-06-01T00:00:00Z", begun, "after: 2025-06-09T00:00:00Z", "expect: {called: [check_in]}"), "<nil>"},
		{travelling, testOf("after: 2025-06-08T00:00:00Z", begun, "after: 1d", "refused: {check_in: closed}", "expect: {reason: closed}"), "<nil>"},
		{travelling, testOf(begun, "after: 2025-06-01T00:00:00Z"), "t.yaml:5: the clock shows 2026-01-01T00:00:00Z already"},
	} {
		if _, err := runTest(t, c.definition, c.file); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s\ngot %v, want %s", c.file, err, c.want)
		}
	}
}
