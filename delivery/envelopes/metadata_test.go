package envelopes

import (
	"testing"

	"github.com/lanternist/lanternist/event"
)

func TestSetMember(t *testing.T) {
	for before, want := range map[string]string{
		"": `{"a":1}`, "null": `{"a":1}`, `{"a":0,"b":2}`: `{"a":1,"b":2}`, "[2]": `{"a":1,"metadata":[2]}`, "{": `{"a":1}`,
	} {
		var e event.Envelope
		if before != "" {
			e.Metadata = []byte(before)
		}
		if SetMember(&e, "a", 1); string(e.Metadata) != want {
			t.Errorf("%s becomes %s, want %s", before, e.Metadata, want)
		}
	}
}
