package journal

import (
	"bytes"
	"encoding/hex"
	"testing"

	"github.com/lanternist/lanternist/event"
)

// says returns a message that adds to the context of its transaction.
func says(ordinal int, content string) event.Event {
	return event.Event{Op: event.Message, Ordinal: uint32(ordinal), Prefix: event.ContextPrefix, Content: []byte(content)}
}

func TestContextIsOfTheWholeTransaction(t *testing.T) {
	first, second, third := transaction(1, 2), transaction(2, 2), transaction(3, 1)
	second.Events = append(second.Events, says(2, `{"correlation_id":"a","user_id":1}`), says(3, `{"user_id":2}`))
	b, err := decodeBatch(encodeParts(t, beginning(), []Part{first, second, third}), known)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []struct {
		context string
		count   uint32
	}{{"", 2}, {`{"correlation_id":"a","user_id":2}`, 2}, {"", 1}} {
		for _, e := range b.Parts[i].Events {
			if got := string(e.Transaction.Context); got != want.context || e.Transaction.Count != want.count {
				t.Errorf("event %s is of a transaction of %d that says %s, want %+v", e.Offset, e.Transaction.Count, got, want)
			}
		}
	}
	again, err := decodeBatch(encodeParts(t, beginning(), b.Parts), known)
	if err != nil || !bytes.Equal(again.Parts[1].Context, b.Parts[1].Context) || again.Parts[1].Count != 2 {
		t.Errorf("encoded again it says %s, %v", again.Parts[1].Context, err)
	}
}

// TestEntryWithoutContext compares the format with that of journals that are older than contexts.
func TestEntryWithoutContext(t *testing.T) {
	const want = "01010032000006490407001f0003740000000631303030303074000000036e6577740000000531302e3530550707001f0003740000000631303030303174000000036e6577740000000531302e35300f00037400000006313030303031756e4401ac0200110001740000000a736b752d3130303030325400ac02004d08000005617564697409627920313030303034490407001f0003740000000631303030303574000000036e6577740000000531302e35300002e8070080897a0001550707001f0003740000000632303030303074000000036e6577740000000531302e35300f00037400000006323030303030756e"
	h, err := nextHeader(beginning(), []Part{transaction(1, 6), part(2, 0, 1, false)})
	if err != nil {
		t.Fatal(err)
	}
	if got := hex.EncodeToString(appendParts(nil, &h, []Part{transaction(1, 6), part(2, 0, 1, false)})); got != want {
		t.Errorf("encoded as\n%s\nwant\n%s", got, want)
	}
}
