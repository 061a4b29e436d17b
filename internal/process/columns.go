package process

import (
	"fmt"
	"regexp"

	"github.com/lanternist/lanternist/consumers"
)

var fallback = regexp.MustCompile(`\b(has|coalesce)\(`)

// ColumnUses returns the columns that the definition reads in the changes of a type.
func (p *Process) ColumnUses(typ string) (uses []consumers.ColumnUse) {
	if p.Versions.Named[typ] != 0 { // a cast may provide them
		return nil
	}
	readers := p.readersOf(typ)
	if typ == p.Start {
		readers = append(readers, p.Locks...)
		for i := range p.Columns { // the row fills those that it has
			uses = append(uses, consumers.ColumnUse{Setting: p.File + ": columns", Column: p.Columns[i].Name, Optional: true})
		}
	}
	for _, e := range readers {
		if e == p.Keys[""] && p.Keys[typ] != nil {
			continue
		}
		for _, path := range e.MemberPaths("data") {
			if len(path) > 1 && (path[0] == "after" || path[0] == "before") {
				uses = append(uses, consumers.ColumnUse{Setting: fmt.Sprintf("%s:%d: %s", p.File, e.Line, e.What), Column: path[1], Optional: fallback.MatchString(e.Text)})
			}
		}
	}
	return uses
}
