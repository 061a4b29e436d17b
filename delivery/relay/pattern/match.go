package pattern

// Match reports whether an event matches. The event is what encoding/json decodes into an any with UseNumber:
// map[string]any, []any, string, json.Number, bool and nil. A value of another type equals no value of a pattern.
//
// The cost has a bound: Match reads the event once and compares each value at a field of the pattern with the entries
// of its lists. Then it visits each list element below a field at most once for each combination of $or, of which
// there are at most CombinationsMax.
func (p *Pattern) Match(event any) bool {
	var s scope
	if _, ok := event.(map[string]any); !ok {
		return false
	}
	s.read(event, p.fields)
	return p.matches(&s)
}

func (p *Pattern) matches(event *scope) bool {
	for _, combination := range p.combinations {
		if event.matches(combination, p.absent) {
			return true
		}
	}
	return false
}

// matches reports whether all conditions of a set match, with those below a list in the same element. Conditions of the
// set absent match a field that is missing.
//
// The first condition below a list, in the order of paths, chooses the element, and the others see only this one. A
// value that belongs to no element, such as a text beside objects in the same list, matches without a choice.
func (s *scope) matches(conditions, absent fieldSet) bool {
	absent = absent.without(s.present)
	conditions = conditions.without(s.matched)
	for i := range s.lists {
		l := &s.lists[i]
		below := conditions.and(l.present)
		if below.isEmpty() {
			continue
		}
		if !l.matches(below, absent) {
			return false
		}
		conditions = conditions.without(below)
	}
	return conditions.without(absent).isEmpty()
}

func (l *list) matches(conditions, absent fieldSet) bool {
	first := conditions.first()
	for i := range l.elements {
		if e := &l.elements[i]; e.has(first) && e.matches(conditions, absent) {
			return true
		}
	}
	return false
}

// has reports whether the field of a condition has a value in the element.
func (s *scope) has(condition int) bool {
	if s.present.has(condition) {
		return true
	}
	for i := range s.lists {
		if s.lists[i].present.has(condition) {
			return true
		}
	}
	return false
}
