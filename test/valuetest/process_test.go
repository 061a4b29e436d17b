package valuetest_test

import (
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/row"
)

const keyedProcess = `process: p
start: %s
key: data.after.%s
steps:
  - note: {emit: {noted: {id: key}}, undo: none}
`

// tryProcessKeys checks that two events name the same instance exactly if their values are equal.
func (b *batch) tryProcessKeys() {
	for _, s := range b.subjects {
		if b.shown[s] != nil && !s.viewsOnly {
			b.record(s, "process-key", false, b.judgeKeys(s))
		}
	}
}

func (b *batch) judgeKeys(s *subject) error {
	start := event.Type(event.Insert, &row.Schema{Namespace: "public", Name: "things"})
	list, err := processfile.Parse("p.yaml", fmt.Appendf(nil, keyedProcess, start, s.field()))
	must(b.t, err)
	p := list[0]
	if problems := p.Refusals(b.catalog); len(problems) > 0 && problems[0].Line == 3 {
		return fmt.Errorf("%w: %w", errRefused, problems[0])
	}
	pairs, err := b.query(viewCase{sql: "SELECT thing, other, $a = $other FROM pairs a WHERE 1 < thing AND thing < other"}.expand(s).sql)
	if err != nil {
		return err
	}
	keys := map[int]string{}
	for id, value := range b.shown[s] {
		data := asJSON(map[string]any{"after": map[string]any{s.field(): value}})
		if key, err := p.Key(&process.Input{Type: start, Data: []byte(data)}); err == nil {
			keys[id] = key
		} else if value != nil && value != "" { // these are no keys
			return fmt.Errorf("%s: %w", asJSON(value), err)
		}
	}
	for _, pair := range pairs {
		thing, other := b.integer(pair[0]), b.integer(pair[1])
		if keys[thing] != "" && keys[other] != "" && (keys[thing] == keys[other]) != (pair[2] == "t") {
			return fmt.Errorf("%s and %s have the keys %q and %q; equal in Postgres: %s",
				asJSON(b.shown[s][thing]), asJSON(b.shown[s][other]), keys[thing], keys[other], pair[2])
		}
	}
	return nil
}
