package process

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

	"github.com/lanternist/lanternist/internal/base/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// Test is a test of a process from a file.
type Test struct {
	Name  string
	File  string
	Line  int
	lines []line
	of    *Process
}

// line is one line of a test: an event, or one of the words below.
type line struct {
	line    int
	word    string
	event   json.RawMessage
	after   time.Duration
	until   time.Time // in place of after
	pending []string  // steps
	results []stepResult
	expect  *expectation
	tables  statedTables
}

type stepResult struct {
	step   string
	answer json.RawMessage
	reason string
}

// The words of tests that are no event types.
const (
	wordAfter      = "after"      // time passes
	wordAnswered   = "answered"   // a call is answered
	wordRefused    = "refused"    // a call is refused
	wordUnanswered = "unanswered" // all attempts of a call had no answer
	wordPending    = "pending"    // calls stay open until a line gives their results
	wordRows       = "rows"       // tables have these rows from now on
	wordExpect     = "expect"
)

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
	p := &parser{file: file}
	roots := p.documents(data)
	var tests []*Test
	var definitions views.Problems
	for _, root := range roots {
		root = resolve(root)
		process, err := p.tested(root)
		if p.process = process; err != nil && !errors.As(err, &definitions) {
			p.addf(root.Line, "%v", err)
		}
		p.pairs(root, "a file of tests", []string{"file", "process", "tests"}, func(key, value *yaml.Node) {
			if key.Value != "tests" {
				return
			}
			p.pairs(value, "tests", nil, func(key, value *yaml.Node) {
				tests = append(tests, &Test{Name: key.Value, File: file, Line: key.Line, of: process, lines: p.lines(value, key.Value)})
			})
		})
	}
	if len(tests) == 0 && len(p.found) == 0 && len(definitions) == 0 {
		p.addf(1, "no test is here")
	}
	if all := append(definitions, p.found...); len(all) > 0 {
		return nil, all
	}
	return tests, nil
}

