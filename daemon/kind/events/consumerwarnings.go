package events

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/secret"
)

// headerWarnings returns the headers of a webhook that probably have a secret.
func headerWarnings(to *config.Relay) (warnings []string) {
	if to == nil || to.Webhook.IsZero() {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(to.Headers)) {
		if secret.IsSecretHeader(name, to.Headers[name]) {
			warnings = append(warnings, "to.headers."+name+" looks like a secret; if it is one, move it to secret_headers")
		}
	}
	return warnings
}

// deleteWarnings returns the rules of a consumer that do not work for deletes, for the first table that has any.
func deleteWarnings(c *config.Consumer, tables []*row.Schema) []string {
	route, err := relay.NewRoute(consumerRules(c)) // other checks report the error
	// The preset sends no changes of tables.
	if err != nil || c.View != "" || c.To != nil && presetOf(c.To) == relay.Debezium {
		return nil
	}
	for _, s := range tables {
		deleted := event.Type(event.Delete, s)
		known := typeNames{all: []string{deleted}}
		if s.Namespace == "lanternist" || len(c.Types) > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(c.Types)), known.has) {
			continue
		}
		if warnings := route.DeleteWarnings(deleted); len(warnings) > 0 {
			return warnings
		}
	}
	return nil
}

// columnWarnings returns the rules of a consumer that read a column which none of its tables has.
func columnWarnings(c *config.Consumer, tables []*row.Schema) (warnings []string) {
	uses := consumerRules(c).Columns()
	if len(uses) == 0 {
		return nil
	}
	columns := map[string]bool{}
	for _, s := range tables {
		known, read := typeNames{all: tableTypes([]*row.Schema{s})}, len(c.Types) == 0
		for name, version := range c.Types {
			if known.has(name) && version != 0 {
				return nil // a cast may provide the column
			}
			read = read || known.has(name)
		}
		if read && s.Namespace != "lanternist" {
			for i := range s.Columns {
				columns[s.Columns[i].Name] = true
			}
		}
	}
	for _, use := range uses {
		if len(columns) > 0 && !use.Optional && !columns[use.Column] {
			warnings = append(warnings, fmt.Sprintf("%s reads the column %q, which is in no table of this consumer, so the consumer waits%s",
				use.Setting, use.Column, cmp.Or(diag.Suggestion(use.Column, slices.Sorted(maps.Keys(columns))), "; correct the name")))
		}
	}
	return warnings
}
