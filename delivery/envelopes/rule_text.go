package envelopes

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Keys returns the keys of the rule with their values in YAML. They do not depend on the layout of its file.
func (r *Rule) Keys() map[string]string {
	var ops, with []string
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if slices.Contains(r.Ops, changes[name]) {
			ops = append(ops, name)
		}
	}
	for _, w := range r.with {
		var on []string
		for _, columns := range w.on {
			on = append(on, fmt.Sprintf("%q: %q", columns.theirs, columns.ours))
		}
		members := []string{fmt.Sprintf("rows: %q", w.table), "on: " + mapping(on)}
		if data := w.data.yaml(); data != "" {
			members = append(members, "data: "+data)
		}
		with = append(with, fmt.Sprintf("%q: %s", w.name, mapping(members)))
	}
	keys := map[string]string{
		"event": quoted(r.Event), "name": quoted(r.Name), "on": fmt.Sprintf("{%q: [%s]}", r.Table, strings.Join(ops, ", ")),
		"when": quoted(r.when.text), "subject": quoted(r.subject.text), "data": r.data.yaml(),
	}
	if r.Version > 0 {
		keys["version"] = strconv.Itoa(r.Version)
	}
	if len(with) > 0 {
		keys["with"] = mapping(with)
	}
	maps.DeleteFunc(keys, func(_, value string) bool { return value == "" })
	return keys
}

// text returns the rule in a form that ParseRules reads.
func (r *Rule) text() (text string) {
	keys := r.Keys()
	for _, key := range ruleKeys {
		if keys[key] != "" {
			text += key + ": " + keys[key] + "\n"
		}
	}
	return text
}

// yaml returns the template in one line, or "" if it is empty.
func (t *template) yaml() string {
	if !t.object {
		return quoted(t.text)
	}
	members := make([]string, len(t.members))
	for i := range t.members {
		members[i] = fmt.Sprintf("%q: %s", t.members[i].name, t.members[i].yaml())
	}
	return mapping(members)
}

func mapping(members []string) string { return "{" + strings.Join(members, ", ") + "}" }

func quoted(text string) string {
	if text == "" {
		return ""
	}
	return strconv.Quote(text)
}
