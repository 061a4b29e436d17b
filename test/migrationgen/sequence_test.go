package migrationgen

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func generate(t *testing.T, seed uint64) Sequence {
	t.Helper()
	s, err := Generate(seed, "all")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSequencesUseAllRecipesAndCanBeStored(t *testing.T) {
	used := map[string]bool{}
	for seed := range uint64(200) {
		s := generate(t, seed)
		stored, err := Parse(s.String())
		if err != nil || stored.Script().String() != s.Script().String() {
			t.Fatalf("seed %d: %s has another script after Parse: %v", seed, s, err)
		}
		for _, st := range s.steps {
			used[st.recipe] = true
		}
	}
	for _, r := range selectRecipes("all") {
		if !used[r.name] {
			t.Errorf("no sequence has %s", r.name)
		}
	}
}

func TestMistakesAreRefused(t *testing.T) {
	for _, text := range []string{"", "itme", "item; start", "item; drop-column items.id", "item; write items raed"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("Parse accepts %q", text)
		}
	}
	for _, kinds := range []string{"", "colums", "keys,-keys", "start"} {
		if _, err := Generate(1, kinds); err == nil {
			t.Errorf("Generate accepts %q", kinds)
		}
	}
}

func TestScriptsAreValidSQL(t *testing.T) {
	conn := devstack.Postgres(t).Conn(t.Context())
	first := testplan.Seed(t)
	for seed := first; seed < first+20; seed++ {
		s := generate(t, seed)
		script := s.Script()
		statements := []string{`DO $$DECLARE s text; BEGIN
			FOR s IN SELECT nspname FROM pg_namespace WHERE nspname ~ '^(public|tenant)' LOOP
				EXECUTE 'DROP SCHEMA ' || s || ' CASCADE';
			END LOOP; END$$; CREATE SCHEMA public`, script.Create}
		for _, a := range script.Actions {
			statements = append(statements, a.SQL)
			statements = append(statements, texts(a.Views, func(v View) string { return v.SQL })...)
			statements = append(statements, texts(a.Tables, func(t Table) string { return t.SQL })...)
		}
		for _, sql := range statements {
			if _, err := conn.Exec(t.Context(), sql); err != nil {
				t.Errorf("seed %d: %v\n%s\n%s", seed, err, s, sql)
				break
			}
		}
	}
}

func TestReduce(t *testing.T) {
	s, err := Parse("daily item listed; drop-partition; stop; truncate owners read; drop-column items.title atomic writes; start")
	if err != nil {
		t.Fatal(err)
	}
	got := s.Reduce(func(s Sequence) bool {
		_, after, _ := strings.Cut(s.Script().String(), "-- stop")
		return strings.Contains(after, "DROP title")
	})
	if want := "item; stop; drop-column items.title"; got.String() != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCompareFindsMissedChanges(t *testing.T) {
	table := Table{names: []string{"public.tags"}, columns: map[string][]string{"name": {"label", "name"}}}
	created := Event{ID: "1", Type: "tags.created"}
	created.Data.After = Row{"code": "c1", "label": "a"}
	same := SourceRow{Values: Row{"code": "c1", "name": "a"}}
	for name, rows := range map[string][]SourceRow{
		"nothing": {same},
		"insert":  {same, {Values: Row{"code": "c2"}}},
		"update":  {{Values: Row{"code": "c1", "name": nil}}},
		"delete":  nil,
	} {
		if err := table.Compare([]Event{created}, rows); (err == nil) != (name == "nothing") {
			t.Errorf("%s was missed: got %v", name, err)
		}
	}
}
