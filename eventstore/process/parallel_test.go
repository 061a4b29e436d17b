package process_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

const conditional = `process: p
start: begun
key: data.id
columns: {n: bigint}
steps:
  - wrap: {when: state.n > 0, sql: {function: a.wrap}, undo: {emit: {unwrapped: }}}
  - note: {when: 10 / state.n > 1 || state.n == 0, emit: {noted: }, undo: none}
  - ship: {when: state.n >= 0, sql: {function: a.ship}, until: {shipped: }, undo: none}
`

func TestConditionOfStep(t *testing.T) {
	playAll(t, parsed(t, conditional), []scenario{
		{"true", `begun "n": 1`, "wrap running [wrap]", ""},
		{"false", `begun "n": 0`, "ship running [ship]", "process.started: entered note, omitted wrap"},
		{"null", "begun", "completed completed []", "omitted wrap and note and ship"},
		{"all are false", `begun "n": -1`, "completed completed []", "ended as completed, omitted wrap and note and ship"},
		{"false in the middle", `begun "n": 10; answer wrap`, "ship running [ship]", "entered ship, omitted note"},
		{"an omitted step is not undone", `begun "n": 0; refuse ship`, "undone undone []", "undoing from ship: no\nprocess.ended"},
		{"a step that has run is undone", `begun "n": 1; answer wrap; refuse ship`, "undone undone []", "unwrapped"},
	})
	broken := parsed(t, strings.Replace(conditional, " || state.n == 0", "", 1))
	trial := play(t, broken, `begun "n": 0`)
	if trial.At.Status != process.Stuck || !strings.Contains(trial.At.Reason, "steps.note.when") {
		t.Fatal(story(trial))
	}
	trial.Process = parsed(t, conditional)
	if playOn(t, trial, "resume"); position(trial) != "ship running [ship]" {
		t.Error(story(trial))
	}
}

const booking = `process: p
start: begun
key: data.id
columns: {nights: bigint, ticket: text, plate: text}
steps:
  - hold: {emit: {held: }, undo: {emit: {released: }}}
  - book:
      within: 10m
      parallel:
        - flight:
            http: {service: air, post: "'/'"}
            keep: {ticket: answer.id}
            refuse: {when: has(answer.full) && answer.full}
            undo: {emit: {flight.cancelled: {ticket: state.ticket}}}
        - hotel: {when: state.nights > 0, sql: {function: a.hotel}, undo: {emit: {hotel.cancelled: }}}
        - car:
            emit: {car.requested: }
            until: {car.booked: {keep: {plate: data.plate}}}
            unless: {car.refused: "'no car'"}
            undo: {emit: {car.cancelled: }}
  - pay: {sql: {function: a.pay}, undo: none}
`

const bookingBegun = `begun "nights": 2; `

func TestParallelStepsEndInAnyOrder(t *testing.T) {
	ends := []string{`answer flight {"id": "t1"}`, "answer hotel", `car.booked "plate": "p1"`}
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		trial := play(t, parsed(t, booking), `begun "nights": 2`)
		if got := position(trial); got != "book running [flight hotel]" || fmt.Sprint(trial.Emitted(0)) != "[held car.requested]" {
			t.Fatalf("not all have begun:\n%s", story(trial))
		}
		for n, at := range order {
			if playOn(t, trial, ends[at]); (trial.At.State == "pay") != (n == 2) {
				t.Fatalf("%v, after %s:\n%s", order, ends[at], story(trial))
			}
		}
		if got := asJSON(t, trial.At.Columns); got != `{"nights":2,"plate":"p1","ticket":"t1"}` {
			t.Errorf("%v: %s", order, got)
		}
	}
}

