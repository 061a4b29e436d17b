package envelopes

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// search returns a search for the events that may have an envelope with the filter's id, subject or key. It returns nil
// if the filter has none of them.
func (f *Filter) search(t *Translator, j *journal.Journal) *journal.Search {
	if f.ID+f.Subject+f.Key == "" || t.see != nil {
		return nil
	}
	return j.Search(func(s *row.Schema) (rows []journal.Values, wanted bool) {
		if s == nil {
			return nil, true
		}
		switch m := t.meaning(s); {
		case m.partial: // the reader must stop before such a change
			rows = []journal.Values{{}}
		case f.ID != "" && m.written != nil:
			rows = []journal.Values{{m.written.id: f.ID}}
		case f.ID == "" && f.Subject != "":
			rows = m.rowsOfSubject(s, f.Subject)
		case f.ID == "" && len(s.Key) > 0:
			rows = rowsOfKey(s, f.Key, verbatim)
		}
		return rows, len(rows) > 0
	})
}

// rowsOfKey selects the rows that may have a key. Commas separate its parts, and text converts each to a column's text.
func rowsOfKey(s *row.Schema, key string, text func(s *row.Schema, column int, part string) string) []journal.Values {
	values, parts := journal.Values{}, strings.Split(key, ",")
	if len(parts) < len(s.Key) && key != "" {
		return nil
	}
	for i := 0; len(parts) == len(s.Key) && i < len(parts); i++ { // if there are more, a value has a comma
		values[s.Key[i]] = text(s, s.Key[i], parts[i])
	}
	return []journal.Values{values}
}

// verbatim returns text if JSON and CEL print the column's value unchanged. Otherwise it returns "", which matches all.
func verbatim(s *row.Schema, column int, text string) string {
	if column < 0 || text == "null" || strings.ContainsRune(text, utf8.RuneError) {
		return ""
	}
	if t := &s.Columns[column].Type; t.Class == row.Int || t.Class == row.UUID || slices.Contains([]string{"text", "character varying"}, t.BaseName()) {
		return text
	}
	return ""
}

// plainSubject matches the subject of a rule that is a column, with or without a constant before it.
var plainSubject = regexp.MustCompile(`^\s*(?:'([^'\\]*)'\s*\+\s*)?(?:string\()?(?:after|before)\.(\w+)\)?\s*$`)

// rowsOfSubject returns the rows of a table whose changes may have an envelope with a subject.
func (m *meaning) rowsOfSubject(s *row.Schema, subject string) (rows []journal.Values) {
	if key, ok := strings.CutPrefix(subject, s.QualifiedName()); ok && (key == "" || key[0] == '/') {
		rows = rowsOfKey(s, strings.TrimPrefix(key, "/"), func(_ *row.Schema, _ int, part string) string {
			text, _ := url.PathUnescape(part) // after an error it is "", which selects any value
			return text
		})
	}
	for id, more := subject, m.written != nil; more; more = more && m.written.category >= 0 {
		rows = append(rows, journal.Values{m.written.subject: id})
		_, id, more = strings.Cut(id, "-") // the category may have hyphens too
	}
	for _, b := range m.rules {
		for _, c := range append(slices.Clip(b.replaced), b.compiled) {
			if c == nil || c.subject == nil {
				continue
			}
			if parts := plainSubject.FindStringSubmatch(c.Rule.subject.text); parts == nil {
				rows = append(rows, journal.Values{})
			} else if text, ok := strings.CutPrefix(subject, parts[1]); ok {
				column := c.table.column(parts[2]).at
				rows = append(rows, journal.Values{column: verbatim(s, column, text)})
			}
		}
	}
	return rows
}
