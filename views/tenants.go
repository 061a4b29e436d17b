package views

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/tablename"
)

// tenants compiles one branch for each schema of a view with schemas.
func (c *compiler) tenants(v *View) {
	before := len(*c.problems)
	reported := map[Problem]bool{}
	// Report a mistake in the definition once, not once for each schema.
	isNew := func(p Problem, schema string) bool {
		p = Problem{File: p.File, Line: p.Line, Text: strings.ReplaceAll(p.Text, schema+".", "")}
		known := reported[p]
		reported[p] = true
		return !known
	}
	for _, schema := range c.tenantSchemas(v) {
		def := *c.def
		def.schemas, def.postgres, def.access, def.rules, def.text, def.embedding, def.contains = nil, nil, nil, nil, nil, nil, nil
		if name := c.def.schemas.field; name.text != "" {
			constant := &fieldDef{name: name, kind: exprField, as: "keyword", expr: &exprDef{strconv.Quote(schema), name.line}}
			def.fields = append([]*fieldDef{constant}, def.fields...)
		}
		problems, warnings := c.branch(v, &def, branchScope{name: schema, schema: schema, lacks: func(string) bool { return false }})
		if len(problems) > 0 && c.leaveOut(v, schema, problems[0].Text) {
			continue
		}
		for _, p := range problems {
			if isNew(p, schema) {
				*c.problems = append(*c.problems, p)
			}
		}
		for _, p := range warnings {
			if isNew(p, schema) {
				v.warnings = append(v.warnings, p)
			}
		}
		if c.ctx.Err() != nil {
			return
		}
	}
	if len(*c.problems) > before && c.survey != nil {
		clear(c.survey.unfit) // a required tenant has failed, and the final attempt must not leave it out
		return
	}
	c.leaveOutOtherTypes(v)
}

// tenantSchemas returns the schemas that match the pattern and have the root table, sorted. For a stored definition it
// returns the stored ones.
func (c *compiler) tenantSchemas(v *View) []string {
	like, from := c.def.schemas.like, c.def.from
	if like.text == "" || from.text == "" {
		return nil
	}
	if strings.Contains(from.text, ".") {
		c.failf(from.line, "from %q names a schema, so all tenants would have the same rows; write the table's name alone", from.text)
		return nil
	}
	if c.def.expanded != nil {
		return c.def.expanded
	}
	hasRoot := map[string]bool{}
	for _, s := range c.catalog {
		if tablename.MatchSchema(like.text, s.Namespace) {
			hasRoot[s.Namespace] = hasRoot[s.Namespace] || s.Name == from.text
		}
	}
	var found, others []string
	for _, schema := range slices.Sorted(maps.Keys(hasRoot)) {
		if hasRoot[schema] {
			found = append(found, schema)
		} else {
			others = append(others, schema)
		}
	}
	switch {
	case len(hasRoot) == 0:
		c.failf(like.line, "no captured table is in a schema like %q; add %q to source.tables%s", like.text, like.text+".*", likeHint(like.text))
	case len(found) == 0:
		c.table(word{others[0] + "." + from.text, from.line}) // reports it, with the name that may have been meant
	case len(found) > branchesMax:
		c.failf(like.line, "%d schemas are like %q, and a view may have up to %d; divide them among several views", len(found), like.text, branchesMax)
		return nil
	case len(others) > 0:
		text := fmt.Sprintf("the view leaves out schemas like %q that have no captured table %s: %s", like.text, from.text, someOf(others))
		v.warnings = append(v.warnings, Problem{File: c.def.File, Line: like.line, Text: text})
	}
	return found
}

// likeHint returns a hint for a pattern that is written as in SQL, or "".
func likeHint(pattern string) string {
	if strings.Contains(pattern, "%") {
		return "; in a pattern, * stands for any text, and % only for itself"
	}
	return ""
}

// someOf lists the first few names, and counts the others.
func someOf(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}

// expandedComment begins the last line of the stored text of a view with schemas. Their quoted names follow.
const expandedComment = "\n# schemas: "

// aliasesComment begins the line of a stored text that has the view's Aliases, in format 1.
const aliasesComment = "\n# aliases 1: "

// Stored returns the text that a generation stores, and that ParseStored reads. It is StoredSource, followed for a view with
// schemas by a comment that lists them. So the generation keeps its tenants when the pattern matches others. Another
// comment has the Aliases, if there are any.
func (v *View) Stored() string {
	source := v.storedSource
	if source != "" && len(v.aliases) > 0 {
		text, _ := json.Marshal(v.aliases) // texts and numbers do not fail
		source = strings.TrimSuffix(source, "\n") + aliasesComment + string(text) + "\n"
	}
	if source == "" || !v.tenants {
		return source
	}
	quoted := make([]string, len(v.branches))
	for i, b := range v.branches {
		quoted[i] = strconv.QuoteToASCII(b.name)
	}
	return strings.TrimSuffix(source, "\n") + expandedComment + strings.Join(quoted, " ") + "\n"
}

// ParseStored is like Parse, for a text that View.Stored has returned in this or an earlier release.
func ParseStored(file, stored string) ([]*Definition, error) {
	source, list, expanded := strings.Cut(stored, expandedComment)
	source, aliases, aliased := strings.Cut(source, aliasesComment)
	if !expanded && !aliased {
		return ParseStoredFile(file, RepairSource(stored))
	}
	defs, err := ParseStoredFile(file, source+"\n")
	if err != nil {
		return defs, err
	}
	if len(defs) != 1 || expanded && defs[0].schemas == nil {
		return nil, fmt.Errorf("%s: it lists schemas or aliases, but is not one view with schemas or aliases", file)
	}
	if aliased {
		if err := json.Unmarshal([]byte(aliases), &defs[0].precedent.Names); err != nil {
			return nil, fmt.Errorf("%s: aliases: %w", file, err)
		}
	}
	for list = strings.TrimSpace(list); list != ""; {
		quoted, err := strconv.QuotedPrefix(list)
		if err != nil {
			return nil, fmt.Errorf("%s: list of schemas: %w", file, err)
		}
		name, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
		defs[0].expanded, list = append(defs[0].expanded, name), strings.TrimSpace(list[len(quoted):])
	}
	return defs, nil
}

// Tenancy describes the schemas section of a definition.
type Tenancy struct {
	Table   string   // the name of the root table in each schema
	Field   string   // shows the name of the schema; may be ""
	Schemas []string // that a definition from ParseStored was built for; nil for any other
}

// Tenancy reports false if the definition has no schemas section.
func (d *Definition) Tenancy() (Tenancy, bool) {
	if d.schemas == nil {
		return Tenancy{}, false
	}
	return Tenancy{Table: d.from.text, Field: d.schemas.field.text, Schemas: d.expanded}, true
}

// SchemaOf returns the schema in the id of a document.
func (Tenancy) SchemaOf(id string) string {
	escaped, _, _ := strings.Cut(id, ":")
	return partUnescaper.Replace(escaped)
}
