package preview

import (
	"fmt"
	"strings"
	"sync"
	"unicode"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/internal/unicode15"
)

// maxSpellings is the largest number of texts that are sought in an index on lower().
const maxSpellings = 1024

// serversLower is the condition for a form whose casing is known to be that of the server.
func (c *condition) serversLower(x string, t *row.Type, f keyform.Form, value string) string {
	text := x + "::text"
	if sqlvalue.IsCaseless(t) && string(f.Casing) == t.Casing {
		if operator := c.equals[t.BaseName()]; operator != "" && f.Step == 0 {
			return fmt.Sprintf("%s %s %s::%s", x, operator, c.param(value), t.BaseName())
		}
		text += ` COLLATE "default"`
	}
	if f.Step > 0 {
		return fmt.Sprintf(`starts_with(lower(%s) COLLATE "C", %s)`, text, c.param(value))
	}
	return fmt.Sprintf("lower(%s) = %s", text, c.param(value))
}

// lower is the condition for lower() with the simple casing, which the server's locale may not have. So the condition
// lists what any locale can make of a matching text. If that is too much, it maps the letters itself, which no index
// serves.
func (c *condition) lower(x string, t *row.Type, value string) string {
	texts := spellings(value)
	if texts == nil || strings.HasPrefix(t.Collation.Locale, "lt") { // Lithuanian adds dots
		var from, to []rune
		seen := map[rune]bool{}
		for _, r := range value {
			for _, capital := range capitals()[r] {
				if !seen[capital] {
					seen[capital], from, to = true, append(from, capital), append(to, r)
				}
			}
		}
		return fmt.Sprintf(`translate(%s::text COLLATE "C", %s, %s) = %s`, x, c.param(string(from)), c.param(string(to)), c.param(value))
	}
	if operator := c.equals[t.BaseName()]; operator != "" && sqlvalue.IsCaseless(t) {
		return fmt.Sprintf("%s %s ANY(%s::%s[])", x, operator, c.array(texts...), t.BaseName())
	}
	return fmt.Sprintf("lower(%s::text) = ANY(%s)", x, c.array(texts...))
}

// localSpellings has what Turkish and ICU can make of the capitals of a letter.
var localSpellings = map[rune][]string{'i': {"ı", "i\u0307"}, 'σ': {"ς"}, '\u0307': {""}}

// spellings returns the possible results of lower() in SQL for the texts whose lower case is value, or nil if there are
// too many. The locale C leaves all capitals outside ASCII as they are.
func spellings(value string) []string {
	texts := []string{""}
	for i, r := range value {
		letters := append([]string{string(r)}, localSpellings[r]...)
		for _, capital := range capitals()[r] {
			if capital > unicode.MaxASCII {
				letters = append(letters, string(capital))
			}
		}
		const maxBytes = 256 // of a text
		if len(texts)*len(letters) > maxSpellings || i > maxBytes {
			return nil
		}
		var longer []string
		for _, text := range texts {
			for _, letter := range letters {
				longer = append(longer, text+letter)
			}
		}
		texts = longer
	}
	return texts
}

// capitals returns the inverse of unicode15.ToLower.
var capitals = sync.OnceValue(func() map[rune][]rune {
	all := map[rune][]rune{}
	for _, cases := range unicode.CaseRanges {
		for r := rune(cases.Lo); r <= rune(cases.Hi); r++ {
			if lower := unicode15.ToLower(r); lower != r {
				all[lower] = append(all[lower], r)
			}
		}
	}
	return all
})
