package sqlvalue

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

var english = row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en_US.UTF-8"}}

// Sinks store keys. If this test fails, raise keyFormat.
func TestStoredKeys(t *testing.T) {
	for _, test := range []struct {
		typ        row.Type
		text, want string
	}{
		{english, "Äb", "~4TwL0F-0--3--H---JR--H---F-01-71--2zzk22W57---"},
		{row.Type{Name: "public.citext", Class: row.String}, "Ab", "~NL7--EiD7EkiI2wZY522axOHww3"},
		{row.Type{Name: "interval", Class: row.Interval}, "24:00:00", "~V---------5----------EdaMOMHbcDwYRTjlOXwIIB"},
	} {
		if got := (&FieldSpec{Type: test.typ}).Comparer().Key(test.text); got != test.want {
			t.Errorf("%s has the key %s, want %s", test.text, got, test.want)
		}
	}
}

func TestStoredKeysOfCodes(t *testing.T) {
	c := (&FieldSpec{Type: english}).Comparer()
	const want = "key 1/text en-US CLDR 23 libc strcoll// ~4DRJu0Mj--3--F-07--07--0--31-V7--Ezzzk-lBa3---"
	if got := c.Rules() + " " + c.Key("12a"); got != want {
		t.Errorf("the rules and the key are %s, want %s", got, want)
	}
	if c.Key("1a") < c.Key("1-A") {
		t.Error("1a comes before 1-A")
	}
}

func TestLongTextsHaveShortDistinctKeys(t *testing.T) {
	c := (&FieldSpec{Type: english}).Comparer()
	for _, letter := range []string{"a", "ﷺ", "\u200b", "\xff"} {
		long := strings.Repeat(letter, 10_000)
		a, b := c.Key(long+"a"), c.Key(long+"b")
		if a == b || len(a) > KeyBytesMax || c.Key("B"+long) <= c.Key("a"+long) {
			t.Errorf("%q: the keys are %s and %s", letter, a, b)
		}
	}
}

func BenchmarkKey(b *testing.B) {
	c := (&FieldSpec{Type: english}).Comparer()
	for name, text := range map[string]string{"name": "Brightly desk lamp", "long": strings.Repeat("A lamp for desks. ", 100)} {
		b.Run(name, func(b *testing.B) {
			var key []byte
			for value := []byte(text); b.Loop(); {
				key = c.AppendKey(key[:0], value)
			}
			b.ReportMetric(float64(len(key)), "bytes")
		})
	}
}
