package process_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
)

const collecting = `process: p
start: begun
key: data.id
columns: {n: bigint, payment: text, charge: text}
on: {changed: {set: {n: data.n, payment: "'other'"}}}
steps:
  - collect:
      http: {service: s, post: "'/'"}
      keep: {charge: answer.id}
      until: {paid: {keep: {payment: data.payment}}}
      unless: {failed: "'failed'"}
      undo: {emit: {refunded: {n: state.n, payment: state.payment, charge: state.charge}}}
  - ship: {sql: {function: a.ship}, undo: none}
`

// inGroup returns the definition with its first step as the member of a group.
func inGroup(definition string) string {
	head, steps, _ := strings.Cut(definition, "steps:\n")
	first, rest, _ := strings.Cut(steps, "  - ship:")
	return head + "steps:\n  - all:\n      parallel:\n      " + strings.ReplaceAll(first, "\n", "\n      ") +
		"  - other: {emit: {asked: }, until: {granted: }, undo: none}\n  - ship:" + rest
}

func TestUndoSeesWhatUntilKeeps(t *testing.T) {
	const (
		begun, paid, answer = `begun "n": 1, "payment": "old"; `, `paid "payment": "p1"; `, `answer collect {"id": "c1"}; `
		refund              = `refunded: {"charge":"c1","n":1,"payment":"p1"}`
	)
	for _, definition := range []string{collecting, inGroup(collecting)} {
		playAll(t, parsed(t, definition), []scenario{
			{"answer, then event", begun + answer + paid + "granted; refuse ship", "undone undone []", refund},
			{"event, then answer", begun + paid + answer + "granted; refuse ship", "undone undone []", refund},
			{"other changes", begun + `changed "n": 2; ` + answer + paid + `granted; changed "n": 3; undo`, "undone undone []", refund},
			{"no answer", begun + paid + `paid "payment": "p2"; lose collect`, "undone undone []", `"n":1,"payment":"p1"}`},
			{"a late answer", begun + "delay collect; " + paid + "pass 1h; " + answer + "granted", "undone undone []", refund},
			{"a late event", begun + "delay collect; pass 1h; " + paid + answer + "granted", "undone undone []", refund},
		})
	}
}

func TestCorrectedUndoSeesColumnsOfItsStep(t *testing.T) {
	definition := strings.NewReplacer("emit: {refunded:", "sql: {function: a.wrong, with:").Replace(collecting)
	for lines, want := range map[string]string{
		`delay collect; skip collect; changed "n": 2; answer collect {"id": "c1"}`: `{"charge":"c1","n":1,"payment":"old"}`,
		`answer collect {"id": "c1"}; paid "payment": "p1"; changed "n": 2`:        `{"charge":"c1","n":1,"payment":"p1"}`,
	} {
		trial := play(t, parsed(t, definition), strings.Split(`begun "n": 1, "payment": "old"; `+lines+"; refuse ship; refuse collect", "; ")...)
		trial.Process = parsed(t, strings.Replace(definition, "a.wrong", "a.refund", 1))
		if playOn(t, trial, "resume"); len(trial.OpenCalls()) != 1 || process.SortedJSON(trial.OpenCalls()[0].Request.SQL.With) != want {
			t.Errorf("%s: the calls are %s, want %s", lines, asJSON(t, trial.OpenCalls()), want)
		}
	}
}

func TestUnlessDuringCallUndoesStep(t *testing.T) {
	for lines, undone := range map[string]bool{
		"delay collect; failed; answer collect":          true,
		"delay collect; failed; lose collect":            true,
		"delay collect; failed; refuse collect":          false,
		"answer collect; failed":                         false,
		"delay collect; granted; failed; answer collect": true,
		"granted; answer collect; failed":                false,
	} {
		for _, definition := range []string{collecting, inGroup(collecting)} {
			trial := play(t, parsed(t, definition), strings.Split("begun; "+lines, "; ")...)
			if trial.At.Status != process.Undone || strings.Contains(story(trial), "refunded") != undone {
				t.Errorf("%s: want the undo: %t\n%s", lines, undone, story(trial))
			}
		}
	}
}

