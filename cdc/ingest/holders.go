package ingest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// Consumers know a table by its name. keyHolder and the hash of a name are the key of the OID of the last captured table
// that had the name. The functions of this file need the turn of Tables.
const keyHolder = "ingest/holder/"

func holderKey(table *row.Schema) string {
	sum := sha256.Sum256([]byte(table.Namespace + "\x00" + table.Name))
	return fmt.Sprintf("%s%x", keyHolder, sum[:16])
}

// readHolders reads the holders of names. Older releases stored none, but their shapes have the names.
func (t *Tables) readHolders(ctx context.Context, shapes map[uint32]*cdc.Shape) error {
	err := t.pump.control.List(ctx, keyHolder, func(key string, value []byte) error {
		oid, err := strconv.ParseUint(string(value), 10, 32)
		t.holders[key] = uint32(oid)
		return wrapped(key, err)
	})
	if err != nil {
		return fmt.Errorf("read the names of captured tables: %w", err)
	}
	var tables []*row.Schema
	for _, oid := range slices.Backward(slices.Sorted(maps.Keys(shapes))) { // the newer of two tables first
		if !isOutdated(shapes[oid]) {
			tables = append(tables, shapes[oid].Definition)
		}
	}
	first := slices.Min(append(slices.Collect(maps.Values(t.captured.since)), never)) // later tables claim their names
	unchecked := slices.DeleteFunc(slices.Clone(t.initial), func(s *row.Schema) bool {
		return !isOutdated(shapes[s.OID]) || t.captured.since[s.OID] > first
	})
	for _, s := range append(tables, unchecked...) { // these may be replaced before their first check
		if t.admitted(s) && t.holders[holderKey(s)] == 0 {
			if err := t.putHolder(ctx, s); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *Tables) putHolder(ctx context.Context, table *row.Schema) error {
	if err := t.pump.control.Put(ctx, holderKey(table), strconv.AppendUint(nil, uint64(table.OID), 10)); err != nil {
		return fmt.Errorf("write the name of %s: %w", table.QualifiedName(), err)
	}
	t.holders[holderKey(table)] = table.OID
	return nil
}

// releaseLedgers forgets the holders of removed ledgers. No consumer has their rows, so a later one replaces nothing.
func (t *Tables) releaseLedgers(ctx context.Context, removed []string) error {
	matches, err := cdc.Captures(removed)
	for _, table := range t.registry.Tables() {
		if err == nil && tablename.IsLedger(table.Name) && matches(table) {
			delete(t.holders, holderKey(table))
			err = t.pump.control.Delete(ctx, holderKey(table))
		}
	}
	return err
}

// claimName makes a captured table the holder of its name. If consumers lack its rows, it stores a task.
func (t *Tables) claimName(ctx context.Context, table *row.Schema) error {
	former := t.holders[holderKey(table)]
	if former == table.OID {
		return nil
	}
	if former != 0 || t.isOfNewTenant(table) {
		in, task := rowsReplaced, recoveryTask{Why: "another table has taken its name", gap: gapOfTable, Replaces: former}
		if former == endedHolder {
			task.Why, task.Replaces, task.gap = "the source may have lost one of its migrations", 0, gapOfAll
		}
		if former == 0 {
			task.Why = "it is a new table of a tenant"
			if !slices.ContainsFunc(t.registry.Versions(table.OID), t.holdsName) {
				in = tenantAdded
			}
		}
		if t.task(former).state.resends() {
			task.Replaces = 0 // consumers never got all of its rows
		}
		if err := t.storeTask(ctx, table.OID, t.nextTask(table.OID, in, task)); err != nil {
			return err
		}
		t.Look()
	}
	return t.putHolder(ctx, table)
}

// isOfNewTenant reports whether a table matches a pattern of schemas that was in use before. The first tables of a
// pattern are only loaded, like all that a person adds.
func (t *Tables) isOfNewTenant(table *row.Schema) bool {
	return t.pump.cfg.SendTenants && slices.ContainsFunc(t.names, func(name string) bool {
		matches, err := cdc.Captures([]string{name})
		if err != nil || !tablename.HasSchemaPattern(name) || !matches(table) { // Open has checked the names
			return false
		}
		wasInUse := func(s *row.Schema) bool { return matches(s) && t.holdsName(s) }
		for oid, since := range t.captured.since {
			if (oid == table.OID || since < t.captured.since[table.OID]) && slices.ContainsFunc(t.registry.Versions(oid), wasInUse) {
				return true
			}
		}
		return false
	})
}

func (t *Tables) holdsName(s *row.Schema) bool { return t.holders[holderKey(s)] == s.OID }

// isReplaced reports whether a task still needs the rows of a table whose name another one has taken.
func (t *Tables) isReplaced(oid uint32) bool {
	for _, r := range t.recoveries {
		if r.task.Load().Replaces == oid {
			return true
		}
	}
	return false
}

// dropReplaced drops the rows that Forget has left for tasks, when these are finished.
func (t *Tables) dropReplaced(ctx context.Context) error {
	if !t.leftRows {
		return nil
	}
	var unused []*row.Schema
	needed := false
	for _, have := range t.mirror.Tables() {
		switch s := (&row.Schema{OID: have.OID}); {
		case t.admitted(s) || t.pump.derives(s.OID):
		case t.isReplaced(s.OID):
			needed = true
		default:
			unused = append(unused, s)
		}
	}
	err := t.forget(ctx, unused)
	t.leftRows = needed || err != nil
	return err
}
