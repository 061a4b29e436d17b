package cdc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// tables checks each table of the configuration.
func (p *preflight) tables(ctx context.Context) error {
	names, err := parseTables(p.cfg.Tables)
	if err != nil {
		return err
	}
	relations, err := listRelations(ctx, p.conn)
	if err != nil {
		return err
	}
	for _, name := range names {
		these, err := relations.find([]tableName{name})
		if err != nil {
			p.block("table-missing", err.Error(), p.missingTableFix(name))
		}
		for _, r := range these {
			if !slices.Contains(p.found, r) && p.kind(r) {
				p.found = append(p.found, r)
			}
		}
	}
	for _, name := range p.used { // a pattern leaves such a table out, and only its views fail
		if r, ok := relations.lookup(name); ok && !slices.Contains(names, name) && !p.kind(r) {
			p.Problems[len(p.Problems)-1].Severity = Warning
		}
	}
	if err := p.omit(ctx, append(names, p.used...)); err != nil {
		return err
	}
	if p.Tables, err = p.definitions(ctx); err != nil {
		return err
	}
	if p.found, err = withColumnLists(ctx, p.conn, p.cfg, p.found); err != nil {
		return err
	}
	identities, err := identityProblems(ctx, p.conn, p.cfg.Publication, oidsOf(p.found))
	if err != nil {
		return err
	}
	for _, r := range p.found {
		problem := identities[r.oid]
		if problem != nil {
			p.block(problem.code, problem.what, problem.fix)
		}
		p.publishing.add(r, problem != nil && problem.refused)
	}
	if err := p.unloggedPartitions(ctx); err != nil {
		return err
	}
	if p.inheritingTables(); p.schemaOnly {
		return nil
	}
	return p.rights(ctx)
}

// missingTableFix returns the fix for a name of source.tables that matches no table.
func (p *preflight) missingTableFix(name tableName) string {
	if !name.isEventStore() {
		return "-- correct source.tables in the configuration"
	}
	return "-- run: lanternist migrations apply\n-- or let an administrator run the output of: lanternist migrations print --role " + shellWord(p.user)
}

// shellWord returns text as one word of a shell command.
func shellWord(text string) string {
	if strings.Trim(strings.ToLower(text), "abcdefghijklmnopqrstuvwxyz0123456789_.-") == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// omittedShown is how many omitted tables a report describes. It counts the others.
const omittedShown = 10

// omit leaves out the tables that cannot be captured and that only patterns in names include.
func (p *preflight) omit(ctx context.Context, names []tableName) (err error) {
	if p.omitted, err = omissions(ctx, p.conn, p.cfg, p.found.onlyByPattern(names)); err != nil {
		return err
	}
	p.omitted = slices.DeleteFunc(p.omitted, func(o omission) bool { return p.schemaOnly && o.ofRole })
	if len(p.omitted) == 0 {
		return nil
	}
	what, fix := []string{"tables that only a pattern of source.tables includes are left out:"}, []string{}
	for _, o := range p.omitted[:min(omittedShown, len(p.omitted))] {
		what, fix = append(what, o.what), append(fix, o.fix)
	}
	if more := len(p.omitted) - omittedShown; more > 0 {
		what = append(what, fmt.Sprintf("and %d more", more))
	}
	p.found = slices.DeleteFunc(p.found, p.isOmitted)
	if len(p.found) == 0 {
		p.block("tables-omitted", strings.Join(append([]string{"no table can be captured"}, what...), "\n"), strings.Join(fix, "\n"))
		return nil
	}
	p.warn("tables-omitted", strings.Join(what, "\n"), strings.Join(fix, "\n")+"\n-- only if they are to be captured")
	return nil
}

func (p *preflight) isOmitted(r catalogRelation) bool {
	return slices.ContainsFunc(p.omitted, func(o omission) bool { return o.table.oid == r.oid })
}

// kind checks that the relation is one that can be captured.
func (p *preflight) kind(r catalogRelation) bool {
	var what string
	switch {
	case r.kind == "v":
		what = "a view"
	case r.kind == "m":
		what = "a materialized view"
	case r.kind == "f":
		what = "a foreign table"
	case r.persistence == "t":
		what = "a temporary table"
	case r.persistence == "u":
		p.block("table-unlogged", fmt.Sprintf("%s is an unlogged table: its changes are not in the log", r.name),
			fmt.Sprintf("ALTER TABLE %s SET LOGGED;", r.name.sql()))
		return false
	case r.isPartition:
		p.block("table-partition", fmt.Sprintf("%s is a partition: its changes are captured under the name of the partitioned table", r.name),
			"-- put the partitioned table into source.tables instead")
		return false
	default:
		return true
	}
	p.block("table-kind", fmt.Sprintf("%s is %s: only tables have changes", r.name, what), "-- put the tables that it reads into source.tables instead")
	return false
}

// definitions returns the definitions of the tables in p.found. It removes tables without captured columns from
// p.found.
func (p *preflight) definitions(ctx context.Context) (schemas []*row.Schema, err error) {
	definitions, err := capturedDefinitions(ctx, p.conn, p.cfg, oidsOf(p.found))
	if err != nil {
		return nil, err
	}
	p.found = slices.DeleteFunc(p.found, func(r catalogRelation) bool {
		if definitions[r.oid] == nil {
			p.block("table-columns", fmt.Sprintf("%s has no column that is captured", r.name), "-- take it out of source.tables")
			return true
		}
		schemas = append(schemas, definitions[r.oid])
		return false
	})
	return schemas, nil
}

// rights checks what the user may do with the tables.
func (p *preflight) rights(ctx context.Context) error {
	rights, err := readRights(ctx, p.conn, p.found)
	if err != nil {
		return err
	}
	p.owned = map[uint32]bool{}
	var schemas, unreadable, filtered []string
	for _, r := range p.found {
		have := rights[r.oid]
		p.owned[r.oid] = have.owner
		if !have.usage && !slices.Contains(schemas, r.name.Namespace) {
			schemas = append(schemas, r.name.Namespace)
		}
		if !have.selects {
			unreadable = append(unreadable, r.name.sql())
		}
		if have.filtered {
			filtered = append(filtered, r.name.String())
		}
	}
	user := quoteIdentifier(p.user)
	for _, s := range schemas {
		p.block("schema-usage", fmt.Sprintf("role %q may not use schema %s", p.user, s), fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;", quoteIdentifier(s), user))
	}
	if len(unreadable) > 0 {
		list := strings.Join(unreadable, ", ")
		p.block("table-select", fmt.Sprintf("role %q may not read %s, which the first load copies", p.user, list), fmt.Sprintf("GRANT SELECT ON TABLE %s TO %s;", list, user))
	}
	if len(filtered) > 0 {
		p.block("row-security", fmt.Sprintf("row-level security hides rows of %s from role %q, but their changes are in the log", strings.Join(filtered, ", "), p.user),
			fmt.Sprintf("ALTER ROLE %s BYPASSRLS;", user))
	}
	return nil
}
