package sqlvalue

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestWrongLiteralsAreRefused(t *testing.T) {
	for _, s := range []sample{
		typed("interval", row.Interval, "|days|7 dayz|1 2|P|P1X|1:2:3:4|1:60|--1 day|9999999999999999999 days|9000000000000 hours|1..5 days|1 day,"),
		typed("time without time zone", row.Time, "|17|24:00:01|17:60|-1:00|noon"),
		typed("time with time zone", row.Time, "17:00|17:00+16|17:00+"),
		typed("uuid", row.UUID, "|a0eebc99|g0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"),
		typed("inet", row.Network, "|10.0.0.256|10.0.0.1/33|fe80::1%eth0"),
		typed("numeric", row.Numeric, "|.|-|1,5"),
		typed("int4range", row.Range, "|1|[1,2|[2,1)|[ ,1)|[1,2,3)|[1.5,2)|[1,2147483647]"),
		typed("int4multirange", row.Range, "[1,2)|{[1,2),}|{[1,2)[3,4)}|{[2,1)}"),
		typed("daterange", row.Range, "[2026-02-30,)|[0000-01-01,)|[today,)|[01/02/2026,)|[2026-01-01 12:00,)"),
		typed("tsrange", row.Range, "[2026-01-01 12:00+01,)|[2026-01-01 12:00:00.1234567,)|[2026-01-01 25:00,)"),
		typed("tstzrange", row.Range, "[2026-01-01,)|[2026-01-01 12:00,)|[2026-01-01 12:00 CET,)"),
		typed("pg_lsn", row.Other, "|1|1/|g/0|100000000/0"),
		typed("xid", row.Other, "|010|0x10|-1|4294967296"),
		typed("tsvector", row.Other, "'a|''|a:|a:0|a:16384|a:1E"),
		typed("point", row.Point, "(1,2)"),
	} {
		for literal := range strings.SplitSeq(s.literals, "|") {
			if text, err := Parse(&s.typ, literal); err == nil {
				t.Errorf("%s %q is read as %q", s.typ.Name, literal, text)
			}
		}
	}
	_, err := Parse(&row.Type{Name: "priority", Class: row.Enum, Labels: "low\x00high\x00"}, "hihg")
	if want := `"hihg" is not a label of priority (did you mean "high"?)`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestRenamedLabelIsExplained(t *testing.T) {
	_, err := Parse(&row.Type{Name: "priority", Class: row.Enum, Labels: "low\x00major\x00"}, "high")
	if want := `"high" is not a label of priority, which has ["low" "major"]`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestUnknownCollationsHaveNoOrder(t *testing.T) {
	for want, c := range map[string]row.Collation{
		"is not known":     {Locale: "English_United States.1252"},
		"rules of its own": {Locale: "und", ICU: true, Tailored: true},
		"option kf":        {Locale: "en-u-kf-upper", ICU: true},
		"option kr":        {Locale: "en-u-kr-grek-latn", ICU: true},
	} {
		if _, err := OrderOf(&row.Type{Name: "text", Class: row.String, Collation: c}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", c.Locale, err, want)
		}
	}
}

func TestUnknownLabelsComeLast(t *testing.T) {
	order, err := OrderOf(&row.Type{Class: row.Enum, Labels: "low\x00high\x00"})
	if err != nil || order.Compare([]byte("high"), []byte("added")) >= 0 || order.Compare([]byte("added"), []byte("later")) >= 0 {
		t.Errorf("the order is not high, added, later: %v", err)
	}
}
