package envelopes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

func sampleTable() *row.Schema {
	return &row.Schema{Namespace: "public", Name: "sample", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}},
		{Name: "a", Type: row.Type{OID: 1700, Mod: -1, Name: "numeric", Class: row.Numeric}},
		{Name: "ns", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}},
	}}
}

// applyToSample applies a rule to the insert of the sample row.
func applyToSample(ctx context.Context, t *testing.T, rule *Rule) (made bool, err error) {
	t.Helper()
	rule.data.text = "after.id"
	compiled, mistakes := rule.compile(tableVersions{then: sampleTable()})
	if len(mistakes) > 0 {
		t.Fatal(mistakes)
	}
	values := []row.Value{{Kind: row.Text, Text: []byte("1")}, {Kind: row.Text, Text: []byte("19.99")}, {Kind: row.Null}}
	ev := &event.Event{Op: event.Insert, Schema: sampleTable(), After: row.New(values...)}
	_, made, err = (&Translator{}).apply(ctx, compiled, ev, variablesOf(ev))
	return made, err
}

func TestNullInARule(t *testing.T) {
	if made, err := applyToSample(t.Context(), t, &Rule{when: expression{text: "after.a > before.a"}}); made || err != nil {
		t.Errorf("when: %t, %v", made, err)
	}
	_, err := applyToSample(t.Context(), t, &Rule{subject: expression{text: "'orders/' + after.ns"}})
	if !strings.Contains(fmt.Sprint(err), "subject: after.ns is null; give it a default with coalesce") {
		t.Errorf("subject: %v", err)
	}
}

func TestInterruptedRuleIsNoProblemOfTheEvent(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var passing *passingError
	if _, err := applyToSample(ctx, t, &Rule{when: expression{text: "lists.range(1000).all(i, i >= 0)"}}); !errors.As(err, &passing) {
		t.Errorf("got %v", err)
	}
}

func TestFoldCalculatesExactlyAndKeepsItsBalance(t *testing.T) {
	parsed, err := ParseFolds("f.yaml", []byte(`
fold: accounts
category: account
columns: {balance: numeric, enough: boolean}
on:
  paid: {balance: "coalesce(state.balance, 0) + data.amount", enough: "coalesce(state.balance, 0) + data.amount >= 30.30"}
`))
	if err != nil {
		t.Fatal(err)
	}
	folds, err := CompileFolds(parsed, nil)
	if err != nil {
		t.Fatal(err)
	}
	var state row.Row
	for i, c := range []struct{ amount, want, failure string }{
		{"10.10", "10.1 f", ""},
		{"20.20", "30.3 t", ""},
		{"12345678901234567890", "12345678901234567920.3 t", ""},
		{"null", "12345678901234567920.3 t", "balance: data.amount is null; give it a default with coalesce"},
	} {
		e := &StoredEvent{Stream: "account-1", Version: int64(i + 1), Type: "paid", values: make([]row.Value, len(storedEvents.Columns))}
		for at := range e.values {
			e.values[at].Kind = row.Null
		}
		e.values[storedData] = row.Value{Kind: row.Text, Text: []byte(`{"amount": ` + c.amount + `}`)}
		state, err = folds[0].Next(state, e)
		got := fmt.Sprintf("%s %s", state.Column(len(foldHead)).Text, state.Column(len(foldHead)+1).Text)
		if got != c.want || (err == nil) != (c.failure == "") || !strings.Contains(fmt.Sprint(err), c.failure) {
			t.Errorf("after %s: %s, %v", c.amount, got, err)
		}
	}
}
