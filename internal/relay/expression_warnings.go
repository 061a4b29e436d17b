package relay

import (
	"maps"
	"slices"
)

// Warnings returns the expressions that compile, but may not do what was meant. Each warning begins with the name of
// its setting. NewRoute reports the expressions that do not compile.
func (r Rules) Warnings() (warnings []string) {
	add := func(what, text string) {
		if program, _ := eventEnv().Compile(text); program != nil {
			for _, warning := range program.Warnings(nil) {
				warnings = append(warnings, what+": "+warning.String())
			}
		}
	}
	addTemplate := func(what, text string) {
		if t, err := parseTemplate(text, what); err == nil {
			for _, x := range t.expressions {
				add(what, x.text)
			}
		}
	}
	add("when", r.When)
	add("key", r.Key)
	addTemplate("topic", r.Topic)
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		addTemplate("headers."+name, r.Headers[name])
	}
	return warnings
}
