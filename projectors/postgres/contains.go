package postgres

import (
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/views/words"
)

// A field that the view lists in contains has two more columns, which count as keys. The first has the results of
// words.Fold, and decides what ~ finds. The second has checksums of their shortest parts, and a GIN index that finds the
// candidates. An array has no limit that a value could reach, unlike a tsvector.

// partsRules is column.KeyRules of both columns.
const partsRules = "parts 1"

// addContains adds the columns of the listed fields, after the others were placed. No key of _packed has their paths.
func (l *layout) addContains(paths []string) {
	for i := range len(l.Columns) {
		c := &l.Columns[i]
		if c.Type != sqlText || c.As == asFlattened || !slices.Contains(paths, c.Path) {
			continue
		}
		name := "_folded" + strconv.Itoa(i)
		c.Folded = len(l.Columns)
		l.Columns = append(l.Columns,
			column{Name: name, Path: "..." + c.Path, Type: sqlText, List: c.List, Nest: c.Nest, Hidden: true, KeyRules: partsRules},
			column{Name: partsColumn(name), Path: "...." + c.Path, Type: sqlInteger, List: true, Hidden: true, KeyRules: partsRules})
	}
}

// partsColumn returns the name of the second column by that of the first.
func partsColumn(folded string) string { return folded + "_parts" }

func partSum(part string) string { return strconv.Itoa(int(crc32.ChecksumIEEE([]byte(part)) >> 1)) }

// addFolded enters a value of a listed field. i is column.Folded.
func (e *extractor) addFolded(i int, value string) {
	folded := words.Fold(value)
	e.add(i, folded, true)
	for _, part := range words.ShortestParts(folded) {
		e.lists[i+1], e.row.columns[i+1].set = append(e.lists[i+1], partSum(part)), true
	}
}

var likeEscapes = strings.NewReplacer(`\`, `\\`, `%`, `\%`, `_`, `\_`)

// contains returns the condition of ~ on one folded value. The planner multiplies the shares of all conditions. So beside
// the candidates this one has a form that it expects all rows to meet, and alone one that it can estimate.
func (c *condition) contains(s *statement, value string) string {
	if c.partSums() != nil {
		return "pg_catalog.strpos(" + value + ", " + s.arg(c.Values[0]) + ") <> 0"
	}
	return value + " LIKE " + s.arg("%"+likeEscapes.Replace(c.Values[0])+"%")
}

// partSums returns the checksums by which the index finds the candidates of ~. It returns nil for a value that is too
// short, and for a negated condition. Overlapping parts are left out, or the planner would expect too few matches.
func (c *condition) partSums() (sums []string) {
	covered := 0
	for from, part := range words.ShortestParts(c.Values[0]) {
		if end := from + len(part); !c.Not && (from >= covered || end == len(c.Values[0])) {
			sums, covered = append(sums, partSum(part)), end
		}
	}
	return sums
}

// partTokensBytesMax limits the endings of the words in one field, so that no field takes the room of the others in a
// tsvector.
const partTokensBytesMax = 40_000

// addParts enters the tokens by which a typed text finds parts of words. They follow all words of the document.
func (e *extractor) addParts(values []words.Value) {
	for field, tokens := range e.record.Text.PartTokens(values) {
		whole, size := true, 0
		for i, token := range tokens {
			if size += len(token); size > partTokensBytesMax {
				whole, tokens = false, tokens[:i]
				break
			}
		}
		if e.words != nil {
			whole = e.words.addTokens(ownMark(field), tokens) && whole
		}
		if e.fieldWords != nil {
			whole = e.fieldWords.addTokens(words.FieldMark(field), tokens) && whole
		}
		if !whole {
			e.row.ignore(e.record.Text.Fields[field].Path)
		}
	}
}
