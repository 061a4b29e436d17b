package yamlfile

import (
	"reflect"
	"strings"
	"testing"
)

func TestReadableLeavesOutOnlyNulls(t *testing.T) {
	const rest = "c: |\n  x ? 1 : null\nd: \"null\"\ne: [null]\n"
	if got, want := Readable("a: null\nb: {id: null, name: null}\n"+rest), "a:\nb: {id: , name: }\n"+rest; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestMembers(t *testing.T) {
	got, err := Members("view: t\nfields: {id: null, n: {column: v}}\n")
	want := []Member{
		{Key: "view", Text: "view: t\n", Value: "t"},
		{Key: "fields", Text: "fields: {id: , n: {column: v}}\n", Members: []Member{
			{Key: "id", Text: "id:\n"},
			{Key: "n", Text: "n: {column: v}\n", Members: []Member{{Key: "column", Text: "column: v\n", Value: "v"}}},
		}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	deep := strings.Repeat("{a: ", 20) + strings.Repeat("x", membersMax/10) + strings.Repeat("}", 20)
	if _, err := Members(deep); err == nil {
		t.Error("the texts of the members have no limit")
	}
}

func TestMembersOfAList(t *testing.T) {
	short, err := Members("fields: [id, {n: {column: v}}]\nlookups: [a, [b, c]]\n")
	if err != nil {
		t.Fatal(err)
	}
	long, err := Members("fields: {id: null, n: {column: v}}\n")
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(short[0].Members, long[0].Members) || short[0].Text != "fields: [id, {n: {column: v}}]\n" {
		t.Errorf("%+v, want the members of %+v", short[0], long[0])
	}
	if short[1].Members != nil {
		t.Errorf("a list of lists has the members %+v", short[1].Members)
	}
}