// tested returns the process that the tests of a document are about.
func (p *parser) tested(n *yaml.Node) (*Process, error) {
	file := find(n, "file")
	if file == nil || file.Value == "" {
		return nil, errors.New(`the tests need the file of the definition, relative to their own, as in file: place_order.yaml`)
	}
	path := file.Value
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(p.file), path)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("file: %w", err)
	}
	all, err := Parse(path, text)
	if err != nil {
		return nil, err
	}
	name := find(n, "process")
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
		p.addf(n.Line, "%s must be a list, for example: - order.placed: {order_id: 42}", what)
		return nil
	}
	for _, item := range n.Content {
		item = resolve(item)
		if item.Kind != yaml.MappingNode || len(item.Content) != 2 {
			p.addf(item.Line, "%s: each line has one key: an event type, %s, %s, %s, %s, %s, %s or %s",
				what, wordAfter, wordAnswered, wordRefused, wordUnanswered, wordPending, wordRows, wordExpect)
			continue
		}
		key, value := item.Content[0], resolve(item.Content[1])
		l := line{line: key.Line, word: key.Value}
		switch key.Value {
		case wordAfter:
			var err error
			if l.until, err = time.Parse(time.RFC3339, value.Value); err != nil {
				l.after = p.duration(value, what+": after")
			}
		case wordPending:
			if value.Kind == yaml.MappingNode { // an event of that type
				l.event = p.json(value)
			} else if value.Decode(&l.pending) != nil || len(l.pending) == 0 {
				p.addf(value.Line, "%s: pending needs a list of steps, as in pending: [charge]", what)
			}
		case wordRows:
			l.tables = p.statedTables(value, what+": rows")
		case wordExpect:
			l.expect = &expectation{}
			text, err := yamlfile.Write(value)
			decoder := yaml.NewDecoder(bytes.NewReader(text))
			decoder.KnownFields(true)
			if err = errors.Join(err, decoder.Decode(l.expect)); err != nil {
				p.addf(value.Line, "%s: expect has state, status, reason, emitted, emitted_to, called, requests, undone and columns: %s", what, yamlfile.Split(err.Error()).Text)
			}
		case wordAnswered, wordRefused, wordUnanswered:
			p.pairs(value, what+": "+key.Value, nil, func(step, value *yaml.Node) {
				l.results = append(l.results, stepResult{step.Value, p.json(value), value.Value})
			})
			if value.Kind == yaml.MappingNode && l.results == nil {
				p.addf(value.Line, "%s: %s names no step; write {STEP: value}", what, key.Value)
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
	p.addf(n.Line, "this is no JSON: %v", err)
	return nil
}

// Run runs the test. The error says what differs. The trial has the history of the instance.
func (t *Test) Run() (*Trial, error) {
	trial := NewTrial(t.of, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	from := 0
	for _, l := range t.lines {
		if err := t.run(trial, &l, from); err != nil {
			return trial, fmt.Errorf("%s:%d: %w", t.File, l.line, err)
		}
		if l.expect != nil {
			from = len(trial.History)
		}
	}
	if err := trial.catchUp(""); err != nil {
		return trial, fmt.Errorf("%s:%d: after the last line: %w", t.File, t.Line, err)
	}
	return trial, nil
}

func (t *Test) run(trial *Trial, l *line, from int) error {
	for _, step := range l.pending {
		if err := errors.Join(trial.catchUp(step), trial.Delay(step)); err != nil {
			return err
		}
	}
	for _, r := range l.results {
		if err := trial.catchUp(r.step); err != nil {
			return err
		}
		var err error
		if l.word == wordAnswered {
			err = trial.Answer(r.step, r.answer)
		} else {
			err = trial.Refuse(r.step, r.reason, l.word == wordUnanswered)
		}
		if err != nil {
			return err
		}
	}
	if maps.Copy(trial.tables, l.tables); l.results != nil || l.tables != nil || l.pending != nil {
		return nil
	}
	if err := trial.catchUp(""); err != nil {
		return err
	}
	switch l.word {
	case wordAfter:
		if l.after == 0 {
			return trial.PassUntil(l.until.UTC())
		}
		return trial.PassUntil(trial.Now.Add(l.after))
	case wordExpect:
		return l.expect.compare(trial, from)
	}
	return trial.Event(l.word, l.event)
}

// compare returns everything that differs.
func (e *expectation) compare(t *Trial, from int) error {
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
	errs = append(errs, t.compareRequests(e.Requests))
	for name, want := range e.Columns {
		text, err := json.Marshal(want)
		c := t.process.column(name)
		if c == nil {
			err = errors.New("the process has no such column")
		} else if err == nil {
			text, err = columnJSON(&c.Type, text)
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

// records calls visit for each decision in the history, beginning with an index.
func (t *Trial) records(from int, visit func(*Record)) {
	for _, h := range t.History[from:] {
		var r Record
		if strings.HasPrefix(h.Type, reserved) && json.Unmarshal(h.Data, &r) == nil {
			visit(&r)
		}
	}
}

// Emitted returns the types of the events that the definition emitted to the instance's stream.
func (t *Trial) Emitted(from int) (types []string) {
	for _, h := range t.History[from:] {
		if !strings.HasPrefix(h.Type, reserved) {
			types = append(types, h.Type)
		}
	}
	return types
}

// EmittedTo returns the types of the events that the definition emitted to other streams, by stream.
func (t *Trial) EmittedTo(from int) map[string][]string {
	var all []Reference
	t.records(from, func(r *Record) { all = append(all, r.Emitted...) })
	return typesByStream(all)
}

// Called returns the steps whose calls were made, without those that undo a step.
func (t *Trial) Called(from int) (steps []string) {
	t.records(from, func(r *Record) {
		if r.Call != nil && !r.Call.Undo {
			steps = append(steps, r.Call.Step)
		}
	})
	return steps
}

// Undone returns the steps that were undone, in this order. A refused step that did nothing is not among them.
func (t *Trial) Undone() (steps []string) {
	t.records(0, func(r *Record) {
		if r.Undone != "" && r.Failure == nil && r.Input == "" {
			steps = append(steps, r.Undone)
		}
	})
	return steps
}
