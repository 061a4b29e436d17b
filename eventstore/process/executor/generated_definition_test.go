package executor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// The kinds of actions of generated steps.
const (
	byHTTP = "http"
	bySQL  = "sql"
	byEmit = "emit"
)

// modelStep is a generated step, a member of a group, or the action of a state.
type modelStep struct {
	name         string
	stage        int    // its place in the sequence; members of a group have the same
	action, undo string // "" for none

	keeps, readsRows bool
	until, unless    bool
	declines         bool // it has "refuse"
	undoesDeclined   bool
	conditional      bool // it has "when"
	misspelled       bool // the first version of the definition has a wrong path for its undo
}

// modelStage is a step, a parallel group, a wait for a time, or a state.
type modelStage struct {
	name        string
	steps       []*modelStep // none for a wait
	group       bool
	conditional bool   // the group has "when"
	limit       string // "within" or "deadline", or the timer of a state
	loops       bool   // an event enters the state again
}

// model is a generated definition. Its stages follow each other.
type model struct {
	name          string
	states, early bool
	stages        []*modelStage
	steps         map[string]*modelStep
}

func pick[T any](random *rand.Rand, all ...T) T { return all[random.IntN(len(all))] }

func oneIn(random *rand.Rand, n int) bool { return random.IntN(n) == 0 }

func newModel(name string, random *rand.Rand) *model {
	m := &model{name: name, states: oneIn(random, 3), early: oneIn(random, 2), steps: map[string]*modelStep{}}
	for n := range 1 + random.IntN(4) {
		stage := &modelStage{name: fmt.Sprint("s", n)}
		m.stages = append(m.stages, stage)
		switch {
		case m.states:
			m.addStep(stage, stage.name, random)
			stage.loops = oneIn(random, 3)
			stage.limit = pick(random, "", "after: {20m: {to: undo}}", "after: {40m: {to: NEXT}}", `after: {20m: {stuck: "'late'"}}`,
				"at: {departure: {time: state.departure, to: undo}}")
			continue
		case oneIn(random, 10):
			continue
		case oneIn(random, 4):
			stage.group, stage.conditional = true, oneIn(random, 4)
			for member := range 2 + random.IntN(2) {
				m.addStep(stage, fmt.Sprint(stage.name, "m", member), random)
			}
		default:
			m.addStep(stage, stage.name, random)
		}
		if slices.ContainsFunc(stage.steps, func(s *modelStep) bool { return s.action != byEmit || s.until }) {
			stage.limit = pick(random, "", "within: 20m", "within: 40m", "within: 3h", "deadline: state.departure")
		}
	}
	return m
}

func (m *model) addStep(stage *modelStage, name string, random *rand.Rand) {
	s := &modelStep{name: name, stage: len(m.stages), action: pick(random, byHTTP, byHTTP, byHTTP, bySQL, bySQL, byEmit)}
	s.undo = pick(random, s.action, s.action, byHTTP, byHTTP, bySQL, byEmit, "")
	s.readsRows, s.misspelled = oneIn(random, 2), oneIn(random, 8)
	if s.action != byEmit {
		s.keeps, s.declines, s.undoesDeclined = oneIn(random, 2), oneIn(random, 3), s.undo != "" && oneIn(random, 2)
	}
	if !m.states {
		s.until, s.conditional = oneIn(random, 3), oneIn(random, 5)
		s.unless = s.until && oneIn(random, 2)
	}
	stage.steps, m.steps[name] = append(stage.steps, s), s
}

// conditions returns the names of the columns that "when" reads.
func (m *model) conditions() (names []string) {
	for _, stage := range m.stages {
		if stage.conditional {
			names = append(names, "runs_"+stage.name)
		}
		for _, s := range stage.steps {
			if s.conditional {
				names = append(names, "runs_"+s.name)
			}
		}
	}
	return names
}

// events returns the types of the events that lead on, and of those that undo the steps.
func (m *model) events() (good, bad []string) {
	good, bad = []string{"repriced"}, []string{"withdrawn"}
	for _, stage := range m.stages {
		if stage.loops {
			good = append(good, "again."+stage.name)
		}
		for _, s := range stage.steps {
			if s.until || m.states {
				good = append(good, "done."+s.name, "done."+s.name)
			}
			if s.unless {
				bad = append(bad, "denied."+s.name)
			}
		}
	}
	return good, bad
}

