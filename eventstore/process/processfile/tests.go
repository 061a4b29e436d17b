package processfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// Test is a test of a process from a file.
type Test struct {
	Name  string
	File  string
	Line  int
	lines []line
	of    *process.Process
}

// line is one line of a test: an event, or one of the words such as process.WordAfter.
type line struct {
	line    int
	word    string
	event   json.RawMessage
	after   time.Duration
	until   time.Time // in place of after
	pending []string  // steps
	results []stepResult
	expect  *expectation
	tables  process.StatedTables
}

type stepResult struct {
	step   string
	answer json.RawMessage
	reason string
}

// expectation is how the instance must be. Members that are not given are not compared.
type expectation struct {
	State   *string        `yaml:"state"`
	Status  *string        `yaml:"status"`
	Reason  *string        `yaml:"reason"`
	Emitted *[]string      `yaml:"emitted"` // types, since the last expect
	Called  *[]string      `yaml:"called"`  // steps, since the last expect
	Undone  *[]string      `yaml:"undone"`  // steps, since the start, in the order in which they were undone
	Columns map[string]any `yaml:"columns"`
	// EmittedTo has the types that were appended to other streams since the last expect, by stream.
	EmittedTo map[string][]string `yaml:"emitted_to"`
	// Requests has the body or the arguments of the last call, by step; that of an undo by STEP.undo.
	Requests map[string]any `yaml:"requests"`
}

// ParseTests reads a file with tests and the definition that it names. The error is views.Problems, with every mistake.
func ParseTests(file string, data []byte) ([]*Test, error) {
	p := &parser{File: file}
	roots := p.Documents(data)
	var tests []*Test
	var definitions views.Problems
	for _, root := range roots {
		tested, err := p.tested(root)
		if p.process = tested; err != nil && !errors.As(err, &definitions) {
			p.Addf(root.Line, "%v", err)
		}
		p.Pairs(root, "a file of tests", []string{"file", "process", "tests"}, func(key, value *yaml.Node) {
			if key.Value != "tests" {
				return
			}
			p.Pairs(value, "tests", nil, func(key, value *yaml.Node) {
				tests = append(tests, &Test{Name: key.Value, File: file, Line: key.Line, of: tested, lines: p.lines(value, key.Value)})
			})
		})
	}
	if len(tests) == 0 && len(p.Problems) == 0 && len(definitions) == 0 {
		p.Addf(1, "no test is here")
	}
	if all := append(definitions, p.Problems...); len(all) > 0 {
		return nil, all
	}
	return tests, nil
}

// tested returns the process that the tests of a document are about.
func (p *parser) tested(n *yaml.Node) (*process.Process, error) {
	file := yamlfile.Find(n, "file")
	if file == nil || file.Value == "" {
		return nil, errors.New(`the tests need the file of the definition, relative to their own, as in file: place_order.yaml`)
	}
	path := file.Value
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(p.File), path)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("file: %w", err)
	}
	all, err := Parse(path, text)
	if err != nil {
		return nil, err
	}
	name := yamlfile.Find(n, "process")
	if name == nil && len(all) == 1 {
		return all[0], nil
	}
	var names []string
	for _, made := range all {
		if name != nil && made.Name == name.Value {
			return made, nil
		}
		names = append(names, made.Name)
	}
	return nil, fmt.Errorf(`process must name one of those in %s: %s`, file.Value, strings.Join(names, ", "))
}

// lines reads the lines of a test.
func (p *parser) lines(n *yaml.Node, what string) (all []line) {
	if n.Kind != yaml.SequenceNode {
		p.Addf(n.Line, "%s must be a list, for example: - order.placed: {order_id: 42}", what)
		return nil
	}
	for _, item := range yamlfile.Items(n) {
		if item.Kind != yaml.MappingNode || len(item.Content) != 2 {
			p.Addf(item.Line, "%s: each line has one key: an event type, %s, %s, %s, %s, %s, %s or %s",
				what, process.WordAfter, process.WordAnswered, process.WordRefused, process.WordUnanswered, process.WordPending, process.WordRows, process.WordExpect)
			continue
		}
		key, value := item.Content[0], yamlfile.Resolve(item.Content[1])
		l := line{line: key.Line, word: key.Value}
		switch key.Value {
		case process.WordAfter:
			var err error
			if l.until, err = time.Parse(time.RFC3339, value.Value); err != nil {
				l.after = p.duration(value, what+": after")
			}
		case process.WordPending:
			if value.Kind == yaml.MappingNode { // an event of that type
				l.event = p.json(value)
			} else if value.Decode(&l.pending) != nil || len(l.pending) == 0 {
				p.Addf(value.Line, "%s: pending needs a list of steps, as in pending: [charge]", what)
			}
		case process.WordRows:
			l.tables = p.statedTables(value, what+": rows")
		case process.WordExpect:
			l.expect = &expectation{}
			text, err := yamlfile.Write(value)
			decoder := yaml.NewDecoder(bytes.NewReader(text))
			decoder.KnownFields(true)
			if err = errors.Join(err, decoder.Decode(l.expect)); err != nil {
				p.Addf(value.Line, "%s: expect has state, status, reason, emitted, emitted_to, called, requests, undone and columns: %s", what, yamlfile.Split(err.Error()).Text)
			}
		case process.WordAnswered, process.WordRefused, process.WordUnanswered:
			p.Pairs(value, what+": "+key.Value, nil, func(step, value *yaml.Node) {
				l.results = append(l.results, stepResult{step.Value, p.json(value), value.Value})
			})
			if value.Kind == yaml.MappingNode && l.results == nil {
				p.Addf(value.Line, "%s: %s names no step; write {STEP: value}", what, key.Value)
			}
		default:
			l.event = p.json(value)
		}
		all = append(all, l)
	}
	return all
}

