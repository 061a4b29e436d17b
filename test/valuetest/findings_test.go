package valuetest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
)

// errFound is wrapped by the error of a result that differs from that of Postgres, where check has named the line and the
// kind of the values.
var errFound = errors.New("check names the line")

// inexactKind returns the kind of finding that could explain a wrong result for a value, or "".
func inexactKind(value string) views.InexactKind {
	switch {
	case strings.HasPrefix(value, "12345678901234567890."):
		return views.InexactDigits
	case strings.Contains(value, ":00.500001"):
		return views.InexactTimes
	}
	return ""
}

// hasFinding reports whether check names a kind of values at the line of a view that begins with a text.
func hasFinding(v *views.View, lines string, e engine, kind views.InexactKind, begin string) bool {
	at := slices.IndexFunc(strings.Split(viewHead("")+lines, "\n"), func(line string) bool { return strings.HasPrefix(line, begin) })
	return slices.Contains(views.InexactLines(v, e == inElasticsearch), views.Inexact{Kind: kind, File: viewFile, Line: at + 1})
}

// explain returns the error of a search whose things differ from those of Postgres. It wraps errFound if they differ only
// in things whose values check names at the line of the field.
func (r *readChecks) explain(s *subject, e engine, got, want []int, difference error) error {
	named := func(id int) bool {
		return id > 1 && hasFinding(r.view, r.lines, e, inexactKind(s.values[id-2]), "  "+s.field()+":")
	}
	if e == "" || !slices.Equal(slices.DeleteFunc(got, named), slices.DeleteFunc(want, named)) {
		return difference
	}
	return fmt.Errorf("%w: %w", errFound, difference)
}
