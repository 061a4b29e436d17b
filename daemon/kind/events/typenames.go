package events

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/schemas/listing"
)

// CheckNames warns of the types of consumers and processes that probably match no event, and of the unknown
// columns of consumers. It refuses none, because an application can write events of any type. declared is nil if the
// contracts have errors.
func CheckNames(cfg *config.Config, declared *contracts.Registry, tables []*row.Schema) (problems []kind.Problem) {
	processes, _ := DeclaredProcesses(cfg) // the check of processes reports the error
	known := knownTypes(cfg, declared, tables, processes)
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c := cfg.Events.Consumers[name]
		for _, warning := range columnWarnings(&c, tables) {
			problems = append(problems, kind.Problem{Where: "consumers", What: cfg.Problem("events.consumers."+name, warning).Error(), Warning: true})
		}
		for _, t := range slices.Sorted(maps.Keys(c.Types)) {
			if doubt := known.doubt(t); doubt != "" {
				what := cfg.Problem("events.consumers."+name+".types", doubt)
				problems = append(problems, kind.Problem{Where: "consumers", What: what.Error(), Warning: true})
			}
		}
	}
	for _, p := range processes {
		for _, t := range p.Types() {
			if meant := known.meant(t); meant != "" {
				what := p.Problemf(0, "%s waits for %s, which no captured table has; did you mean %s?", p.Name, t, meant)
				problems = append(problems, kind.Problem{Where: "processes", What: what.Error(), Warning: true})
			}
		}
	}
	return problems
}

// typeNames has the event types that a deployment is known to have.
type typeNames struct {
	all    []string
	tables []*row.Schema
	// open reports that outboxes or the event store are captured, and accept other types.
	open bool
}

func knownTypes(cfg *config.Config, registry *contracts.Registry, tables []*row.Schema, processes []*process.Process) *typeNames {
	k := &typeNames{tables: tables, open: len(cfg.Events.Outbox) > 0}
	entries := listing.BuiltIn()
	if registry != nil {
		entries = append(entries, listing.Declared(registry)...)
	}
	for _, e := range entries {
		k.all = append(k.all, e.Type)
	}
	for _, s := range tables {
		k.open = k.open || s.Namespace == "lanternist"
	}
	k.all = append(k.all, tableTypes(tables)...)
	events, _ := DeclaredRules(cfg) // Check reports the error
	for _, r := range events.Rules {
		k.all = append(k.all, r.Event)
	}
	for _, p := range processes {
		k.all = append(k.all, process.OwnTypes()...)
		for _, use := range p.Uses() {
			if use.Emits != "" {
				k.all = append(k.all, use.Emits)
			}
		}
	}
	k.open = k.open && !cfg.Events.Contracts.Strict
	return k
}

// tableTypes returns the event types of the rows and changes of tables.
func tableTypes(tables []*row.Schema) (types []string) {
	for _, s := range tables {
		for _, op := range []event.Op{event.Insert, event.Update, event.Delete, event.Truncate, event.Existing} {
			types = append(types, event.Type(op, s))
		}
	}
	return types
}

// has reports whether a type, or a pattern such as orders.*, matches a known type.
func (k *typeNames) has(name string) bool {
	prefix, pattern := strings.CutSuffix(name, "*")
	return slices.ContainsFunc(k.all, func(t string) bool { return t == name || pattern && strings.HasPrefix(t, prefix) })
}

// doubt returns why a type or a pattern probably matches no event, or "".
func (k *typeNames) doubt(name string) string {
	if k.has(name) {
		return ""
	}
	meant := k.meant(name)
	if likely, ok := listing.Misspelt(name, k.all); ok && meant == "" && !(k.open && listing.SameThing(name, likely)) {
		meant = likely
	}
	text := name + " matches no event type of the captured tables, contracts, rules or processes"
	switch {
	case meant != "":
		return fmt.Sprintf("%s; did you mean %s?", text, meant)
	case k.open:
		return ""
	}
	return text + "; add its table to source.tables, or declare it in events.contracts.dir"
}

// sqlOps has the endings of event types by the words that SQL and other tools use for them.
var sqlOps = map[string]string{
	"": "*", "*": "*", "insert": "created", "inserted": "created", "create": "created", "created": "created", "update": "updated",
	"updated": "updated", "delete": "deleted", "deleted": "deleted", "truncate": "truncated", "truncated": "truncated",
	"existing": "existing", "snapshot": "existing", "read": "existing",
}

// meant returns the type of a table's events for an unknown name that has the table with a wrong schema, no ending, or
// the ending of SQL. It returns "" for all other names.
func (k *typeNames) meant(name string) string {
	if k.has(name) {
		return ""
	}
	for _, s := range k.tables {
		prefix := strings.TrimSuffix(event.Type(event.Insert, s), "created")
		for _, table := range []string{s.Namespace + "." + s.Name, s.Name} {
			rest, ok := strings.CutPrefix(name+".", table+".")
			if ending := sqlOps[strings.ToLower(strings.TrimSuffix(rest, "."))]; ok && ending != "" && s.Namespace != "lanternist" {
				return prefix + ending
			}
		}
	}
	return ""
}
