package process_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

// The clock of play begins on 2026-01-01.
const travelling = `process: p
start: begun
key: data.id
columns: {departure: timestamptz}
on: {rebooked: {set: {departure: data.departure}}}
steps:
  - seat: {emit: {seated: }, undo: {emit: {freed: }}}
  - day_before: {at: "state.departure - duration('24h')"}
  - check_in: {sql: {function: a.check_in}, until: {boarded: }, deadline: state.departure, undo: none}
`

func departure(typ, day string) string { return typ + ` "departure": "` + day + `T00:00:00Z"` }

func TestStepWaitsForTime(t *testing.T) {
	begun := departure("begun", "2026-01-11")
	playAll(t, parsed(t, travelling), []scenario{
		{"before", begun + "; pass 215h59m", "day_before running []", ""},
		{"at the time", begun + "; pass 216h", "check_in running [check_in]", ""},
		{"a deadline replaces the default limit", begun + "; pass 216h; answer check_in; pass 23h59m", "check_in running []", ""},
		{"at the deadline", begun + "; pass 216h; answer check_in; pass 24h", "undone undone []", "no result before the deadline"},
		{"later", begun + "; " + departure("rebooked", "2026-01-12") + "; pass 239h", "day_before running []", "changed its timers: timer at (2026-01-11T00:00:00Z)"},
		{"earlier", begun + "; " + departure("rebooked", "2026-01-03") + "; pass 24h", "check_in running [check_in]", ""},
		{"null", "begun; pass 1000h", "day_before running []", ""},
		{"null, then a time", "begun; " + departure("rebooked", "2026-01-03") + "; pass 24h", "check_in running [check_in]", ""},
		{"a time, then null", begun + "; rebooked; pass 1000h", "day_before running []", "none is set"},
		{"a past time", `begun "departure": "2026-01-01T05:00:00+02:00"; pass 0s`, "check_in running [check_in]", ""},
		{"a past deadline", departure("begun", "1600-01-01") + "; pass 0s", "undone undone []", "timer at\nprocess.moved: undoing from check_in"},
		{"skip", begun + "; skip day_before", "check_in running [check_in]", ""},
	})
	playAll(t, parsed(t, strings.Replace(travelling, "on: {rebooked: {set: {departure: data.departure}}}\n", "", 1)), []scenario{
		{"null for ever", "begun; resume", "day_before stuck []", "is null, and nothing sets it in this step"},
	})
}

func TestNullColumnHidesNoMistakeInTime(t *testing.T) {
	playAll(t, parsed(t, `{process: p, start: begun, key: data.id, columns: {moved: timestamptz, planned: text},
  states: {open: {at: {go: {time: "coalesce(state.moved, timestamp(state.planned))", to: completed}}}}}`), []scenario{
		{"a time", `begun "planned": "2026-01-02T00:00:00Z"; pass 24h`, "completed completed []", ""},
		{"no time", `begun "planned": "soon"`, "open stuck []", "states.open.at.go.time"},
	})
}

func TestDeadlineFromAnswer(t *testing.T) {
	playAll(t, parsed(t, `{process: p, start: begun, key: data.id, columns: {expires: text},
  steps: [{offer: {sql: {function: a.b}, keep: {expires: answer.expires}, until: {accepted: }, deadline: state.expires, undo: none}}]}`), []scenario{
		{"a time", `begun; answer offer {"expires": "2026-01-02T00:00:00Z"}; pass 24h`, "undone undone []", ""},
		{"null", "begun; answer offer", "offer stuck []", "is null"},
		{"no time", `begun; answer offer {"expires": "soon"}`, "offer stuck []", `steps.offer.deadline: "soon" is no time`},
		{"stuck, and still accepted", "begun; answer offer; accepted", "completed completed []", ""},
	})
}

const reminding = `process: p
start: begun
key: data.id
columns: {departure: timestamptz}
states:
  booked:
    on: {rebooked: {set: {departure: data.departure}}, noted: {emit: {echo: }}}
    at:
      reminder: {time: "state.departure - duration('24h')", emit: {reminded: }}
      late: {time: state.departure, stuck: "'not boarded'"}
`

func TestTimerFiresOnceForEachTime(t *testing.T) {
	begun := departure("begun", "2026-01-03") + "; pass 25h; "
	for lines, want := range map[string]int{
		"noted; pass 1h": 1,
		departure("rebooked", "2026-01-03") + "; pass 1h":  1,
		departure("rebooked", "2026-01-02") + "; pass 1h":  1,
		departure("rebooked", "2026-01-04") + "; pass 22h": 1,
		departure("rebooked", "2026-01-04") + "; pass 23h": 2,
		"pass 24h; resume; pass 100h":                      1,
	} {
		trial := play(t, parsed(t, reminding), strings.Split(begun+lines, "; ")...)
		if got := strings.Count(story(trial), "reminded: "); got != want {
			t.Errorf("%s: %d reminders, want %d\n%s", lines, got, want, story(trial))
		}
	}
}

func TestChangedDefinitionMovesTimes(t *testing.T) {
	was := play(t, parsed(t, reminding), departure("begun", "2026-01-10")).At
	if made := parsed(t, reminding).Upgrade("1", was); len(made.Events) != 0 {
		t.Errorf("the same definition causes %+v", made)
	}
	made := parsed(t, strings.Replace(reminding, "24h", "48h", 1)).Upgrade("1", was)
	if len(made.Drop) != 1 || len(made.Timers) != 1 || !made.Timers[0].Due.Equal(time.Date(2026, 1, 8, 0, 0, 0, 0, time.UTC)) ||
		len(made.After.Timers) != 2 || !made.After.Since.Equal(was.Since) {
		t.Errorf("a changed time causes %+v", made)
	}
	made = parsed(t, strings.Replace(reminding, "time: state.departure,", "time: state.departure.getHours(),", 1)).Upgrade("1", was)
	if made.After.Status != process.Stuck || len(made.After.Timers) != 2 {
		t.Errorf("a wrong time results in %+v", made.After)
	}
}

func TestStatesWithPastTimes(t *testing.T) {
	begun := departure("begun", "2025-01-01")
	playAll(t, parsed(t, `{process: p, start: begun, key: data.id, columns: {departure: timestamptz}, states: {
  a: {at: {go: {time: state.departure, to: b}}}, b: {at: {back: {time: state.departure, to: a}}}}}`), []scenario{
		{"a loop is stopped", begun + "; pass 0s", "a stuck []", "100 timers in a row had a time in the past"},
	})
	playAll(t, parsed(t, `{process: p, start: begun, key: data.id, columns: {departure: timestamptz}, states: {poll: {
  do: {sql: {function: a.b}, keep: {departure: answer.next}, undo: none}, at: {again: {time: state.departure, to: poll}}}}}`), []scenario{
		{"an answer overtakes a kept timer", begun + `; pass 0s; answer poll {"next": "2026-01-02T00:00:00Z"}; pass 23h`, "poll running []", ""},
		{"the new time applies", begun + `; pass 0s; answer poll {"next": "2026-01-02T00:00:00Z"}; pass 24h`, "poll running [poll]", ""},
	})
}