// json converts a value to JSON.
func (p *parser) json(n *yaml.Node) json.RawMessage {
	var v any
	err := n.Decode(&v)
	if err == nil {
		var text []byte
		if text, err = json.Marshal(v); err == nil {
			return text
		}
	}
	p.Addf(n.Line, "this is no JSON: %v", err)
	return nil
}

// Run runs the test. The error says what differs. The trial has the history of the instance.
func (t *Test) Run() (*process.Trial, error) {
	trial := process.NewTrial(t.of, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	from := 0
	for _, l := range t.lines {
		if err := t.run(trial, &l, from); err != nil {
			return trial, fmt.Errorf("%s:%d: %w", t.File, l.line, err)
		}
		if l.expect != nil {
			from = len(trial.History)
		}
	}
	if err := trial.CatchUp(""); err != nil {
		return trial, fmt.Errorf("%s:%d: after the last line: %w", t.File, t.Line, err)
	}
	return trial, nil
}

func (t *Test) run(trial *process.Trial, l *line, from int) error {
	for _, step := range l.pending {
		if err := errors.Join(trial.CatchUp(step), trial.Delay(step)); err != nil {
			return err
		}
	}
	for _, r := range l.results {
		if err := trial.CatchUp(r.step); err != nil {
			return err
		}
		var err error
		if l.word == process.WordAnswered {
			err = trial.Answer(r.step, r.answer)
		} else {
			err = trial.Refuse(r.step, r.reason, l.word == process.WordUnanswered)
		}
		if err != nil {
			return err
		}
	}
	if maps.Copy(trial.Tables, l.tables); l.results != nil || l.tables != nil || l.pending != nil {
		return nil
	}
	if err := trial.CatchUp(""); err != nil {
		return err
	}
	switch l.word {
	case process.WordAfter:
		if l.after == 0 {
			return trial.PassUntil(l.until.UTC())
		}
		return trial.PassUntil(trial.Now.Add(l.after))
	case process.WordExpect:
		return l.expect.compare(trial, from)
	}
	return trial.Event(l.word, l.event)
}

// compare returns everything that differs.
func (e *expectation) compare(t *process.Trial, from int) error {
	var errs []error
	same := func(what string, want *string, got string) {
		if want != nil && *want != got {
			errs = append(errs, fmt.Errorf("%s is %q, want %q", what, got, *want))
		}
	}
	list := func(what string, want *[]string, got []string) {
		if want != nil && !slices.Equal(*want, got) {
			errs = append(errs, fmt.Errorf("%s: [%s], want [%s]", what, strings.Join(got, ", "), strings.Join(*want, ", ")))
		}
	}
	same("state", e.State, t.At.State)
	same("status", e.Status, string(t.At.Status))
	same("reason", e.Reason, t.At.Reason)
	list("emitted", e.Emitted, t.Emitted(from))
	if got := t.EmittedTo(from); e.EmittedTo != nil {
		streams := slices.AppendSeq(slices.Collect(maps.Keys(got)), maps.Keys(e.EmittedTo))
		slices.Sort(streams)
		for _, stream := range slices.Compact(streams) {
			list("emitted to "+stream, new(e.EmittedTo[stream]), got[stream])
		}
	}
	list("called", e.Called, t.Called(from))
	list("undone", e.Undone, t.Undone())
	errs = append(errs, compareRequests(t, e.Requests))
	for name, want := range e.Columns {
		text, err := json.Marshal(want)
		c := t.Process.Column(name)
		if c == nil {
			err = errors.New("the process has no such column")
		} else if err == nil {
			text, err = t.Process.ColumnJSON(&c.Type, text)
		}
		got := t.At.Columns[name]
		if got == nil {
			got = json.RawMessage("null")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("columns.%s: %w", name, err))
		} else if !bytes.Equal(text, got) {
			errs = append(errs, fmt.Errorf("column %s is %s, want %s", name, got, text))
		}
	}
	return errors.Join(errs...)
}

// statedTables reads a line "rows" of a test.
func (p *parser) statedTables(n *yaml.Node, what string) process.StatedTables {
	tables := process.StatedTables{}
	p.Pairs(n, what, nil, func(table, rows *yaml.Node) {
		if p.process != nil {
			var read []string
			for _, source := range p.process.Rows {
				read = append(read, source.Table)
			}
			if !slices.Contains(read, table.Value) {
				p.Addf(table.Line, "%s: the process reads no table %q%s", what, table.Value, diag.Suggestion(table.Value, read))
			}
		}
		tables[table.Value] = map[string]json.RawMessage{}
		p.Pairs(rows, what+"."+table.Value, nil, func(key, columns *yaml.Node) {
			if columns.Kind != yaml.MappingNode {
				p.Addf(columns.Line, "%s: a row is a mapping of columns, as in {%s: {42: {name: Ann}}}", what, table.Value)
			}
			tables[table.Value][key.Value] = p.json(columns)
		})
	})
	return tables
}

// compareRequests compares the body or the arguments of the last call of each step.
func compareRequests(t *process.Trial, want map[string]any) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(want)) {
		request, made := t.Requests[name]
		var got any // its numbers are written as those of the test: 99.50 is 99.5
		if !made {
			errs = append(errs, fmt.Errorf("requests: %s has not been called", name))
		} else if yaml.Unmarshal(request, &got) != nil || process.SortedJSON(got) != process.SortedJSON(want[name]) {
			errs = append(errs, fmt.Errorf("the request of %s is %s, want %s", name, process.SortedJSON(request), process.SortedJSON(want[name])))
		}
	}
	return errors.Join(errs...)
}
