package sqlvalue

import (
	"bytes"
	"testing"

	"golang.org/x/text/language"
)

// Stored keys were computed when this capital letter of Unicode 16 was unassigned.
const laterLetter = "\U00010d50"

func TestLaterLettersKeepTheirKeys(t *testing.T) {
	for _, casing := range []Casing{SimpleCasing, FullCasing, simpleTurkish, fullTurkish, fullLithuanian} {
		want := string(casing.AppendLower(nil, []byte("AΣ"))) + laterLetter
		if got := casing.AppendLower(nil, []byte("AΣ"+laterLetter)); string(got) != want {
			t.Errorf("casing %q: got %+q, want %+q", casing, got, want)
		}
	}
	libc := collationOf(language.English, collationOptions{deterministic: true, libc: true})
	if bytes.Compare(libc.appendKey(nil, []byte(laterLetter+"a")), libc.appendKey(nil, []byte("b"))) >= 0 {
		t.Error("the letter is not skipped in the order of the C library")
	}
}
