package deadletter

import (
	"fmt"
	"strings"
	"testing"
)

// TestStrip: letters keep their offset, their event and what their reasons have about fields. They lose
// what they repeat of data.
func TestStrip(t *testing.T) {
	s := open(t, openControl(t, t.TempDir()))
	must(t, s.Park(t.Context(), Letter{
		Projector: "orders.search", DocumentID: "7", Offset: 3, Payload: []byte(`{"name":"Ann"}`), Event: []byte("event"), Class: "permanent",
		Reason: "failed to parse field [age] of type [long]. Preview of field's value: 'Ann'",
	}))
	park(t, s, "orders.search", "8", 4)
	for _, want := range []int{2, 0} {
		if n, err := s.Strip(t.Context(), func(*Letter) bool { return true }); n != want || err != nil {
			t.Errorf("%d letters were stripped, %v; want %d", n, err, want)
		}
	}
	if some, _, _, _ := s.Changes(0); len(some) < 2 || strings.Contains(fmt.Sprintf("%+v", some), "Ann") {
		t.Errorf("changes: %+v", some)
	}
	var letters []Letter
	must(t, s.List(t.Context(), Filter{}, func(l Letter) error {
		whole, _, err := s.Get(t.Context(), l.ID)
		letters = append(letters, whole)
		return err
	}))
	if len(letters) != 2 || letters[0].Payload != nil || string(letters[0].Event) != "event" || letters[0].DocumentID != "7" ||
		letters[0].Reason != "failed to parse field [age] of type [long]…" {
		t.Errorf("%+v", letters)
	}
}

// TestReleasedReasonsAreKept has reasons as release 0.5.0 has stored them.
func TestReleasedReasonsAreKept(t *testing.T) {
	for _, reason := range []string{
		"compose 7 at 0/1A: view t, document 7: expression failed: t.yml:3: where: ",
		"compose 7 at 0/1A: view t, document 7: expression failed: t.yml:3: where of items: ",
		"compose 7 at 0/1A: view t, document 7: expression failed: t.yml:3: merge of items.tags: ",
		"the document has no vector: embedder e: answered 400",
		"elasticsearch had no room for the document: answered 429: circuit_breaking_exception: ",
		"the document has 9 bytes, more than Elasticsearch takes at once",
		"the document has 9 bytes, more than Elasticsearch takes in one request",
		"the document id has 600 bytes: Elasticsearch takes at most 512",
		"the document id is empty: Elasticsearch has no such id",
		"the document is not on one line",
	} {
		l := Letter{View: "t", DocumentID: "7", Reason: reason + "Ann"}
		if got := l.ReasonWithoutData(); got != reason+"…" {
			t.Errorf("%s\nleaves %s", l.Reason, got)
		}
	}
}

// TestReasonWithoutData: nothing of a value stays, whether it is quoted or not. The reasons are
// those of Elasticsearch 8.19.
func TestReasonWithoutData(t *testing.T) {
	const refused = "elasticsearch refused the document: answered 400: document_parsing_exception: "
	for reason, want := range map[string]string{
		refused + "[1:27] failed to parse field [loc] of type [geo_point]: illegal latitude value [95.0] for loc":                         refused + "[1:27] failed to parse field [loc] of type [geo_point]…",
		refused + "[1:8] failed to parse field [loc] of type [geo_point]: Invalid WKT format: invalid latitude 95.0; must be between -90": refused + "[1:8] failed to parse field [loc] of type [geo_point]…",
		refused + "[1:6] failed to parse field [n] of type [long] in document with id '7'. Preview of field's value: 'Ann'":               refused + "[1:6] failed to parse field [n] of type [long]…",
		refused + "Numeric value (99999999999999999999) out of range of long":                                                             refused + "…",
		refused + "failed to parse date field [Ann] with format [strict_date]":                                                            refused + "…",
		refused + "[1:6] object mapping for [o] tried to parse field [o] as object, but found a concrete value":                           refused + "[1:6] object mapping for [o] tried to parse field [o] as object, but found a concrete value",
		"compose 7 at 4711: expression failed: views/t.yaml:9: field total: strconv: parsing Ann":                                         "compose 7 at 4711: expression failed: views/t.yaml:9: field total: …",
		"compose 7 at 4711: document too large: its rows have more than 8 bytes":                                                          "compose 7 at 4711: document too large: its rows have more than 8 bytes",
		"compose 7 at 4711: document too large: it is made of more than 8 bytes of rows":                                                  "compose 7 at 4711: document too large: it is made of more than 8 bytes of rows",
		"compose 7 at 9.1: view t, document 7: expression failed: stored definition:6: field age: no such key: Ann":                       "compose 7 at 9.1: view t, document 7: expression failed: stored definition:6: field age: …",
		"compose 7 at 9.1: view t, document Ann: expression failed":                                                                       "compose 7 at 9.1: …",
		"compose 8 at 4711: expression failed":                                                                                            "…",
		"Ann has no account":                                                                                                              "…",
		"":                                                                                                                                "",
	} {
		l := Letter{View: "t", DocumentID: "7", Reason: reason}
		if l.Reason = l.ReasonWithoutData(); l.Reason != want {
			t.Errorf("%s\nleaves %s\nwant   %s", reason, l.Reason, want)
		}
		if again := l.ReasonWithoutData(); again != want {
			t.Errorf("%s\nleaves %s when it is stripped again", want, again)
		}
	}
}
