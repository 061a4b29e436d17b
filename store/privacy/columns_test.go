package privacy_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
)

// A migration renames the old column, gives its name to the new one, and drops the old one only later.
func TestReplacedColumnStaysPersonal(t *testing.T) {
	r := privacy.Rules{"user": {"public.users": {ID: "id", Columns: []string{"email"}}}}
	before, after := table(1, "users", "id", "email"), table(2, "users", "id", "legacy", "email")
	versions := onlyVersion{before, after}
	if got := r.Columns(after, versions); !slices.Equal(got, []string{"email", "legacy"}) {
		t.Errorf("personal columns: %v", got)
	}
	e, _, err := privacy.NewSealer(r, nil, versions).Without(event.Event{Schema: after, After: row.New(text("1"), text("a@old"), text("a@new"))})
	if err != nil || strings.Contains(string(e.After), "a@") {
		t.Errorf("the row without personal values is %q, %v", e.After, err)
	}
	after.Key = []int{1}
	if got := r.Columns(after, versions); !slices.Equal(got, []string{"email"}) {
		t.Errorf("personal columns beside a key: %v", got)
	}
}

func TestRenamedColumnWithoutANumberStaysPersonal(t *testing.T) {
	r := privacy.Rules{"user": {"public.users": {ID: "id", Columns: []string{"email"}}}}
	before := table(1, "users", "id", "nick", "email", "city")
	for columns, want := range map[string]string{
		"id nick contact city":       "contact",
		"id contact city added":      "contact",
		"id nick contact city email": "contact email",
		"id alias email city added":  "email",
		"id nick city added":         "",
	} {
		after := table(2, "users", strings.Fields(columns)...)
		after.Width = 0
		if got := strings.Join(r.Columns(after, onlyVersion{before, after}), " "); got != want {
			t.Errorf("%s: personal columns %q, want %q", columns, got, want)
		}
	}
}

func TestCheckID(t *testing.T) {
	const id = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
	r := privacy.Rules{"user": {"public.users": {ID: "id", Columns: []string{"email"}}}}
	for _, c := range []struct {
		class       row.Class
		input, want string
	}{
		{row.UUID, id, ""},
		{row.UUID, strings.ToUpper(id), id},
		{row.UUID, strings.ReplaceAll(id, "-", ""), id},
		{row.UUID, id[1:], "public.users.id"},
		{row.Int, "ann@example.com", "public.users.id"},
		{row.Int, "42", ""},
		{row.Int, "0042", "42"},
		{row.Int, "42\r", "42"},
		{row.String, "0042", ""},
		{row.String, strings.ToUpper(id), ""},
	} {
		users := table(1, "users", "id", "email")
		users.Columns[0].Type.Class = c.class
		err := r.CheckID(privacy.Subject{Kind: "user", ID: c.input}, []*row.Schema{users}, nil)
		if (err == nil) != (c.want == "") || err != nil && !strings.HasSuffix(err.Error(), " "+c.want) {
			t.Errorf("%q: got %v, want %q", c.input, err, c.want)
		}
	}
}
