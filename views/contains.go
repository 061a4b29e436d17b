package views

import (
	"slices"

	"github.com/lanternist/lanternist/views/words"
)

// containsMax is how many fields contains may list. Each has an index, which makes writes slower.
const containsMax = 16

// Contains returns the sorted paths of the fields that searches find by parts of their values.
func (v *View) Contains() []string { return v.contains }

// contains compiles the list of that name. It follows the text section.
func (c *compiler) contains(paths []word) {
	if !c.def.searched() {
		c.failf(paths[0].line, "contains has no effect in a view that cannot be searched; add search: {}, or remove it")
		return
	}
	v, texts := c.made, c.textFields(nil, c.made.fields)
	for _, path := range paths {
		if path.text == "" || c.scalarField("contains", path) == nil {
			continue
		}
		if !slices.ContainsFunc(texts, func(f words.Field) bool { return f.Path == path.text }) {
			c.failf(path.line, `contains: %q is not indexed as a text or a keyword; give it "as: keyword", or leave it out`, path.text)
		}
		v.contains = append(v.contains, path.text)
	}
	if v.contains = slices.Compact(slices.Sorted(slices.Values(v.contains))); len(v.contains) > containsMax {
		c.failf(paths[0].line, "contains lists %d fields, at most %d are allowed", len(v.contains), containsMax)
	}
	if v.text != nil {
		for i, f := range v.text.Fields {
			v.text.Fields[i].Parts = slices.Contains(v.contains, f.Path)
		}
	}
}
