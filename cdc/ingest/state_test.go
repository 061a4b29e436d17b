package ingest

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
)

var (
	stateNames = [tableStates]string{"current", "comparing", "resending", "comparing_and_resending", "new", "dropping"}
	inputNames = [tableInputs]string{"missed", "replaced", "new tenant", "unusable", "reload", "dropped", "finished"}
)

func TestEveryStateWithEveryInput(t *testing.T) {
	reached := map[tableState]bool{}
	for s := range tableStates {
		for in := range tableInputs {
			next := s.next(in)
			reached[next] = reached[next] || next != s
			isRequest := in != runFinished && in != rowsDropped
			for fault, found := range map[string]bool{
				"missed changes are ignored":        in == changesMissed && !next.hasStaleRows(),
				"consumers keep wrong rows":         (in == rowsReplaced || in == tenantAdded || in == rowsUnusable) && !next.resends(),
				"stale rows are forgotten":          isRequest && s.hasStaleRows() && !next.hasStaleRows(),
				"a resend is forgotten":             in != runFinished && s.resends() && !next.resends(),
				"the doubt ends without a run":      in != runFinished && s != tableCurrent && next == tableCurrent,
				"unusable rows stay":                (in == rowsUnusable || s == tableDropping && in != rowsDropped) && next != tableDropping,
				"a reload hides differences":        in == reloadNeeded && s.hasStaleRows() && next != tableDropping,
				"a harmless reload causes work":     in == reloadNeeded && !s.hasStaleRows() && next != s,
				"a table with a past counts as new": next == tableNew && s != tableNew && (s != tableCurrent || in != tenantAdded),
				"a repetition has another result":   in != tenantAdded && next.next(in) != next,
				"the table never becomes current":   next.next(rowsDropped).next(runFinished) != tableCurrent,
			} {
				if found {
					t.Errorf("%s becomes %s after %q: %s", stateNames[s], stateNames[next], inputNames[in], fault)
				}
			}
		}
	}
	for s, name := range stateNames {
		if !reached[tableState(s)] {
			t.Errorf("no input leads to %s", name)
		}
	}
}

func TestEveryStateSurvivesARestart(t *testing.T) {
	for s := tableCurrent + 1; s < tableStates; s++ {
		for gap := range gapAnnouncedAgain + 1 {
			task := recoveryTask{state: s, gap: gap, Why: "w", Right: 1, Skip: 2, Replaces: 3, Columns: []int16{4}, Rewritten: []int16{4}, Moved: map[string]int16{"a": 5}}
			if got := task.record().task(); !reflect.DeepEqual(got, task) {
				t.Errorf("stored %+v, read %+v", task, got)
			}
		}
	}
}

func TestTasksKeepFormat1(t *testing.T) {
	var current recoveryTask
	bridge := recoveryTask{gap: gapAnnounced, Load: 7}
	bridged := current.with(changesMissed, bridge)
	column := current.with(changesMissed, recoveryTask{Load: 7, Columns: []int16{3}})
	replaced := column.with(rowsReplaced, recoveryTask{gap: gapOfTable, Replaces: 9})
	for _, c := range []struct {
		task recoveryTask
		want string
	}{
		{column.with(changesMissed, recoveryTask{Load: 8, Columns: []int16{2}}), `"compare":true,"load":7,"columns":[2,3]`},
		{recoveryTask{state: tableComparing, Rewritten: []int16{2}}, `"compare":true,"rewritten":[2]`},
		{replaced, `"hole":true,"compare":true,"load":7,"resend":true,"replaces":9`},
		{replaced.with(rowsReplaced, recoveryTask{Replaces: 10}), `"hole":true,"compare":true,"load":7,"resend":true`},
		{bridged, `"hole":true,"announced":true,"compare":true,"load":7`},
		{bridged.with(changesMissed, bridge), `"hole":true,"announced":true,"after_gap":true,"compare":true,"load":7`},
		{bridged.with(reloadNeeded, recoveryTask{}), `"hole":true,"after_gap":true,"compare":true,"load":18446744073709551615,"resend":true`},
		{current.with(tenantAdded, recoveryTask{gap: gapOfTable}), `"hole":true,"resend":true,"new":true`},
	} {
		want := `{"format":1,"why":"",` + c.want + `}`
		if got, err := json.Marshal(c.task.record()); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestDiagramOfTables(t *testing.T) {
	diagram := "```mermaid\nstateDiagram-v2\n    [*] --> current\n"
	for from := range tableStates {
		var inputs [tableStates][]string
		for in := range tableInputs {
			inputs[from.next(in)] = append(inputs[from.next(in)], inputNames[in])
		}
		for to := range tableStates {
			if to != from && len(inputs[to]) > 0 {
				diagram += fmt.Sprintf("    %s --> %s: %s\n", stateNames[from], stateNames[to], strings.Join(inputs[to], ", "))
			}
		}
	}
	diagram += "```\n"
	page, err := os.ReadFile("DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), diagram) {
		t.Errorf("DESIGN.md lacks this diagram:\n%s", diagram)
	}
}
