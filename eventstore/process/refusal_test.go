package process_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
)

const declining = `process: p
start: begun
key: data.id
columns: {total: numeric, charge: text}
steps:
  - reserve: {emit: {reserved: }, undo: {emit: {released: }}}
  - charge:
      http: {service: s, post: "'/charges'"}
      keep: {charge: "'ch_' + answer.id"}
      refuse:
        - {when: "answer.status == 'declined'", reason: answer.error.message}
        - {when: has(answer.amount) && answer.amount < state.total, undo: true}
      undo: {emit: {refunded: {charge: state.charge}}}
`

func TestAnswerRefusesStep(t *testing.T) {
	const charge = `begun "total": 10; answer charge `
	for _, definition := range []string{declining, strings.Replace(declining, `http: {service: s, post: "'/charges'"}`, "sql: {function: a.charge}", 1)} {
		playAll(t, parsed(t, definition), []scenario{
			{"accepted", charge + `{"status": "paid", "id": "1"}`, "completed completed []", `"charge":"ch_1"`},
			{"declined, without what is kept", charge + `{"status": "declined", "error": {"message": "no\nmoney"}}`, "undone undone []",
				"undoing from charge: no money\nprocess.moved: finished undoing reserve"},
			{"without a reason", charge + `{"status": "declined", "id": "1"}`, "undone undone []", `refused by its answer: answer.status == 'declined', set {"charge":"ch_1"}`},
			{"undone too", charge + `{"status": "paid", "id": "1", "amount": 9}`, "undone undone []", `refunded: {"charge":"ch_1"}`},
			{"a missing member", charge + `{"id": "1"}`, "charge stuck []", "the answer to charge cannot be used: steps.charge.refuse.when"},
			{"resume does not accept it", charge + `{"id": "1"}; resume`, "charge stuck []", ""},
			{"skip accepts it", charge + `{"id": "1"}; skip charge`, "completed completed []", ""},
			{"undo includes the step", charge + `{"id": "1"}; undo`, "undone undone []", "refunded"},
			{"resume accepts what keep lacks", charge + `{"status": "paid"}; resume`, "completed completed []", ""},
		})
	}
}

func TestUnusableAnswerHoldsEvents(t *testing.T) {
	const waiting = `{process: p, start: begun, key: data.id, states: {charging: {on: {paid: {to: completed}},
  do: {http: {service: s, post: "'/'"}, refuse: {when: answer.failed}, undo: none}}}}`
	trial := play(t, parsed(t, waiting), "begun", "answer charging", "paid")
	if got := position(trial); got != "charging stuck []" {
		t.Fatal(story(trial))
	}
	trial.Process = parsed(t, strings.Replace(waiting, "answer.failed", "has(answer.failed)", 1))
	if playOn(t, trial, "resume"); trial.At.Status != process.Completed {
		t.Errorf("with a corrected condition:\n%s", story(trial))
	}

	trial = play(t, parsed(t, waiting), "begun")
	result := process.Result{Call: trial.OpenCalls()[0].ID.String(), Step: "charging"}
	trial.Process.TakeAnswer(&result, json.RawMessage("<html>"))
	if err := trial.Append(process.TypeAnswered, result); err != nil {
		t.Fatal(err)
	}
	if playOn(t, trial, "paid", "resume"); trial.At.Status != process.Stuck || !strings.Contains(trial.At.Reason, "it is no JSON") {
		t.Errorf("with an answer that is no JSON:\n%s", story(trial))
	}
}

func TestOnlyCheckedMembersOfAnswerAreStored(t *testing.T) {
	const answer = `{"status": "x", "card": {"number": "4242", "brand": "v"}, "items": [{"ok": true}], "n": 12345678901234567890}`
	for when, want := range map[string]string{
		`answer.status == 'declined'`:                  `{"status":"x"}`,
		`has(answer.error) || answer.card.brand == ''`: `{"card":{"brand":"v"}}`,
		`answer.items.exists(i, !i.ok)`:                `{"items":[{"ok":true}]}`,
		`answer.n > 1 && answer.status.code == 1`:      `{"n":12345678901234567890,"status":"x"}`,
		`coalesce(answer.card.brand, answer.no) == ''`: `{"card":{"brand":"v"}}`,
		`answer['status'] == 'declined'`:               process.SortedJSON(json.RawMessage(answer)),
	} {
		p := parsed(t, `{process: p, start: begun, key: data.id, steps: [{one: {sql: {function: a.b}, undo: none, refuse: {when: "`+when+`"}}}]}`)
		result := process.Result{Step: "one"}
		if p.TakeAnswer(&result, json.RawMessage(answer)); process.SortedJSON(result.Answer) != want || result.Problem != "" {
			t.Errorf("%s: got %s %s, want %s", when, result.Answer, result.Problem, want)
		}
	}
}
