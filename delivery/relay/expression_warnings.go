package relay

import (
	"iter"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/expr"
)

// Warnings returns the expressions that compile, but may not do what was meant. Each warning begins with the name of
// its setting. NewRoute reports the expressions that do not compile.
func (r Rules) Warnings() (warnings []string) {
	for setting, program := range r.programs() {
		for _, warning := range program.Warnings(nil) {
			warnings = append(warnings, setting+": "+warning.String())
		}
	}
	return warnings
}

// programs returns the expressions that compile, each with the name of its setting.
func (r Rules) programs() iter.Seq2[string, *expr.Program] {
	type source struct{ setting, text string }
	sources := []source{{"when", r.When}, {"key", r.Key}}
	addTemplate := func(setting, text string) {
		if t, err := parseTemplate(text, setting); err == nil {
			for _, x := range t.expressions {
				sources = append(sources, source{setting, x.text})
			}
		}
	}
	addTemplate("topic", r.Topic)
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		addTemplate("headers."+name, r.Headers[name])
	}
	return func(yield func(string, *expr.Program) bool) {
		for _, s := range sources {
			if program, _ := eventEnv().Compile(s.text); program != nil && !yield(s.setting, program) {
				return
			}
		}
	}
}
