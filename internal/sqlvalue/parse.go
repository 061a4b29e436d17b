package sqlvalue

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// ErrNoLiterals is in the error of Parse if it cannot read any literal of the type.
var ErrNoLiterals = errors.New("literals of this type cannot be read")

// shownLabelsMax is the most labels that a message lists.
const shownLabelsMax = 12

// Parse returns the text that Postgres would write for a literal. It reads the usual forms, and refuses the rare ones.
// The type's modifier does not apply, as in a comparison of SQL. So compare the result with Equality or Order.
func Parse(t *row.Type, literal string) (string, error) {
	switch t.Class {
	case row.String:
		return literal, nil
	case row.Enum:
		labels := Labels(t)
		if !slices.Contains(labels, literal) {
			hint := diag.Suggestion(literal, labels)
			if hint == "" && len(labels) <= shownLabelsMax {
				hint = fmt.Sprintf(", which has %q", labels)
			}
			return "", fmt.Errorf("%q is not a label of %s%s", literal, t.Name, hint)
		}
		return literal, nil
	case row.Interval:
		i, err := ParseInterval(literal)
		if err != nil {
			return "", err
		}
		return i.String(), nil
	}
	r, ok := readers[t.BaseName()]
	if !ok {
		return "", fmt.Errorf("%s: %w", t.Name, ErrNoLiterals)
	}
	bare := strings.TrimSpace(literal)
	if t.BaseName() != tsvectorName {
		bare = strings.ToLower(bare)
	}
	text, ok := r.read(bare)
	if !ok {
		return "", fmt.Errorf("%q is not a value of type %s, such as '%s'", literal, t.Name, r.example)
	}
	return text, nil
}

// reader reads the literals of one type. They are in lower case, except for a tsvector.
type reader struct {
	read    func(literal string) (string, bool)
	example string
}

var readers = map[string]reader{
	"smallint":               {readInteger, "7"},
	"integer":                {readInteger, "7"},
	"bigint":                 {readInteger, "7"},
	"oid":                    {readInteger, "7"},
	"numeric":                {readNumeric, "19.90"},
	"uuid":                   {readUUID, "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
	"time without time zone": {readTime, "17:00"},
	timeWithZone:             {readTimeWithZone, "17:00+01"},
	"inet":                   {readInet, "10.0.0.1"},
	"cidr":                   {readCIDR, "10.0.0.0/8"},
	"macaddr":                {func(s string) (string, bool) { return readMAC(s, 6) }, "08:00:2b:01:02:03"},
	"macaddr8":               {func(s string) (string, bool) { return readMAC(s, 8) }, "08:00:2b:01:02:03:04:05"},
	"bit":                    {readBits, "101"},
	"bit varying":            {readBits, "101"},
	"pg_lsn":                 {readLSN, "0/16B3748"},
	"xid":                    {unsignedReader(32), "7"},
	"cid":                    {unsignedReader(32), "7"},
	"xid8":                   {unsignedReader(64), "7"},
	"tid":                    {readTID, "(0,7)"},
	tsvectorName:             {readTSVector, "cat:3 fat:2A"},
	"int4range":              {int4Subtype.readRange, "[1,5)"},
	"int8range":              {int8Subtype.readRange, "[1,5)"},
	"daterange":              {dateSubtype.readRange, "[2026-01-01,2026-02-01)"},
	"tsrange":                {timestampSubtype.readRange, "[2026-01-01 12:00,)"},
	"tstzrange":              {zonedSubtype.readRange, "[2026-01-01 12:00+00,)"},
	"int4multirange":         {int4Subtype.readMultirange, "{[1,5),[7,9)}"},
	"int8multirange":         {int8Subtype.readMultirange, "{[1,5),[7,9)}"},
	"datemultirange":         {dateSubtype.readMultirange, "{[2026-01-01,2026-02-01)}"},
	"tsmultirange":           {timestampSubtype.readMultirange, "{[2026-01-01 12:00,)}"},
	"tstzmultirange":         {zonedSubtype.readMultirange, "{[2026-01-01 12:00+00,)}"},
}

func readInteger(literal string) (string, bool) {
	n, err := strconv.ParseInt(literal, 10, 64)
	return strconv.FormatInt(n, 10), err == nil
}

var (
	decimalLiteral = regexp.MustCompile(`^[+-]?0*(\d*)(?:\.(\d*))?$`)
	notFinite      = map[string]string{"nan": "NaN", "infinity": "Infinity", "-infinity": "-Infinity"}
)

func readNumeric(literal string) (string, bool) {
	m := decimalLiteral.FindStringSubmatch(literal)
	if m == nil || !strings.ContainsAny(literal, "0123456789") {
		text, ok := notFinite[literal]
		return text, ok
	}
	text := cmp.Or(m[1], "0")
	if m[2] != "" {
		text += "." + m[2]
	}
	if literal[0] == '-' && !isZero([]byte(text)) {
		text = "-" + text
	}
	return text, true
}

func readUUID(literal string) (string, bool) {
	if strings.HasPrefix(literal, "{") && strings.HasSuffix(literal, "}") {
		literal = literal[1 : len(literal)-1]
	}
	digits := strings.ReplaceAll(literal, "-", "")
	if b, err := hex.DecodeString(digits); err != nil || len(b) != 16 {
		return "", false
	}
	return strings.Join([]string{digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:]}, "-"), true
}

func readTime(literal string) (string, bool) {
	n, ok := parseTime(literal)
	return formatClock(n), ok
}

func readTimeWithZone(literal string) (string, bool) {
	local, offset, ok := parseTimeWithZone(literal)
	return formatTimeWithZone(local, offset), ok
}

func readInet(literal string) (string, bool) {
	p, ok := parseAddress(literal)
	if p.IsSingleIP() {
		return p.Addr().String(), ok
	}
	return p.String(), ok
}

func readCIDR(literal string) (string, bool) {
	p, ok := parseAddress(literal)
	return p.String(), ok
}

func readMAC(literal string, size int) (string, bool) {
	b, err := hex.DecodeString(strings.NewReplacer(":", "", "-", "", ".", "").Replace(literal))
	if size == 8 && len(b) == 6 {
		b = slices.Insert(b, 3, 0xff, 0xfe)
	}
	return net.HardwareAddr(b).String(), err == nil && len(b) == size
}

// unsignedReader refuses a leading zero, with which Postgres reads an octal number.
func unsignedReader(bits int) func(string) (string, bool) {
	return func(literal string) (string, bool) {
		n, err := strconv.ParseUint(literal, 10, bits)
		return literal, err == nil && literal == strconv.FormatUint(n, 10)
	}
}

func readLSN(literal string) (string, bool) {
	first, second, _ := strings.Cut(literal, "/")
	high, errHigh := strconv.ParseUint(first, 16, 32)
	low, errLow := strconv.ParseUint(second, 16, 32)
	return fmt.Sprintf("%X/%X", high, low), errHigh == nil && errLow == nil
}

var tidLiteral = regexp.MustCompile(`^\( *0*(\d{1,10}), *0*(\d{1,5})\)$`)

func readTID(literal string) (string, bool) {
	return tidLiteral.ReplaceAllString(literal, "($1,$2)"), tidLiteral.MatchString(literal)
}

func readBits(literal string) (string, bool) { return literal, strings.Trim(literal, "01") == "" }
