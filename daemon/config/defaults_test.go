package config

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestDefaultsYieldToTheFile(t *testing.T) {
	for text, want := range map[string]string{
		"": "follow recover mirror true 1000000 10s",
		"mirror: {index_columns: }\nprojectors: {backoff_max: 2s}": "true 1000000 2s",
		"mirror: {index_columns: false}\nhttp: {wait_for: sink}":   "recover sink false",
		"projectors: {backoff_first: 50ms}":                        "1000000 50ms",
		"projectors: {overrides: {queue.q: {backoff_first: 1s}}}":  "1000000 1s",
	} {
		c, err := Parse("l.yaml", []byte(minimal+text), someVariables)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintln(c.Source.SchemaChange, c.Source.OnGap, c.HTTP.WaitFor, *c.Mirror.IndexColumns, c.Snapshot.RangeRows, c.FirstRedelivery("queue.q"))
		if !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}

func TestEditionChangesNothing(t *testing.T) {
	env := func(name string) (string, bool) {
		if name == environmentVariable {
			return "a", true
		}
		return someVariables(name)
	}
	want, err := Parse("l.yaml", []byte(minimal), env)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"edition: 2027", "values: sql", "environments: {a: {edition: 2027}, b: {edition: 2027}}"} {
		got, err := Parse("l.yaml", []byte(minimal+text), env)
		if want.Texts.Config = []byte(minimal + text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s gives %+v, %v", text, got, err)
		}
	}
	place := fmt.Sprintf("l.yaml:%d: edition: ", strings.Count(minimal, "\n")+1)
	for _, text := range []string{"edition: 2026", "edition: 2028", "environments: {a: {edition: 2026}}", "environments: {a: {}, b: {edition: 2026}}"} {
		_, err := Parse("l.yaml", []byte(minimal+text), env)
		if got := fmt.Sprint(err); !strings.HasPrefix(got, place) || !strings.Contains(got, "remove the line") || strings.Contains(got, "\n") {
			t.Errorf("%s: %s", text, got)
		}
	}
}
