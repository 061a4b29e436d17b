package envelopes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
)

func TestAliasesAreLimited(t *testing.T) {
	_, ofRules := ParseRules("f.yaml", []byte("event: a.b\non: public.t\ndata: &d {a: *d}"))
	_, ofFolds := ParseFolds("f.yaml", []byte("fold: f\ncategory: c\non: &d {a: *d}"))
	for _, err := range []error{ofRules, ofFolds} {
		if !strings.HasPrefix(fmt.Sprint(err), "f.yaml:3: YAML: the alias *d contains itself") {
			t.Error(err)
		}
	}
}

func TestAliasOfAChange(t *testing.T) {
	rules, err := ParseRules("f.yaml", []byte(`
- {event: a.b, on: {public.t: [&insert delete]}, data: before}
- {event: a.c, on: {public.t: [*insert]}, data: before}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := rules[1].Ops; !slices.Equal(got, []event.Op{event.Delete}) {
		t.Errorf("the changes are %v, want the value of the alias and not its name", got)
	}
}