func TestParallelStepsAreUndone(t *testing.T) {
	for lines, want := range map[string]string{
		"answer flight; refuse hotel":                         "[car flight hold]",
		"answer flight; lose hotel":                           "[car hotel flight hold]",
		`answer hotel; answer flight {"full": true}`:          "[car hotel hold]",
		"answer hotel; answer flight; car.refused":            "[hotel flight hold]",
		"answer hotel; answer flight; pass 10m":               "[car hotel flight hold]",
		"answer hotel; car.booked; answer flight; refuse pay": "[car hotel flight hold]",
		"refuse hotel": "[car flight hold]",
		"delay flight; refuse hotel; answer flight":                        "[car flight hold]",
		"delay flight; refuse hotel; refuse flight":                        "[car hold]",
		`delay flight; refuse hotel; answer flight {"full": true}`:         "[car hold]",
		"delay flight; delay hotel; pass 10m; refuse hotel; answer flight": "[car flight hold]",
	} {
		trial := play(t, parsed(t, booking), strings.Split(bookingBegun+lines, "; ")...)
		if got := fmt.Sprint(trial.Undone()); got != want || trial.At.Status != process.Undone {
			t.Errorf("%s: undone are %s, want %s\n%s", lines, got, want, story(trial))
		}
	}
	trial := play(t, parsed(t, booking), `begun "nights": 2`, "delay flight", "refuse hotel")
	if trial.Undone() != nil {
		t.Errorf("an undo has begun while a call is open:\n%s", story(trial))
	}
	if playOn(t, trial, `answer flight {"id": "t1"}`); !strings.Contains(story(trial), `flight.cancelled: {"ticket":"t1"}`) {
		t.Errorf("the undo lacks the late answer:\n%s", story(trial))
	}
}

func TestParallelSteps(t *testing.T) {
	const unusable = bookingBegun + `answer flight {"full": "?"}; answer hotel; car.booked`
	playAll(t, parsed(t, booking), []scenario{
		{"a member is omitted", `begun "nights": 0; answer flight; car.booked`, "pay running [pay]", "entered book, omitted hotel"},
		{"an event comes twice", bookingBegun + "answer hotel; car.booked; car.booked", "book running [flight]", ""},
		{"the first event of a member wins", bookingBegun + "car.booked; car.refused; answer hotel; answer flight", "pay running [pay]", ""},
		{"an unusable answer holds the group", unusable, "book stuck []", ""},
		{"resume does not accept it", unusable + "; resume", "book stuck []", ""},
		{"skip accepts it", unusable + "; skip flight", "pay running [pay]", "skipped flight"},
		{"skip of another member does not", unusable + "; skip car", "book stuck []", ""},
		{"skip of a call", bookingBegun + "skip hotel", "book running [flight]", ""},
		{"skip of an event", bookingBegun + "answer hotel; answer flight; skip car", "pay running [pay]", ""},
		{"skip of the group", bookingBegun + "skip book", "pay running [pay]", ""},
	})
	trial := play(t, parsed(t, booking), `begun "nights": 2`, "answer hotel")
	if err := trial.Ask(process.Asked{Action: process.ActionSkip, Step: "hotel", Why: "test"}); !strings.Contains(fmt.Sprint(err), "hotel has ended") {
		t.Errorf("skip of a member that has ended: %v", err)
	}
	if got := fmt.Sprint(trial.Process.Awaits(trial.At)); got != "[car.booked car.refused]" {
		t.Errorf("awaits %s", got)
	}
	if playOn(t, trial, "skip car"); len(trial.Process.Awaits(trial.At)) != 0 {
		t.Errorf("awaits %s", trial.Process.Awaits(trial.At))
	}
}

func TestMovedParallelSteps(t *testing.T) {
	trial := play(t, parsed(t, booking), `begun "nights": 2`, "answer hotel")
	renamed := strings.NewReplacer("- book:", "- trip:", "- flight:", "- air:", "- car:", "- rental:").Replace(booking)
	trial.Process = parsed(t, renamed+"moved: {book: trip, flight: air, car: rental}")
	if !trial.Process.Continues("book") || trial.Process.Continues("hotel") {
		t.Error("an instance can be in a group, and not in a member")
	}
	if playOn(t, trial, "answer flight"); position(trial) != "trip running []" {
		t.Fatal(story(trial))
	}
	if playOn(t, trial, "car.booked", "refuse pay"); fmt.Sprint(trial.Undone()) != "[rental hotel air hold]" {
		t.Error(story(trial))
	}
}

func TestGraphOfSteps(t *testing.T) {
	for definition, lines := range map[string][]string{
		booking: {
			"book --> undo: flight refused", "book --> undo: flight answered [has(answer.full) #38;#38; answer.full]", "book --> undo: car.refused",
			"book --> pay: flight and hotel [state.nights #62; 0] and car (car.booked)", "book --> undo: after 10m",
		},
		conditional: {"wrap --> note_: omitted unless [state.n #62; 0]", "ship --> [*]: answered and shipped"},
		travelling:  {"day_before --> check_in: at state.departure - duration('24h')", "check_in --> undo: at state.departure"},
	} {
		graph := parsed(t, definition).Diagram().Mermaid()
		for _, line := range lines {
			if !strings.Contains(graph, "    "+line+"\n") {
				t.Errorf("%q is not in\n%s", line, graph)
			}
		}
	}
}

