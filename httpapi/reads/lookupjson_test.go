package reads

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"

	"github.com/danielgtaylor/huma/v2"
)

func TestLookupPageIsWrittenAsByEncodingJSON(t *testing.T) {
	plain := DocumentEntry{ID: "1", Version: 1 << 62, Document: json.RawMessage(`{"id":1,"name":"<b> & \"é\""}`)}
	spaced := DocumentEntry{ID: "a\"\\\n<ü>", Document: json.RawMessage("{\"a b\\\\\" : [1.50,\r\n\tnull, \" \\\" \"] }")}
	outdated := DocumentEntry{ID: "2", Document: json.RawMessage(`{}`), Outdated: true}
	for _, page := range []lookupBody{
		{Documents: []DocumentEntry{}},
		{Documents: []DocumentEntry{plain}},
		{Documents: []DocumentEntry{plain, spaced}, Cursor: "Mg"},
		{Documents: []DocumentEntry{plain, outdated}},
		{Documents: []DocumentEntry{{ID: "\u2028", Document: plain.Document}}},
		{Documents: []DocumentEntry{{ID: "\xff", Document: plain.Document}}},
		{Documents: []DocumentEntry{{ID: "\x00\b\f\x1f\x7f", Document: plain.Document}}},
		{Documents: []DocumentEntry{plain}, DeadLetters: 1},
		{Documents: []DocumentEntry{plain}, Notes: []string{"a note"}},
	} {
		var got, want bytes.Buffer
		if err := huma.DefaultJSONFormat.Marshal(&want, page); err != nil {
			t.Fatal(err)
		}
		if err := WriteJSON(&got, page); err != nil || got.String() != want.String() {
			t.Errorf("got %s, want %s: %v", &got, &want, err)
		}
	}
	if reflect.TypeFor[lookupBody]().NumField() != 4 || reflect.TypeFor[DocumentEntry]().NumField() != 4 {
		t.Error("a page has a new field; add it to marshalJSON and to this test")
	}
}
