package reads

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
)

// lookupType returns the type of a field that a lookup names: a field of the document, or else a hidden field or a
// column of the root table.
func lookupType(v *views.View, path string) *row.Type {
	fields := v.Fields()
	for rest := path; ; {
		name, tail, nested := strings.Cut(rest, ".")
		found := slices.IndexFunc(fields, func(f views.Field) bool { return f.Name == name })
		if found < 0 {
			break
		}
		if !nested {
			return &fields[found].Type
		}
		fields, rest = fields[found].Children, tail
	}
	return v.LookupType(path)
}

// lookupValue converts a value to the form that documents have in a lookup. 1.5 becomes 1.50 for a numeric(12,2), and
// TRUE becomes true. It returns an error if the type has no such value.
func lookupValue(t *row.Type, text string) (string, error) {
	if t == nil {
		return text, nil
	}
	bare := strings.TrimSpace(text)
	switch t.Class {
	case row.Bool:
		return lookupBool(bare)
	case row.Int:
		return lookupNumber(bare, 0, false, "whole number such as 42")
	case row.Numeric:
		return lookupNumber(bare, scaleOf(t), true, "number such as 99.5")
	case row.Money:
		return lookupNumber(bare, 2-t.Shift, false, "number such as 99.50")
	case row.Float:
		f, err := strconv.ParseFloat(bare, 64)
		if err != nil && !errors.Is(err, strconv.ErrRange) {
			return "", wantNumber(bare, "number such as 99.5")
		}
		return string(row.AppendFloat(nil, f, t.BaseName() == "real")), nil
	case row.Date:
		return lookupDate(bare)
	case row.Timestamp, row.TimestampTZ:
		return lookupTimestamp(t, bare)
	case row.Time:
		return lookupTime(t, bare)
	case row.UUID:
		return lookupUUID(bare)
	case row.Bytea:
		return lookupBytes(bare)
	case row.Network:
		return lookupNetwork(t, bare)
	case row.String, row.Interval:
		return sqlvalue.Stored(t, text), nil
	case row.Range, row.Other:
		// Keep blanks: they are an empty tsvector, but "" would mean null.
		return cmp.Or(sqlvalue.Stored(t, text), text), nil
	}
	return text, nil
}

// checkAsSQL returns an error if a lookup of a value could miss documents that SQL finds.
func checkAsSQL(t *row.Type, text string) error {
	if t == nil {
		return nil
	}
	stored := text
	switch t.Class {
	case row.String:
		if equality, err := sqlvalue.EqualityOf(t); err == nil && !sqlvalue.HasOneText(t) {
			stored = string(equality.Append(nil, []byte(text)))
		}
	case row.Time, row.Interval, row.Network, row.Range, row.Other:
		var err error
		if stored, err = sqlvalue.Parse(t, text); err != nil {
			return err
		}
	}
	if stored == "" {
		return errors.New("it equals the empty text, which a lookup does not find; use a search")
	}
	return nil
}

// lookupBool parses the boolean literals that Postgres accepts.
func lookupBool(text string) (string, error) {
	switch strings.ToLower(text) {
	case "true", "t", "yes", "y", "on", "1":
		return "true", nil
	case "false", "f", "no", "n", "off", "0":
		return "false", nil
	}
	return "", errors.New("want true or false")
}

// anyScale is the scale of a numeric whose values have as many decimals as they were written with.
const anyScale = -1 << 31

// scaleOf returns how many decimals the values of a numeric have. The modifier has precision and scale; see
// numeric_typmod_scale in Postgres.
func scaleOf(t *row.Type) int {
	if t.Mod < 4 {
		return anyScale
	}
	return int((t.Mod-4)&0x7ff^1024) - 1024
}

// decimal matches a number. The exponent is short, because it determines how long the number gets.
var decimal = regexp.MustCompile(`^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,3})?$`)

// lookupNumber writes a number with the decimals of its column. A number with more decimals equals no value of the
// column, so it keeps them and nothing is found.
func lookupNumber(text string, scale int, hasNaN bool, want string) (string, error) {
	switch strings.ToLower(strings.TrimPrefix(text, "+")) {
	case "nan", "infinity", "-infinity", "inf", "-inf":
		if hasNaN {
			f, err := strconv.ParseFloat(text, 64)
			return string(row.AppendFloat(nil, f, false)), err
		}
	}
	number, ok := new(big.Rat), decimal.MatchString(text)
	if ok {
		_, ok = number.SetString(text)
	}
	if !ok {
		return "", wantNumber(text, want)
	}
	if scale == anyScale {
		if strings.ContainsAny(text, "eE") {
			digits, _ := number.FloatPrec()
			return number.FloatString(digits), nil
		}
		_, decimals, _ := strings.Cut(text, ".")
		return number.FloatString(len(decimals)), nil
	}
	digits, _ := number.FloatPrec() // exact: the denominator is a power of ten
	return number.FloatString(max(0, scale, digits)), nil
}

