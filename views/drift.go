package views

import (
	"crypto/sha256"
	"slices"
	"strings"
)

// Drift describes how the documents of another definition of a view differ, as far as that matters to access rules.
type Drift struct {
	// Documents reports that the other definition may have documents that this one excludes.
	Documents bool
	// Compared has the paths that this definition's rules compare, and that the other lacks or defines differently.
	Compared []string
	// Shown has the paths of the other definition's values that this one does not show, or defines differently. With
	// Documents, it has all their paths.
	Shown []string
	// Added has the paths that only this definition shows.
	Added []string
}

// Declared returns the definition that the view was compiled from.
func (v *View) Declared() *Definition { return v.def }

// Drift compares the texts of two definitions of a view. A field also differs if a join or a field that it reads does.
func (d *Definition) Drift(other *Definition) Drift {
	var drift Drift
	var all []string
	own, rules := d.rootsByBranch(), d.Rules()
	for branch, was := range other.rootsByBranch() {
		now, kept := own[branch]
		sameRows := kept && now.rows == was.rows
		drift.Documents = drift.Documents || !sameRows || now.excludesMore(was)
		for _, path := range shownPaths("", was.fields) {
			all = append(all, path)
			whole := newComparison(was)
			if whole.whole = true; !sameRows || !whole.samePath(was.fields, now.fields, path) {
				drift.Shown = append(drift.Shown, path)
			}
		}
		if !kept && len(d.union) > 0 && len(other.union) > 0 {
			continue // a removed branch only adds documents
		}
		for _, rule := range rules {
			for _, condition := range rule.Compared() {
				if !sameRows || !newComparison(was).samePath(was.fields, now.fields, condition.Field) {
					drift.Compared = append(drift.Compared, condition.Field)
				}
			}
		}
	}
	for _, now := range own {
		drift.Added = append(drift.Added, slices.DeleteFunc(shownPaths("", now.fields), func(path string) bool { return slices.Contains(all, path) })...)
	}
	if drift.Documents {
		drift.Shown = all
	}
	slices.Sort(drift.Shown)
	slices.Sort(drift.Compared)
	drift.Shown, drift.Compared = slices.Compact(drift.Shown), slices.Compact(drift.Compared)
	return drift
}

// SameValue reports whether a path has the same value in every document that both definitions have. If the path is a
// joined object, only the members that text names are compared.
func (d *Definition) SameValue(other *Definition, path, text string) (same bool) {
	own := d.rootsByBranch()
	for branch, was := range other.rootsByBranch() {
		if now, kept := own[branch]; kept {
			c := func() *fieldComparison {
				c := newComparison(was)
				c.expressions += text
				return c
			}
			if same = now.rows == was.rows && c().samePath(was.fields, now.fields, path) && c().samePath(now.fields, was.fields, path); !same {
				break
			}
		}
	}
	return same
}

// declaredRoot is a view or a branch, with the fields that schemas and group_by imply.
type declaredRoot struct {
	rows    string // identifies the table and the groups
	pattern string // of schemas
	fields  []*fieldDef
	where   *exprDef
	grouped *joinDef // the rows of a group; nil without group_by
}

// excludesMore reports whether the root may exclude a document that another root of the same rows has.
func (r declaredRoot) excludesMore(other declaredRoot) bool {
	c := newComparison(other)
	return r.pattern != other.pattern || r.where != nil && !c.sameExpr(other.fields, r.fields, other.where, r.where) ||
		r.grouped != nil && r.grouped.where != nil && !c.sameRows(other.grouped, r.grouped)
}

func (d *Definition) rootsByBranch() map[string]declaredRoot {
	if len(d.union) == 0 {
		return map[string]declaredRoot{"": d.declaredRoot()}
	}
	roots := map[string]declaredRoot{}
	for _, b := range d.union {
		roots[b.name.text] = b.def.declaredRoot()
	}
	return roots
}

func (d *Definition) declaredRoot() declaredRoot {
	root := declaredRoot{fields: slices.Clone(d.fields), where: d.where}
	h := hasher{sha256.New()}
	h.add(strings.TrimPrefix(d.from.text, "public."), d.schemas != nil, d.group != nil)
	if s := d.schemas; s != nil {
		if root.pattern = s.like.text; s.field.text != "" {
			root.fields = append(root.fields, &fieldDef{name: s.field, kind: exprField, expr: &exprDef{}})
		}
	}
	if g := d.group; g != nil {
		for _, key := range g.keys {
			h.add(key.name.text, key.term.text)
			root.fields = append(root.fields, &fieldDef{name: key.name, column: key.name})
		}
		rows := &joinDef{many: true, fields: g.fields, where: g.where}
		root.fields = append(root.fields, &fieldDef{name: word{text: "rows"}, kind: joinField, hidden: true, join: rows})
		root.grouped = rows
	}
	root.rows = string(h.Sum(nil))
	return root
}

// shownPaths returns the paths of the values that documents have.
func shownPaths(prefix string, fields []*fieldDef) (paths []string) {
	for _, f := range fields {
		switch path := prefix + f.name.text; {
		case f.hidden:
		case f.kind == joinField && len(f.join.fields) > 0 && f.join.value.text == "" && f.join.key.text == "":
			paths = append(paths, shownPaths(path+".", f.join.fields)...)
		default:
			paths = append(paths, path)
		}
	}
	return paths
}
