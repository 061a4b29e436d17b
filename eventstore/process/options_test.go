package process_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// checkFold checks that the row of the fold shows the state of the instance.
func checkFold(t *testing.T, trial *process.Trial) {
	t.Helper()
	var row map[string]string
	for _, h := range trial.History {
		var err error
		if row, err = trial.Process.NextRow(row, h.Type, h.Data); err != nil {
			t.Fatal(err)
		}
	}
	at, due := trial.At, ""
	if deadline := at.Deadline(); deadline != nil {
		due = deadline.Format(time.RFC3339Nano)
	}
	if row["state"] != at.State || row["status"] != string(at.Status) || row["reason"] != at.Reason || row["due"] != due ||
		row["total"] != strings.TrimPrefix(string(at.Columns["total"]), "null") {
		t.Fatalf("the row is %v, and the instance %+v", row, at)
	}
}

func TestMistakesOfOptions(t *testing.T) {
	_, err := processfile.Parse("p.yaml", []byte(`process: p
start: begun
key: data.id
lock: [data.id]
early: soon
start_from: now
moved: {open: open, old: absent}
states: {open: {after: {1d: {to: waiting_for_lock}}}, waiting_for_lock: {after: {1d: {to: undo}}}}
`))
	for _, want := range []string{
		"p.yaml:4: lock: CEL", "p.yaml:5: early", "p.yaml:6: start_from must be", `p.yaml:7: moved: "open" is still`,
		`p.yaml:7: moved.old: there is no state or step "absent"`, "waits for its lock; choose another name",
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q is not in:\n%v", want, err)
		}
	}
}

func TestWarnings(t *testing.T) {
	all, err := processfile.Parse("p.yaml", []byte(`{process: p, start: begun, key: data.id, columns: {charge: text}, states: {open: {on: {done: {to: completed}},
  do: {http: {service: s, post: "'/'"}, keep: {charge: answer.id}, undo: {http: {service: s, delete: "'/' + state.charge"}}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(all[0].Warnings()); !strings.Contains(got, "open has no timer") || !strings.Contains(got, "uses state.charge") {
		t.Errorf("warnings: %s", got)
	}
	if got := append(example(t, "place_order").Warnings(), example(t, "order_fulfilment").Warnings()...); got != nil {
		t.Errorf("the examples have warnings: %v", got)
	}
}

func TestListingHasEveryOwnType(t *testing.T) {
	var types []string
	for _, entry := range processfile.Listing() {
		if types = append(types, entry.Type); !json.Valid(entry.Versions[0].Schema) {
			t.Errorf("the schema of %s is no JSON", entry.Type)
		}
	}
	if !slices.Equal(types, process.OwnTypes()) {
		t.Errorf("listed: %v", types)
	}
}
