package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// IDFields describes how the id of a document follows from its fields. It works without the compiled view.
type IDFields struct {
	// Names has the field that shows each part of the id. It is empty if the document does not show all parts.
	Names []string `json:"names,omitempty"`
	// Grouped reports that the parts are the keys of a group, which may be null.
	Grouped bool `json:"grouped,omitempty"`
	// Spellings has, for each name, how the view chooses one text for all equal values.
	Spellings []KeySpelling `json:"spellings,omitempty"`
}

// KeySpelling has the steps that give the equal values of a key one text.
type KeySpelling struct {
	Trim  bool   `json:"trim,omitempty"`
	Lower bool   `json:"lower,omitempty"`
	Equal string `json:"equal,omitempty"`
}

// Of returns the text of a value in an id. SQL's GROUP BY may show any of the equal values. nil stands for null.
func (s KeySpelling) Of(text []byte) []byte {
	if text == nil || s == (KeySpelling{}) {
		return text
	}
	shown, ok := keyform.Form{Trim: s.Trim, Lower: s.Lower, Equal: sqlvalue.Equality(s.Equal)}.Append([]byte{}, text)
	if !ok {
		return text
	}
	return shown
}

// IDFields returns the fields that show the id. A union has none, because its ids begin with a branch.
func (v *View) IDFields() IDFields {
	o := v.root
	if o == nil {
		return IDFields{}
	}
	found := IDFields{Grouped: v.group != nil}
	for _, column := range o.schema.Key {
		at := slices.IndexFunc(o.fields, func(f *field) bool {
			return (f.kind == columnField || f.spellsKey) && f.prefix != nil && o.column(o.slots[f.slot].name) == column
		})
		if at < 0 {
			return IDFields{}
		}
		found.Names = append(found.Names, o.fields[at].name)
		var spelling KeySpelling
		if v.group != nil {
			by := v.group.keys[column].by
			spelling = KeySpelling{Trim: by.Trim, Lower: by.Lower, Equal: string(by.Equal)}
			if by.Casing != sqlvalue.SimpleCasing {
				spelling = KeySpelling{Equal: string(by.Casing.Equality())}
			}
		}
		if o.schema.Columns[column].Type.Class == row.Int { // a query may give it as a numeric
			spelling.Equal = string(sqlvalue.Number)
		}
		found.Spellings = append(found.Spellings, spelling)
	}
	return found
}

// ID returns the id of the document whose fields in Names have these texts; nil is null. It reports false if no
// document can have them.
func (f IDFields) ID(texts [][]byte) (string, bool) {
	if !f.Grouped {
		parts := make([]string, len(texts))
		for i, text := range texts {
			if text == nil {
				return "", false
			}
			parts[i] = string(text)
		}
		return joinParts(parts), true
	}
	var key []byte
	for _, text := range texts {
		if text == nil {
			key = row.AppendNullPart(key)
		} else {
			key = row.AppendPart(key, text)
		}
	}
	return (&group{keys: make([]groupKey, len(texts))}).id(key), true
}
