package events

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views"
)

// UsedTables returns the tables that views, event rules and outboxes need, in the form of cdc.Config.Tables. A
// definition with errors, which are reported elsewhere, adds none.
func UsedTables(cfg *config.Config, defs []*views.Definition) []string {
	var names []string
	add := func(name string) {
		if schema, table, ok := strings.Cut(name, "."); ok && !strings.Contains(name, `"`) {
			name = `"` + schema + `"."` + table + `"`
		}
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, def := range defs {
		for _, name := range def.Uses() {
			add(name)
		}
	}
	events, _ := DeclaredRules(cfg) // Check reports the error
	for _, r := range events.Rules {
		add(r.Table)
	}
	for _, o := range events.Outboxes {
		add(o.Table)
	}
	return names
}
