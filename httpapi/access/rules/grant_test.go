package rules

import (
	"slices"
	"strings"
	"testing"
)

func TestMatches(t *testing.T) {
	g := grantOf(t, `{rule: r, rows: {id: user.id, a.text: "['é', 'null']"}, fields: all}`, claims{"id": int64(9007199254740993)})
	for document, want := range map[string]bool{
		`{"id":9007199254740993,"a":[{"text":"x"},{"text":"é"}]}`:      true,
		` { "a" : {"te\u0078t" : "\u00e9"}, "id" : 9007199254740993 }`: true,
		`{"id":9007199254740992,"a":[{"text":"é"}]}`:                   false,
		`{"id":"9007199254740993","a":[{"text":"é"}]}`:                 false,
		`{"id":9007199254740993,"a":[{"text":"É"},{"text":null}]}`:     false,
		`{"id":9007199254740993,"a":[{"a":{"text":"é"}}],"text":"é"}`:  false,
		`{"id":9007199254740993,"a":"é","a.text":"é"}`:                 false,
		`{"id":9007199254740993,"a":{"text":{"":"é"}}}`:                false,
		`{"json":{"id":9007199254740993},"a":[{"text":"é"}]}`:          false,
		`{"text":"\",\"id\":9007199254740993","a":[{"text":"é"}]}`:     false,
		`[{"id":9007199254740993,"a":[{"text":"é"}]}]`:                 false,
		`{}`: false,
		``:   false,
	} {
		if g.Matches([]byte(document)) != want {
			t.Errorf("%s: want %t", document, want)
		}
	}
	if grantOf(t, "{rule: r, rows: all, fields: all}", nil).Matches(nil) {
		t.Error("a missing document matches")
	}
}

func TestProject(t *testing.T) {
	g := grantOf(t, "{rule: r, rows: all, fields: [a.a.id, json, id, a.text]}", nil)
	for document, want := range map[string]string{
		`{"text":"x","json":{"z": 1.10, "a":1e400},"id":9007199254740993}`:           `{"json":{"z": 1.10, "a":1e400},"id":9007199254740993}`,
		`{"a":[{"id":1,"text":"\u00e9","a":{"text":"x","id":2}},{"id":3,"a":null}]}`: `{"a":[{"text":"\u00e9","a":{"id":2}},{"a":null}]}`,
		`{"a":"x","id":1}`:         `{"id":1}`, // a generation in which a is no join
		`{"a":["x",{"id":1},2]}`:   `{"a":[{}]}`,
		`{"a.text":"x","text":{}}`: `{}`,
		`"x"`:                      `{}`,
	} {
		if got := g.Project([]byte(document)); string(got) != want {
			t.Errorf("%s: %s, want %s", document, got, want)
		}
	}
}

func TestVisibleFields(t *testing.T) {
	v, s := compileView(t, allFields, "{rule: r, rows: all, fields: [json, a.a, a.a.id, a.text]}")
	g, _ := s.Grant(v, nil)
	for path, want := range map[string]bool{
		"json": true, "json.key": true, "a.a": true, "a.a.text": true, "a.text": true,
		"a": false, "a.id": false, "a.": false, "id": false, "jso": false, "": false,
	} {
		if g.Visible(path) != want {
			t.Errorf("%q: want %t", path, want)
		}
	}
	if got := strings.Join(g.Hidden(v.Fields()), " "); got != "id text texts flag uuid code a.id" {
		t.Errorf("hidden: %s", got)
	}
	if got := g.Fields(v.Fields()); len(got) != 2 || len(got[1].Children) != 2 || len(got[1].Children[1].Children) != 2 {
		t.Errorf("visible: %+v", got)
	}
	if len(v.Fields()[7].Children) != 3 {
		t.Error("Fields has changed the view")
	}
}

func TestHash(t *testing.T) {
	hash := func(rest string, v any) string { return grantOf(t, "{rule: r, "+rest+"}", claims{"v": v}).Hash() }
	const byText = "rows: {text: user.v}, fields: all"
	all := []string{
		hash(byText, "a"), hash(byText, "ab"), hash(byText, []any{"a", "b"}), hash("rows: {texts: user.v}, fields: all", "a"),
		hash("rows: {text: user.v}, fields: [id]", "a"), hash("rows: {text: user.v}, fields: [text]", "a"), hash("rows: all, fields: all", "a"),
	}
	if same := hash(byText, []any{"b", "a", "a"}); same != all[2] {
		t.Errorf("the same grant has the hashes %s and %s", same, all[2])
	}
	if len(slices.Compact(slices.Sorted(slices.Values(all)))) != len(all) {
		t.Errorf("different grants share a hash: %v", all)
	}
}

// BenchmarkRead measures what a rule adds to a read of 1 KB.
func BenchmarkRead(b *testing.B) {
	v, s := compileView(b, allFields, `{rule: manager, when: "'manager' in user.roles", rows: all, fields: all},
  {rule: member, rows: {text: user.tenant, texts: user.id}, fields: [id, text, a.text]}`)
	user := claims{"roles": []any{"clerk"}, "tenant": "acme", "id": "u1"}
	document := []byte(`{"id":1,"a":[` + strings.Repeat(`{"id":123456,"text":"a lantern of brass","a":null},`, 19) + `{}],"text":"acme","texts":["u0","u1"]}`)
	b.ReportAllocs()
	for b.Loop() {
		if g, _ := s.Grant(v, user); !g.Matches(document) || len(g.Project(document)) == 0 || g.Hash() == "" {
			b.Fatal("the document is forbidden")
		}
	}
}