// wantNumber returns the error of a text that is no number.
func wantNumber(text, want string) error {
	if whole, decimals, ok := strings.Cut(text, ","); ok && decimal.MatchString(whole+"."+decimals) {
		return fmt.Errorf("want a %s; a decimal is written with a point: %s.%s", want, whole, decimals)
	}
	return fmt.Errorf("want a %s", want)
}

// endless reports whether a date or time is infinity or -infinity.
func endless(text string) bool { return text == "infinity" || text == "-infinity" }

// lookupDate checks a date. Dates BC, dates after the year 9999 and infinity are accepted without a check.
func lookupDate(text string) (string, error) {
	if endless(text) || strings.HasSuffix(text, " BC") || longYear.MatchString(text) {
		return text, nil
	}
	if _, err := time.Parse(time.DateOnly, text); err != nil {
		return "", errors.New("want a date such as 2026-01-31")
	}
	return text, nil
}

var longYear = regexp.MustCompile(`^\d{5,}-\d\d-\d\d`)

// postgresTimestamp matches a timestamp as Postgres writes it in UTC.
var postgresTimestamp = regexp.MustCompile(`^\d{4,}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d+)?(\+00)?(?: BC)?$`)

// lookupTimestamp formats a timestamp as documents have it. A timestamp with a zone is converted to UTC.
func lookupTimestamp(t *row.Type, text string) (string, error) {
	zoned := t.Class == row.TimestampTZ
	if endless(text) || strings.HasSuffix(text, " BC") || longYear.MatchString(text) {
		if m := postgresTimestamp.FindStringSubmatch(text); m != nil && zoned == (m[1] != "") {
			return strings.Trim(string(row.AppendJSON(nil, t, []byte(text))), `"`), nil
		}
		return text, nil
	}
	text = strings.Replace(route.RestoreZoneSign(text), " ", "T", 1)
	if !zoned {
		at, err := time.Parse("2006-01-02T15:04:05", text)
		if err != nil {
			return "", errors.New("want a time without a zone, such as 2026-01-31T12:00:00")
		}
		return at.Format("2006-01-02T15:04:05.999999999"), nil
	}
	for _, form := range []string{time.RFC3339Nano, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07"} {
		if at, err := time.Parse(form, text); err == nil {
			return at.UTC().Format("2006-01-02T15:04:05.999999999+00:00"), nil
		}
	}
	return "", errors.New("want a time with its zone, such as 2026-01-31T12:00:00Z")
}

// lookupTime formats a time of day. A time with a zone is returned unchanged if it cannot be parsed.
func lookupTime(t *row.Type, text string) (string, error) {
	if t.BaseName() != "time without time zone" {
		return sqlvalue.Stored(t, text), nil
	}
	if stored, err := sqlvalue.Parse(t, text); err == nil {
		return stored, nil
	}
	return "", errors.New("want a time of day such as 12:30:00")
}

// lookupUUID reads the forms of a UUID that Postgres reads.
func lookupUUID(text string) (string, error) {
	digits := strings.ToLower(strings.ReplaceAll(strings.Trim(text, "{}"), "-", ""))
	if raw, err := hex.DecodeString(digits); err != nil || len(raw) != 16 {
		return "", errors.New("want a UUID such as 3f2b8a4e-0c1d-4e5f-8a9b-0c1d2e3f4a5b")
	}
	return strings.Join([]string{digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:]}, "-"), nil
}

func lookupBytes(text string) (string, error) {
	digits, ok := strings.CutPrefix(strings.ToLower(text), `\x`)
	if _, err := hex.DecodeString(digits); err != nil || !ok {
		return "", errors.New(`want bytes in hexadecimal, such as \x01ff`)
	}
	return `\x` + digits, nil
}

// lookupNetwork formats an address as Postgres does. A MAC address is returned unchanged if it cannot be parsed.
func lookupNetwork(t *row.Type, text string) (string, error) {
	if t.BaseName() != "inet" && t.BaseName() != "cidr" {
		return sqlvalue.Stored(t, text), nil
	}
	if stored, err := sqlvalue.Parse(t, text); err == nil {
		return stored, nil
	}
	return "", errors.New("want an address such as 10.0.0.1 or 10.0.0.0/8")
}
