package views

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// alphabetDef is one entry of the section alphabetical: searches order a field by the alphabet of a language.
type alphabetDef struct {
	path      word
	collation row.Collation
}

// alphabets reads the section alphabetical. It sorts the entries, because their order has no effect.
func (p *parser) alphabets(n *yaml.Node) (list []alphabetDef) {
	if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
		p.fail(n, "alphabetical must map fields to the codes of languages, as in {name: en}")
		return nil
	}
	p.Pairs(n, "alphabetical", nil, func(key, value *yaml.Node) {
		code := p.text(value, "alphabetical: the language of "+quoteName(key.Value)).text
		collation := row.Collation{Locale: code, ICU: true}
		if _, err := sqlvalue.OrderOf(&row.Type{Class: row.String, Collation: collation}); err != nil {
			p.fail(value, "alphabetical: %v; write the code of a language, such as en, de or sv", err)
			return
		}
		list = append(list, alphabetDef{word{key.Value, key.Line}, collation})
	})
	slices.SortFunc(list, func(a, b alphabetDef) int { return strings.Compare(a.path.text, b.path.text) })
	return list
}

// alphabetical sets Field.SQL for an entry. It never changes which values are equal, because access rules depend on that.
func (c *compiler) alphabetical(def alphabetDef) {
	path, line := def.path.text, def.path.line
	if !c.def.searched() {
		c.failf(line, "alphabetical: %q cannot be sorted in a view that cannot be searched; add search: {}, or remove it", path)
		return
	}
	f := c.scalarField("alphabetical", def.path)
	if f == nil {
		return
	}
	t, spec := f.Type.Element(), c.made.specOf(f)
	switch _, err := sqlvalue.EqualityOf(t); {
	case t.Collation.Nondeterministic:
		c.failf(line, "alphabetical: %q has a nondeterministic collation; leave it out, and searches sort by that collation", path)
	case t.Class != row.String || err != nil || f.isDuration:
		c.failf(line, "alphabetical: %q is no text; convert it with cel and string(…), or leave it out", path)
	case spec == nil || spec.NoKeys:
		c.failf(line, `alphabetical: %q is not indexed as a whole text; remove its "as" or its mapping, or leave it out`, path)
	default:
		spec.Type.Collation = def.collation
		c.compareBy(f, spec)
	}
}
