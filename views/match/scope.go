package match

import (
	"slices"

	"github.com/lanternist/lanternist/views/words"
)

// Scope has the fields that a reader searches.
type Scope struct {
	Settings *words.Settings
	// Fields has the indexes of the fields that the reader sees and has chosen, in ascending order.
	Fields []int
	// Private is set if the result must not depend on hidden documents and fields. The search then uses the tokens with
	// words.FieldMark.
	Private bool
}

// NewScope returns the scope of a reader. visible is nil if the reader is not restricted. shared reports whether the
// view lets restricted readers use its statistics; those cover all searched fields, so the reader must see them all.
func NewScope(settings *words.Settings, visible func(path string) bool, shared bool) Scope {
	s := Scope{Settings: settings}
	for i, f := range settings.Fields {
		if visible == nil || visible(f.Path) {
			s.Fields = append(s.Fields, i)
		}
	}
	s.Private = visible != nil && (!shared || !s.IsWhole())
	return s
}

// IsWhole reports whether the scope has all searched fields.
func (s Scope) IsWhole() bool { return len(s.Fields) == len(s.Settings.Fields) }

// Visible returns the settings with only the fields of the scope.
func (s Scope) Visible() *words.Settings {
	visible := &words.Settings{Language: s.Settings.Language}
	for _, field := range s.Fields {
		visible.Fields = append(visible.Fields, s.Settings.Fields[field])
	}
	return visible
}

// Within returns the scope without the fields that paths lacks. No paths stand for all.
func (s Scope) Within(paths []string) Scope {
	if len(paths) > 0 {
		s.Fields = slices.DeleteFunc(slices.Clone(s.Fields), func(field int) bool { return !slices.Contains(paths, s.Settings.Fields[field].Path) })
	}
	return s
}

// Chosen returns Fields, or nil if the tokens of all fields together are searched.
func (s Scope) Chosen() []int {
	if s.IsWhole() {
		return nil
	}
	return s.Fields
}

// Marks returns MarksOf the chosen fields.
func (s Scope) Marks() []string { return MarksOf(s.Chosen()) }

// MarksOf returns the beginnings of the tokens to search: one for each field, or "" if fields is nil.
func MarksOf(fields []int) []string {
	if fields == nil {
		return []string{""}
	}
	marks := make([]string, len(fields))
	for i, field := range fields {
		marks[i] = words.FieldMark(field)
	}
	return marks
}

// level has the fields of one weight.
type level struct {
	weight int
	fields []int
}

// levels returns the fields by weight, in descending order.
func (s Scope) levels() (levels []level) {
	for _, field := range s.Fields {
		if weight := s.Settings.Fields[field].Weight; len(levels) == 0 || levels[len(levels)-1].weight != weight {
			levels = append(levels, level{weight: weight})
		}
		last := &levels[len(levels)-1]
		last.fields = append(last.fields, field)
	}
	return levels
}