// text returns the definition. Each version has other requests.
func (m *model) text(version int) string {
	columns := []string{"visit: bigint", "price: bigint", "audits: bigint", "departure: timestamptz"}
	for _, name := range m.conditions() {
		columns = append(columns, name+": boolean")
	}
	var stages []string
	for n, stage := range m.stages {
		for _, s := range stage.steps {
			columns = append(columns, "id_"+s.name+": text", "receipt_"+s.name+": text")
		}
		if !m.states {
			stages = append(stages, "  - "+stage.name+": "+stage.asStep(version))
			continue
		}
		next := "completed"
		if n+1 < len(m.stages) {
			next = m.stages[n+1].name
		}
		stages = append(stages, "  "+stage.name+": "+strings.ReplaceAll(stage.asState(version), "NEXT", next))
	}
	form, audit := "steps", "1"
	if version == 0 {
		audit = "data.missing" // makes the instance stuck
	}
	if m.states {
		form = "states"
	}
	return fmt.Sprintf("process: %s\nstart: begun\nkey: data.key\n%scolumns: %s\nrows: {account: {public.accounts: key}}\n"+
		"on: {withdrawn: {to: undo}, repriced: {set: {price: state.price + 1}}, audited: {set: {audits: state.audits + %s}}}\n%s:\n%s\n",
		m.name, only(m.early, "early: 1d\n"), mapping(columns...), audit, form, strings.Join(stages, "\n"))
}

func (stage *modelStage) asStep(version int) string {
	switch {
	case stage.steps == nil:
		return "{at: state.departure}"
	case !stage.group:
		return mapping(append(stage.steps[0].members(version), stage.limit)...)
	}
	var members []string
	for _, s := range stage.steps {
		members = append(members, mapping(s.name+": "+mapping(s.members(version)...)))
	}
	return mapping("parallel: [\n      "+strings.Join(members, ",\n      ")+"]", stage.limit, only(stage.conditional, "when: state.runs_"+stage.name))
}

func (stage *modelStage) asState(version int) string {
	again := only(stage.loops, fmt.Sprintf("again.%[1]s: {set: {visit: state.visit + 1}, to: %[1]s}", stage.name))
	return mapping("do: "+mapping(stage.steps[0].members(version)...), "on: "+mapping("done."+stage.name+": {to: NEXT}", again), stage.limit)
}

// members returns the members of the step's mapping.
func (s *modelStep) members(version int) []string {
	undo := "none"
	if s.undo != "" {
		undo = mapping(s.request(s.undo, true, version))
	}
	return []string{
		s.request(s.action, false, version), "undo: " + undo,
		only(s.action != byEmit, "retry: {attempts: 2, first: 8m, max: 8m}"),
		only(s.keeps, "keep: {id_"+s.name+": answer.id}"),
		only(s.declines, fmt.Sprintf(`refuse: {when: answer.status == "declined", reason: answer.status, undo: %t}`, s.undoesDeclined)),
		only(s.until, "until: {done."+s.name+": {keep: {receipt_"+s.name+": data.key}}}"),
		only(s.unless, "unless: {denied."+s.name+`: "'denied'"}`),
		only(s.conditional, "when: state.runs_"+s.name),
	}
}

// request returns an action. Its data is an order.
func (s *modelStep) request(kind string, undo bool, version int) string {
	data := mapping("key: key", `step: "'`+s.name+`'"`, fmt.Sprintf(`undo: "%t", version: "%d"`, undo, version), "visit: state.visit", "price: state.price",
		only(undo, "id: state.id_"+s.name+", receipt: state.receipt_"+s.name), only(s.readsRows && kind != byEmit, "iban: rows.account.iban"))
	switch {
	case kind == byEmit:
		return "emit: {ordered: " + data + "}"
	case kind == bySQL:
		return "sql: {function: shop.order, with: " + data + "}"
	case undo && s.misspelled && version == 0:
		return `http: {service: partner, post: "'/wrong'", body: ` + data + "}"
	}
	return `http: {service: partner, post: "'/'", body: ` + data + "}"
}

// only returns a text if a condition holds.
func only(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// mapping returns a YAML mapping of the members that are not empty.
func mapping(members ...string) string {
	return "{" + strings.Join(slices.DeleteFunc(members, func(m string) bool { return m == "" }), ", ") + "}"
}
