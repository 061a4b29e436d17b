package process

import (
	"fmt"
	"regexp"
)

// ColumnUse is a column that a definition reads in the changes of a table.
type ColumnUse struct {
	Setting, Column string
	// Optional reports that the definition expects changes without the column.
	Optional bool
}

var fallback = regexp.MustCompile(`\b(has|coalesce)\(`)

// ColumnUses returns the columns that the definition reads in the changes of a type.
func (p *Process) ColumnUses(typ string) (uses []ColumnUse) {
	if p.Versions.Named[typ] != 0 { // a cast may provide them
		return nil
	}
	readers := p.readersOf(typ)
	if typ == p.Start {
		readers = append(readers, p.Locks...)
		for i := range p.Columns { // the row fills those that it has
			uses = append(uses, ColumnUse{Setting: p.File + ": columns", Column: p.Columns[i].Name, Optional: true})
		}
	}
	for _, e := range readers {
		if e == p.Keys[""] && p.Keys[typ] != nil {
			continue
		}
		for _, path := range e.MemberPaths("data") {
			if len(path) > 1 && (path[0] == "after" || path[0] == "before") {
				uses = append(uses, ColumnUse{fmt.Sprintf("%s:%d: %s", p.File, e.Line, e.What), path[1], fallback.MatchString(e.Text)})
			}
		}
	}
	return uses
}
