package cdc

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/lanternist/lanternist/internal/row"
)

// Scope is the part of a table that some range or list partitions hold. It exists only for types whose text sorts in
// the same order as their values in the source. So Contains and CopyScope agree on every row.
type Scope struct {
	KeyPart int       `json:"key_part"` // the place of the partition column among the columns of the key
	Class   row.Class `json:"class"`
	// Ranges each include their lower end and exclude their upper end. An empty string is an open end.
	Ranges [][2]string `json:"ranges,omitempty"`
	Values []string    `json:"values,omitempty"`
}

var (
	boundLiteral = regexp.MustCompile(`'(?:[^']|'')*'|[^\s,()']+`)
	rangeBound   = regexp.MustCompile(`^FOR VALUES FROM \('?([^'()]+)'?\) TO \('?([^'()]+)'?\)$`)
)

// newScope returns the scope of partition bounds as Postgres prints them, or nil if it cannot be exact.
func newScope(table *row.Schema, column int16, bounds []string) *Scope {
	part := slices.IndexFunc(table.Key, func(at int) bool { return table.Columns[at].Number == column })
	if column == 0 || part < 0 {
		return nil
	}
	typ := table.Columns[table.Key[part]].Type
	s := &Scope{KeyPart: part, Class: typ.Class}
	ordered := s.Class == row.Int || s.Class == row.UUID || s.isTime()
	listed := ordered || s.Class == row.Enum || typ.OID == pgtype.TextOID || typ.OID == pgtype.VarcharOID
	for _, bound := range bounds {
		if !(ordered && s.addRange(bound) || listed && s.addList(bound)) {
			return nil
		}
	}
	return s
}

func (s *Scope) isTime() bool {
	return s.Class == row.Date || s.Class == row.Timestamp || s.Class == row.TimestampTZ
}

// addRange adds the bound of a range partition, and reports whether it is one that a Scope can have.
func (s *Scope) addRange(bound string) bool {
	match := rangeBound.FindStringSubmatch(bound)
	if match == nil {
		return false
	}
	var ends [2]string
	for i, end := range match[1:] {
		if end == "MINVALUE" || end == "MAXVALUE" {
			continue
		}
		if s.isTime() && era([]byte(end)) != 0 {
			return false
		}
		ends[i] = end
	}
	s.Ranges = append(s.Ranges, ends)
	return true
}

// addList is like addRange for a list partition. The meaning of a backslash depends on a setting, so it is refused.
func (s *Scope) addList(bound string) bool {
	list, ok := strings.CutPrefix(bound, "FOR VALUES IN ")
	if !ok || strings.Contains(list, `\`) {
		return false
	}
	for _, literal := range boundLiteral.FindAllString(list, -1) {
		if literal[0] == '\'' {
			s.Values = append(s.Values, strings.ReplaceAll(literal[1:len(literal)-1], "''", "'"))
		} else if literal != "NULL" { // no key is null
			s.Values = append(s.Values, literal)
		}
	}
	return true
}

// era returns 0 for a date or timestamp of the years 1 to 9999, whose texts sort like their values. It returns -1 for
// an earlier one, and 1 for a later one.
func era(text []byte) int {
	switch dash := bytes.IndexByte(text, '-'); {
	case dash == 0 || bytes.HasSuffix(text, []byte("BC")):
		return -1
	case dash != len("2000"):
		return 1
	}
	return 0
}

// Union returns a scope with the rows of both. nil stands for the whole table.
func (s *Scope) Union(other *Scope) *Scope {
	if s == nil || other == nil || s.KeyPart != other.KeyPart || s.Class != other.Class {
		return nil
	}
	both := *s
	both.Ranges, both.Values = slices.Concat(s.Ranges, other.Ranges), slices.Concat(s.Values, other.Values)
	return &both
}

// Contains reports whether the row with an encoded key is in the scope. A nil scope contains all rows.
func (s *Scope) Contains(key []byte) bool {
	if s == nil {
		return true
	}
	var text []byte
	for range s.KeyPart + 1 {
		text, key, _ = row.CutPart(key)
	}
	for _, r := range s.Ranges {
		if (r[1] == "" || s.isBelow(text, r[1])) && (r[0] == "" || !s.isBelow(text, r[0])) {
			return true
		}
	}
	return slices.ContainsFunc(s.Values, func(value string) bool { return value == string(text) })
}

// isBelow reports whether a value is less than an end of a range.
func (s *Scope) isBelow(text []byte, end string) bool {
	if s.Class == row.Int {
		a, _ := strconv.ParseInt(string(text), 10, 64) // Postgres has printed both, and the type cannot be changed
		b, _ := strconv.ParseInt(end, 10, 64)
		return a < b
	}
	if at := era(text); s.isTime() && at != 0 {
		return at < 0
	}
	return string(text) < end
}

// CopyScope is like Copy, for the rows of a scope. The source reads only the partitions that can have such rows.
func (s *Session) CopyScope(ctx context.Context, schema *row.Schema, scope *Scope, rows func([]row.Row) error) error {
	if scope.KeyPart >= len(schema.Key) {
		return fmt.Errorf("copy %s: key: %w", schema.QualifiedName(), ErrRedefined)
	}
	column, terms := quotedColumns(schema, schema.Key[scope.KeyPart:scope.KeyPart+1]), []string{"false"}
	for _, r := range scope.Ranges {
		term := "true"
		for i, operator := range []string{" >= ", " < "} {
			if r[i] != "" {
				term += " AND " + column + operator + quoteLiteral(r[i])
			}
		}
		terms = append(terms, term)
	}
	for _, value := range scope.Values {
		terms = append(terms, column+" = "+quoteLiteral(value))
	}
	return s.copy(ctx, schema, " WHERE "+strings.Join(terms, " OR "), rows)
}
