package events

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/plan"
)

// RuleKind has the event rules, the outboxes and the contracts.
func RuleKind() kind.Kind {
	return kind.Kind{
		Adopt: func(running, next *config.Config) {
			running.Events.Rules, running.Events.Outbox, running.Events.Contracts = next.Events.Rules, next.Events.Outbox, next.Events.Contracts
			running.Texts.Rules, running.Texts.Contracts = next.Texts.Rules, next.Texts.Contracts
		},
		Describe: describeRules,
	}
}

// Service returns the service that changes the declarations. It must come before that of the consumers.
func (r *Rules) Service() kind.Service {
	return kind.Service{Objects: []*kind.ObjectKind{{Name: "rule", Wanted: r.wanted, Record: r.record, Adopted: r.adopt}}}
}

// wanted returns the declarations of a target. Their instances do nothing: they show what is in force.
func (r *Rules) wanted(_ context.Context, t kind.Target) (all []*kind.Definition, err error) {
	objects, _ := describeRules(t.Config) // the start or CheckDeclarations reports the error
	for _, o := range objects {
		all = append(all, &kind.Definition{Object: o, Open: func(context.Context, kind.Opening) (*kind.Instance, error) { return &kind.Instance{}, nil }})
	}
	if t.File == nil {
		return all, nil
	}
	errs := []error{CheckDeclarations(t.Config)}
	for _, err := range kind.Flatten(r.CheckFit(t.Config, t.Tables)) {
		for line := range strings.Lines(err.Error()) {
			errs = append(errs, fmt.Errorf("%s; if it is written for a migration, run before that: lanternist apply --prepare", strings.TrimSpace(line)))
		}
	}
	return all, errors.Join(errs...)
}

// CheckFit returns where the rules and outboxes of a configuration do not fit some tables.
func (r *Rules) CheckFit(cfg *config.Config, tables []*row.Schema) error {
	current, _ := follow.OutboxesOf(cfg, r.host.Registry).Current(cfg, tables)
	d, _ := DeclaredRules(current) // CheckDeclarations reports the error
	return errors.Join(envelopes.CheckRules(d.Rules, tables, r.host.Registry.Lineage), envelopes.CheckOutboxes(d.Outboxes, tables))
}

// CheckDeclarations returns the errors of rules, outboxes and contracts that no migration can end.
func CheckDeclarations(cfg *config.Config) error {
	types, err := LoadContracts(cfg)
	if err != nil {
		types = nil
	}
	return errors.Join(err, Check(cfg, types, nil))
}

// describeRules returns the objects of the valid rules, outboxes and contracts.
func describeRules(cfg *config.Config) (all []plan.Object, err error) {
	d, err := DeclaredRules(cfg)
	add := func(name string, settings map[string]string, onChange, removed string) {
		o := plan.Object{Name: name, Settings: []plan.Setting{}, OnChange: onChange, Backlog: plan.Backlog{Note: removed}}
		for _, key := range slices.Sorted(maps.Keys(settings)) {
			o.Settings = append(o.Settings, plan.Setting{Name: key, Value: settings[key]})
		}
		all = append(all, o)
	}
	for _, r := range d.Rules {
		name := "rule." + r.Name
		if slices.ContainsFunc(d.Rules, func(other *envelopes.Rule) bool { return other != r && other.Name == r.Name }) {
			name += "@" + r.Table
		}
		add(name, r.Keys(), "it also applies to earlier changes, unless it follows a migration", "its events, also unread ones")
	}
	for _, o := range d.Outboxes {
		add("outbox."+o.Table, o.Columns, "it also applies to earlier rows", "its events, also unread ones; its rows become row events")
	}
	if c := cfg.Events.Contracts; c.Dir != "" {
		add("contracts", map[string]string{"compatibility": c.Compatibility, "strict": strconv.FormatBool(c.Strict)}, "it applies at once", "")
	}
	byType := map[string]map[string]string{}
	for _, file := range contractsOf(cfg).Files {
		name, path, _ := strings.Cut(file.Path, "/")
		if byType[name] == nil {
			byType[name] = map[string]string{}
		}
		byType[name][path] = fmt.Sprintf("%x", sha256.Sum256(file.Text))[:16]
	}
	for _, name := range slices.Sorted(maps.Keys(byType)) {
		add("contract."+name, byType[name], "it also applies to earlier events", "")
	}
	return all, err
}