const charging = `process: p
start: begun
key: data.id
columns: {total: numeric, charge: text, name: text}
steps:
  - charge:
      http: {service: s, post: "'/'"}
      keep: {charge: answer.id, name: answer.name, total: answer.amount}
      refuse: {when: answer.state == 'declined', reason: answer.message}
      undo: {emit: {refunded: {charge: state.charge}}}
  - ship: {emit: {shipped: {charge: state.charge}}, undo: none}
`

func TestUnusableAnswerIsKept(t *testing.T) {
	const stuck = `begun; answer charge {"id": "c1"}; `
	playAll(t, parsed(t, charging), []scenario{
		{"undo", stuck + "undo", "undone undone []", `refunded: {"charge":"c1"}`},
		{"skip", stuck + "resume; skip charge", "completed completed []", `shipped: {"charge":"c1"}`},
		{"the time limit", stuck + "pass 1h", "undone undone []", `refunded: {"charge":"c1"}`},
		{"another column fails", `begun; answer charge {"id": "c1", "state": "paid", "amount": "x"}; undo`, "undone undone []", `refunded: {"charge":"c1"}`},
	})
	playAll(t, parsed(t, `{process: p, start: begun, key: data.id, columns: {a: text, n: bigint}, on: {fixed: {set: {n: "1"}}}, steps: [
  {one: {sql: {function: a.b}, keep: {a: answer.a}, undo: none}}, {two: {emit: {sent: {a: state.a, n: 1 / state.n}}, undo: none}}]}`),
		[]scenario{{"the next step fails", `begun "n": 0; answer one {"a": "x"}; fixed; resume`, "completed completed []", `sent: {"a":"x"`}})
}

func TestResumeJudgesStoredAnswer(t *testing.T) {
	for when, want := range map[string]string{
		"has(answer.status) && answer.status == 'declined'": "answer.status, which was not stored; skip accepts the answer, and undo refuses it",
		"size(answer) > 9":                    "the conditions read answer, which was not stored",
		"has(answer.state)":                   "ended as completed",
		"has(answer.state) && answer.state.x": "ended as completed",
		"state.total == 10":                   "ended as undone", // as before keep
	} {
		trial := play(t, parsed(t, charging), `begun "total": 10`, `answer charge {"id": "c1", "status": "declined", "amount": 9}`, "resume")
		trial.Process = parsed(t, strings.Replace(charging, "answer.state == 'declined'", when, 1))
		if playOn(t, trial, "resume"); !strings.Contains(story(trial), want) {
			t.Errorf("%s: want %q in\n%s", when, want, story(trial))
		}
	}
}

func TestHistorySkipsAnswerWithoutMember(t *testing.T) {
	p := parsed(t, charging)
	result := process.Result{Step: "charge"}
	p.TakeAnswer(&result, json.RawMessage(`{"state": "paid", "status": "declined"}`))
	in := &process.Input{Type: process.TypeAnswered, Data: json.RawMessage(asJSON(t, result))}
	changed := parsed(t, strings.Replace(charging, "answer.state == 'declined'", "has(answer.status)", 1))
	if same, other := p.LacksAnswer(&process.Instance{}, in), changed.LacksAnswer(&process.Instance{}, in); same || !other {
		t.Errorf("skipped with the same conditions: %t; with others: %t", same, other)
	}
}

func TestAnswerWithTextThatPostgresRejects(t *testing.T) {
	p := parsed(t, charging)
	for text, want := range map[string]string{
		"caf\xe9": "caf\ufffd", `a\u0000`: "a\ufffd", `\ud83dx`: "\ufffdx", `\uDE00\ud83d\ud83d\ude00`: "\ufffd\ufffd😀",
		`\\u0000 \ud83d\ude00 é`: "",
	} {
		result := process.Result{Step: "charge"}
		p.TakeAnswer(&result, json.RawMessage(`{"id": "c1", "state": "declined", "message": "`+text+`", "name": "`+text+`"}`))
		if want == "" {
			if result.Problem != "" || !strings.Contains(string(result.Answer), text) {
				t.Errorf("%q results in %s", text, asJSON(t, result))
			}
			continue
		}
		stored := strings.ReplaceAll(string(result.Answer), `\ud83d\ude00`, "😀")
		if !strings.Contains(stored, `"`+want+`"`) || len(result.Columns) != 2 ||
			!strings.Contains(result.Problem, "steps.charge.keep.name: the value has") {
			t.Errorf("%q results in %s", text, asJSON(t, result))
		}
	}
}
