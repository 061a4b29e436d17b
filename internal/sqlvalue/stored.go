package sqlvalue

import (
	"math/big"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/row"
)

// HasOneText reports whether a column of a type has the same text for all equal values. Unlike Equality, it considers
// that a declared length pads them alike.
func HasOneText(t *row.Type) bool {
	e, err := EqualityOf(t)
	return err == nil && (e == Same || e == Trimmed && t.Mod >= modifierHeader)
}

// modifierHeader is what Postgres adds to the length or the precision in the modifier of a type.
const modifierHeader = 4

// Stored returns the text that a column of a type has for the value of a literal. Unlike Parse, it applies the length
// and the scale of the column, but it never rounds or cuts. If the literal is not valid for the type, Stored returns it unchanged.
func Stored(t *row.Type, literal string) string {
	switch t.Class {
	case row.String:
		return storedString(t, literal)
	case row.Int, row.Numeric:
		return storedNumber(t, literal)
	case row.Timestamp, row.TimestampTZ:
		return storedTimestamp(literal, t.Class == row.TimestampTZ)
	case row.Money:
		return storedMoney(literal, t.Shift)
	case row.Bytea:
		return strings.ToLower(literal)
	case row.Bool:
		if lower := strings.ToLower(literal); lower == "true" || lower == "false" {
			return lower[:1]
		}
	case row.UUID, row.Time, row.Interval, row.Network, row.Range, row.Other:
		if text, err := Parse(t, literal); err == nil {
			return text
		}
	}
	return literal
}

func storedString(t *row.Type, text string) string {
	if !IsPadded(t) || t.Mod < modifierHeader {
		return text
	}
	text = strings.TrimRight(text, " ")
	return text + strings.Repeat(" ", max(0, int(t.Mod)-modifierHeader-utf8.RuneCountInString(text)))
}

func storedNumber(t *row.Type, literal string) string {
	if t.Class == row.Int && literal != "" && literal[0] != '0' && strings.Trim(literal, "0123456789") == "" {
		return literal // the usual case
	}
	text, ok := readNumeric(literal)
	switch {
	case !ok:
		return literal
	case numericRank([]byte(text)) != 0 || t.Class == row.Numeric && t.Mod < modifierHeader:
		return text
	}
	text = string(appendShortNumeric(nil, []byte(text)))
	scale := int((t.Mod-modifierHeader)&0x7ff^0x400) - 0x400 // 11 bits with a sign
	if whole, fraction, _ := strings.Cut(text, "."); t.Class == row.Numeric && len(fraction) < scale {
		return whole + "." + fraction + strings.Repeat("0", scale-len(fraction))
	}
	return text
}

// storedMoney reads a number, which documents have, and writes it as "-$1,234.50".
func storedMoney(literal string, shift int) string {
	cents := row.Type{Class: row.Numeric, Mod: modifierHeader + 2}
	text, ok := readNumeric(literal)
	if !ok {
		return literal
	}
	if number, finite := new(big.Rat).SetString(text + "e" + strconv.Itoa(-shift)); finite {
		decimals, _ := number.FloatPrec()
		text = number.FloatString(decimals)
	}
	return string(AppendMoney(nil, []byte(storedNumber(&cents, text))))
}

// storedTimestamp reads the form of RFC 3339, which documents have, and that of Postgres.
func storedTimestamp(literal string, zoned bool) string {
	const layout = "2006-01-02 15:04:05.999999999"
	zones, suffix := []string{""}, ""
	if zoned {
		zones, suffix = []string{"Z07:00", "Z07"}, "+00"
	}
	for _, zone := range zones {
		if at, err := time.Parse(layout+zone, strings.Replace(literal, "T", " ", 1)); err == nil {
			return at.UTC().Format(layout) + suffix
		}
	}
	return literal
}
