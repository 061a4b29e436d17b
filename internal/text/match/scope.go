package match

import "github.com/lanternist/lanternist/internal/text/terms"

// Scope has the fields that a reader searches.
type Scope struct {
	Settings *terms.Settings
	// Fields has the indexes of the visible fields, in ascending order.
	Fields []int
	// Private is set if the result must not depend on hidden documents and fields. The search then uses the tokens with
	// terms.FieldMark. Each part of the query scores the highest weight of the fields that match it.
	Private bool
}

// NewScope returns the scope of a reader. visible is nil if the reader is not restricted. shared reports whether the
// view lets restricted readers use its statistics; those cover all searched fields, so the reader must see them all.
func NewScope(settings *terms.Settings, visible func(path string) bool, shared bool) Scope {
	s := Scope{Settings: settings}
	for i, f := range settings.Fields {
		if visible == nil || visible(f.Path) {
			s.Fields = append(s.Fields, i)
		}
	}
	s.Private = visible != nil && (!shared || !s.IsWhole())
	return s
}

// IsWhole reports whether all searched fields are visible.
func (s Scope) IsWhole() bool { return len(s.Fields) == len(s.Settings.Fields) }

// Visible returns the settings without the hidden fields.
func (s Scope) Visible() *terms.Settings {
	visible := &terms.Settings{Format: s.Settings.Format, Language: s.Settings.Language}
	for _, field := range s.Fields {
		visible.Fields = append(visible.Fields, s.Settings.Fields[field])
	}
	return visible
}

// SpelledInFields returns the tokens of a spelling in the visible fields.
func (s Scope) SpelledInFields(spelling string) []string {
	tokens := make([]string, len(s.Fields))
	for i, field := range s.Fields {
		tokens[i] = terms.FieldMark(field) + terms.SpellingMark + spelling
	}
	return tokens
}

// Marks returns the beginnings of the tokens to search: one for each visible field, or "" for the tokens of all fields.
func (s Scope) Marks() []string {
	if s.IsWhole() {
		return []string{""}
	}
	marks := make([]string, len(s.Fields))
	for i, field := range s.Fields {
		marks[i] = terms.FieldMark(field)
	}
	return marks
}

// Level has the visible fields of one weight.
type Level struct {
	Weight int
	Marks  []string // terms.FieldMark of each
}

// Levels returns the visible fields by weight, in descending order.
func (s Scope) Levels() (levels []Level) {
	for _, field := range s.Fields {
		if weight := s.Settings.Fields[field].Weight; len(levels) == 0 || levels[len(levels)-1].Weight != weight {
			levels = append(levels, Level{Weight: weight})
		}
		last := &levels[len(levels)-1]
		last.Marks = append(last.Marks, terms.FieldMark(field))
	}
	return levels
}
