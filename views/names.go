package views

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// Names records which tables and columns the names in a definition referred to. Its keys are the qualified table names
// that the definition uses. An entry applies only while no table or column has its name. It is stored as JSON.
type Names map[string]NamedTable

// NamedTable is the table that a name has referred to.
type NamedTable struct {
	OID     uint32                 `json:"oid"`
	Last    string                 `json:"last"` // its last known qualified name, which a replacement may have now
	Columns map[string]NamedColumn `json:"columns,omitempty"`
}

// NamedColumn is the column that a name has referred to.
type NamedColumn struct {
	Number int16    `json:"number"`
	Last   string   `json:"last"` // its last known name, which a replacement may have now
	Type   row.Type `json:"type"` // that its field keeps if it is dropped
}

// droppedNumber is the number of a column that stands for a dropped one. No table is that wide, so it is null in all
// rows.
const droppedNumber = math.MaxInt16

// anyTenant replaces the schema in the entries for new tenants, whose tables look like the migrated ones of the others.
const anyTenant = "*."

// History has the definitions of tables. schemas.Registry implements it.
type History interface {
	// Versions returns all definitions of a table, the oldest first.
	Versions(oid uint32) []*row.Schema
	// Latest returns the last known definition of a table.
	Latest(oid uint32) (*row.Schema, bool)
}

// Names returns what all names in the view's definition refer to.
func (v *View) Names(h History) Names {
	names := Names{}
	v.eachTable(func(tenant string, o *object) {
		latest, ok := h.Latest(o.schema.OID)
		if !ok {
			return
		}
		name, versions := o.schema.QualifiedName(), append(h.Versions(latest.OID), latest)
		names.add(name, latest.OID, latest.QualifiedName())
		if tenant != "" && latest.Name != o.schema.Name {
			names.add(anyTenant+o.schema.Name, 0, anyTenant+latest.Name)
		}
		for _, s := range o.slots {
			if s.line == 0 {
				continue
			}
			last := cmp.Or(lastName(&s.column, versions), v.aliases[name].Columns[s.name].Last, s.name)
			names[name].Columns[s.name] = NamedColumn{Number: s.column.Number, Last: last, Type: s.typ}
			if tenant != "" && latest.Column(s.name) < 0 {
				names.add(anyTenant+o.schema.Name, 0, anyTenant+latest.Name).Columns[s.name] = names[name].Columns[s.name]
			}
		}
	})
	return names
}

// Aliases returns the entries of Names that were needed to compile the view. They must not be changed.
func (v *View) Aliases() Names { return v.aliases }

// add returns the entry of a name. It creates a missing one.
func (n Names) add(name string, oid uint32, last string) NamedTable {
	if _, ok := n[name]; !ok {
		n[name] = NamedTable{OID: oid, Last: last, Columns: map[string]NamedColumn{}}
	}
	return n[name]
}

// lastName returns the name of a column in the last definition that has it, or "".
func lastName(c *row.Column, versions []*row.Schema) string {
	for _, s := range slices.Backward(versions) {
		if at, _ := s.Place(c); at >= 0 {
			return s.Columns[at].Name
		}
	}
	return ""
}

// eachTable visits the objects that are tables. tenant is "" unless the table is in the schema of its branch.
func (v *View) eachTable(visit func(tenant string, o *object)) {
	for _, o := range v.objects {
		if o.group == nil {
			visit(o.tenant, o)
		}
	}
}

// completed returns the entries of n, and adds entries for new tenants and for tables whose names were corrected.
func (n Names) completed(def *Definition, catalog []*row.Schema) Names {
	all := Names{}
	for _, name := range slices.Sorted(maps.Keys(n)) {
		t := n[name]
		table, forTenants := strings.CutPrefix(name, anyTenant)
		if !forTenants {
			all[t.Last] = t
			continue
		}
		for _, s := range catalog {
			if def.isTenant(s.Namespace) && (s.Name == table || anyTenant+s.Name == t.Last) {
				all[s.Namespace+"."+table] = NamedTable{Last: s.QualifiedName(), Columns: t.Columns}
			}
		}
	}
	maps.Copy(all, n)
	return all
}

// isTenant reports whether the definition's pattern of schemas matches one.
func (d *Definition) isTenant(schema string) bool {
	return d.schemas != nil && tablename.MatchSchema(d.schemas.like.text, schema)
}

// apply returns the catalog with tables and columns renamed as the definition names them, and the entries that it
// applied. used has the names that the definition uses; nil stands for all.
func (n Names) apply(def *Definition, catalog []*row.Schema, used Names) (_ []*row.Schema, applied Names) {
	if len(n) == 0 {
		return catalog, nil
	}
	byName, byOID := tablesByName(catalog), map[uint32]*row.Schema{}
	for _, s := range catalog {
		byOID[s.OID] = s
	}
	applied = Names{}
	var copies []*row.Schema
	for name, was := range n.completed(def, catalog) {
		now := cmp.Or(byName[name], byOID[was.OID], byName[was.Last])
		if _, isUsed := used[name]; now == nil || used != nil && !isUsed {
			continue
		}
		s := *now
		if name != now.QualifiedName() {
			s.Namespace, s.Name, _ = strings.Cut(name, ".")
		}
		if s.Namespace != now.Namespace && def.isTenant(s.Namespace) {
			continue // a renamed schema is another tenant
		}
		columns := was.restoreColumns(&s, used[name].Columns)
		if len(columns) > 0 || name != now.QualifiedName() {
			copies, applied[name] = append(copies, &s), NamedTable{OID: s.OID, Last: now.QualifiedName(), Columns: columns}
		}
	}
	return append(copies, catalog...), applied
}

// restoreColumns gives a copy of a table the used names that it lacks, and returns their entries. A nil used stands for
// all names. A column that is used by two names is in the copy twice.
func (t NamedTable) restoreColumns(s *row.Schema, used map[string]NamedColumn) map[string]NamedColumn {
	isUsed := func(name string) bool {
		_, ok := used[name]
		return ok || used == nil
	}
	now, restored := *s, map[string]NamedColumn{}
	s.Columns = slices.Clone(s.Columns)
	for _, name := range slices.Sorted(maps.Keys(t.Columns)) {
		was := t.Columns[name]
		if !isUsed(name) || now.Column(name) >= 0 || unsent(&now, name) != "" {
			continue
		}
		switch at := t.find(was, &now); {
		case at >= 0:
			if isUsed(s.Columns[at].Name) {
				s.Columns = append(s.Columns, s.Columns[at])
			}
			s.Columns[at].Name = name
			restored[name] = NamedColumn{Number: now.Columns[at].Number, Last: now.Columns[at].Name, Type: now.Columns[at].Type}
		case unsent(&now, was.Last) == "":
			s.Columns = append(s.Columns, row.Column{Name: name, Type: was.Type, Number: droppedNumber})
			restored[name] = NamedColumn{Number: droppedNumber, Last: was.Last, Type: was.Type}
		}
	}
	return restored
}

// find returns the index of a column, or else of the one that has its last name, or -1.
func (t NamedTable) find(c NamedColumn, now *row.Schema) int {
	if at, _ := now.Place(&row.Column{Name: c.Last, Number: c.Number}); at >= 0 && now.OID == t.OID {
		return at
	}
	return now.Column(c.Last)
}

// tablesByName returns the first table of each qualified name.
func tablesByName(catalog []*row.Schema) map[string]*row.Schema {
	tables := make(map[string]*row.Schema, len(catalog))
	for _, s := range slices.Backward(catalog) {
		tables[s.QualifiedName()] = s
	}
	return tables
}
