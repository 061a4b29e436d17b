package follow

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
)

// Outboxes has all definitions of the tables that events.outbox names or has named, by OID.
type Outboxes map[uint32][]*row.Schema

// OutboxesOf returns the definitions in a registry.
func OutboxesOf(cfg *config.Config, registry *schemas.Registry) Outboxes {
	all := Outboxes{}
	for _, o := range cfg.Events.Outbox {
		named := envelopes.Outbox{Table: o.Table}
		for _, s := range registry.Tables() {
			if versions := registry.Lineage(s.OID); named.Names(versions) {
				all[s.OID] = versions
			}
		}
	}
	return all
}

// Current returns the configuration with the names that outboxes use in some tables, and what migrations have changed.
func (all Outboxes) Current(cfg *config.Config, tables []*row.Schema) (_ *config.Config, differences []Difference) {
	next := *cfg
	next.Events.Outbox = nil
	for _, configured := range cfg.Events.Outbox {
		o, before := &envelopes.Outbox{Table: configured.Table, Columns: configured.Columns}, len(next.Events.Outbox)
		for _, s := range tables {
			if s.QualifiedName() != o.Table && !o.Names(all[s.OID]) {
				continue
			}
			now := o.Renamed(s, all[s.OID])
			if now.Table == o.Table || !o.Names(tables) { // no edit is due for a table that was replaced
				differences = slices.Concat(differences, renames(o, now), all.lostPayload(o, now, s))
			}
			next.Events.Outbox = append(next.Events.Outbox, config.Outbox{Table: now.Table, Columns: now.Columns})
		}
		if len(next.Events.Outbox) == before {
			next.Events.Outbox = append(next.Events.Outbox, configured)
		}
	}
	return &next, differences
}

func renames(was, now *envelopes.Outbox) (list []Difference) {
	add := func(change, edit string) {
		list = append(list, Difference{change + ", and the events stay the same", edit})
	}
	if now.Table != was.Table {
		add(fmt.Sprintf("outbox %s is now %s", was.Table, now.Table), fmt.Sprintf("write %s in events.outbox", now.Table))
	}
	for _, part := range envelopes.OutboxColumns {
		if name := now.Column(part); name != was.Column(part) {
			add(fmt.Sprintf("column %q of outbox %s is now %q", was.Column(part), now.Table, name),
				fmt.Sprintf("write `%s: %s` in events.outbox.columns", part, name))
		}
	}
	return list
}

// lostPayload reports a payload that is gone. envelopes.CheckOutboxes does not, because an outbox need not have one.
func (all Outboxes) lostPayload(configured, o *envelopes.Outbox, now *row.Schema) []Difference {
	has := func(s *row.Schema) bool { return s.Column(o.Column("payload")) >= 0 }
	had := false
	for _, versions := range all { // also in a table that this one has replaced
		had = had || configured.Names(versions) && slices.ContainsFunc(versions, has)
	}
	if has(now) || !had {
		return nil
	}
	return []Difference{{
		fmt.Sprintf("outbox %s no longer has the column %q, so events lack their payload", o.Table, o.Column("payload")),
		"name another column in events.outbox.columns, and run: lanternist apply",
	}}
}
