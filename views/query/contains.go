package query

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/lanternist/lanternist/views/words"
)

// ContainedBytesMax limits the value of the operator Contains.
const ContainedBytesMax = 1000

// otherOperator matches what follows a path in a condition without ~.
var otherOperator = regexp.MustCompile(`^(\{|\s*[:<>=])`)

// tildeOperator returns the offset of the operator ~ in the first word of a condition, or -1. A path may have that
// character without quotes, so it is the operator only if no other one follows the word.
func tildeOperator(word, rest string) int {
	if at := strings.IndexByte(word, '~'); at > 0 && !otherOperator.MatchString(rest) {
		return at
	}
	return -1
}

// AllowContains sets Field.Contains of the fields that a view lists.
func (x *Index) AllowContains(paths []string) {
	for _, path := range paths {
		if f := x.Fields[path]; f != nil {
			f.Contains = true
		}
	}
}

// planContains is planFilter for the operator Contains. The value becomes a result of words.Fold.
func (c *Catalog) planContains(f Filter) (planned PlannedFilter, err error) {
	planned.Filter = f
	planned.On, err = c.field(f.Field)
	if text := c.Fields[strings.TrimSuffix(f.Field, ".keyword")]; err == nil && text != nil {
		planned.On = text
	}
	switch on := planned.On; {
	case err != nil:
	case !on.Contains && on.Kind == KindString && !on.Keyed && on.Path != IgnoredField:
		err = fmt.Errorf("%q cannot be searched with ~: list it in the view, as in \"contains: [%s]\", and wait until the view is built", f.Field, on.Path)
	case !on.Contains:
		err = fmt.Errorf("%q cannot be searched with ~: add its text to the view as a field with cel, and list that in \"contains\"", f.Field)
	case len(f.Values) != 1 || len(f.Values[0]) > ContainedBytesMax:
		err = fmt.Errorf("%q: ~ takes one value of at most %d bytes", f.Field, ContainedBytesMax)
	case strings.ContainsRune(f.Values[0], 0):
		err = fmt.Errorf("%q: no text has the character U+0000; leave it out", f.Field)
	default:
		planned.Values = []string{words.Fold(f.Values[0])}
	}
	return planned, err
}