func TestUsesAndWarningsOfParallelSteps(t *testing.T) {
	p := parsed(t, strings.Replace(booking, "{function: a.hotel}", "{function: a.hotel, with: {ticket: state.ticket}}", 1))
	if got := fmt.Sprint(p.Uses()); !strings.Contains(got, " air ") || !strings.Contains(got, "a.hotel") || !strings.Contains(got, "car.cancelled") {
		t.Errorf("uses: %s", got)
	}
	if got := fmt.Sprint(p.Warnings()); !strings.Contains(got, "p.yaml:15: hotel uses state.ticket, which flight sets") || strings.Contains(got, "no timer") {
		t.Errorf("warnings: %s", got)
	}
}

func TestMistakesOfConditionsGroupsAndTimes(t *testing.T) {
	const call = "sql: {function: a.b}, undo: none"
	for text, want := range map[string]string{
		"steps: [{a: {" + call + ", refuse: declined}}]":                                                   `steps.a.refuse needs "when", as in {when:`,
		"steps: [{a: {" + call + ", refuse: {when: data.x}}}]":                                             "only answer, key, state can be used here",
		"steps: [{a: {" + call + ", refuse: {when: answer.x, undo: true}}}]":                               "undo is true, but the step has no undo",
		"steps: [{a: {" + call + ", refuse: {when: answer.x, undo: none}}}]":                               "undo must be true or false",
		"steps: [{a: {emit: {b: }, undo: none, refuse: {when: answer.x}}}]":                                `has "refuse", which only calls can have`,
		"steps: [{a: {" + call + ", when: data.x}}]":                                                       "only key, state can be used here",
		"steps: [{a: {parallel: {b: {" + call + "}}}}]":                                                    "steps.a.parallel must be a list",
		"steps: [{a: {parallel: [{b: {" + call + "}}], undo: none}}]":                                      `steps.a, a parallel group, has no "undo"`,
		"steps: [{a: {parallel: [{a: {" + call + "}}]}}]":                                                  `there is a "a" already`,
		"steps: [{a: {parallel: [{b: {" + call + ", within: 1h}}]}}]":                                      `write it beside "parallel"`,
		"steps: [{a: {parallel: [{b: {at: state.t}}]}}]":                                                   "before or after the group",
		"steps: [{a: {parallel: [{b: {emit: {c: }, undo: none}}], within: 1h}}]":                           `has "within" but no "until"`,
		"steps: [{a: {parallel: [{b: {" + call + ", until: {x: }}}, {c: {" + call + ", until: {x: }}}]}}]": "steps.a.c: b waits for x too",
		"steps: [{a: {parallel: [{b: {" + call + "}}]}}], on: {x: {to: b}}":                                "b begins only together with its parallel steps; go to a",
		"steps: [{a: {at: 2d}}]":                                                                           "2d is a duration; write a time such as",
		"steps: [{a: {at: 2026-03-01}}]":                                                                   "write a fixed time as",
		"steps: [{a: {at: \"'soon'\"}}]":                                                                   `"soon" is no time`,
		"steps: [{a: {at: state.n}}]":                                                                      "the column n has no time",
		"steps: [{a: {at: state.t, " + call + "}}]":                                                        `steps.a, which waits for a time, has no "sql"`,
		"steps: [{a: {emit: {b: }, undo: none, deadline: state.t}}]":                                       `has "deadline" but no "until"`,
		"states: {a: {at: state.t}}":                                                                       "states.a.at must be a mapping of timers, as in",
		"states: {a: {at: {b: {to: undo}}}}":                                                               `states.a.at.b needs "time"`,
		"states: {a: {at: {b: {time: state.t}}}}":                                                          "states.a.at.b does nothing",
		"states: {a: {at: {b: {time: state.t, to: c}}}}":                                                   `there is no state "c"`,
	} {
		_, err := processfile.Parse("p.yaml", []byte("{process: p, start: s, key: data.id, columns: {n: bigint, t: timestamptz},\n"+text+"}"))
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "p.yaml:2: ") || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
