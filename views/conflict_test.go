package views

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

// TestConflicts changes a table under a view, in every way.
func TestConflicts(t *testing.T) {
	text := row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	number := row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}
	table := func(change func(*row.Schema)) *row.Schema {
		s := &row.Schema{OID: 1, Namespace: "public", Name: "orders", Width: 4, Key: []int{0}, Columns: []row.Column{
			{Name: "id", Number: 1, Type: number}, {Name: "status", Number: 2, Type: text}, {Name: "total", Number: 3, Type: number}, {Name: "other", Number: 4, Type: text},
		}}
		if change != nil {
			change(s)
		}
		return s
	}
	defs, err := Parse("views/order.yaml", []byte("view: order\nfrom: orders\nfields:\n  id:\n  status:\n  big: {cel: \"row.total > 10\"}\ncache:\n"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, []*row.Schema{table(nil)})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		change func(*row.Schema)
		want   []string // each is part of the conflict at its index; nil if the view can continue
	}{
		"wider integer": {func(s *row.Schema) { s.Columns[2].Type = row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int} }, nil},
		"shorter text": {func(s *row.Schema) {
			s.Columns[1].Type = row.Type{OID: 1043, Mod: 54, Name: "character varying", Class: row.String}
		}, nil},
		"nothing": {nil, nil},
		"added": {func(s *row.Schema) {
			s.Columns = append(s.Columns, row.Column{Name: "new", Number: 5, Type: text})
			s.Width = 5
		}, nil},
		"a column not in use is dropped": {func(s *row.Schema) { s.Columns = s.Columns[:3] }, nil},
		"a column not in use is renamed": {func(s *row.Schema) { s.Columns[3].Name = "another" }, nil},
		"dropped":                        {func(s *row.Schema) { s.Columns = append(s.Columns[:1:1], s.Columns[2:]...) }, []string{`views/order.yaml:5: column "status" of public.orders no longer exists`}},
		"renamed":                        {func(s *row.Schema) { s.Columns[1].Name = "state_of_it" }, []string{`views/order.yaml:5: column "status" of public.orders was renamed; did you mean "state_of_it"?`}},
		"retyped in an expression":       {func(s *row.Schema) { s.Columns[2].Type = text }, []string{`views/order.yaml:6: column "total" of public.orders was integer and is now text`}},
		"table renamed":                  {func(s *row.Schema) { s.Name = "purchases" }, []string{`views/order.yaml:2: table public.orders is now public.purchases; did you mean "public.purchases"?`}},
		"key changed":                    {func(s *row.Schema) { s.Key = []int{0, 1} }, []string{`views/order.yaml:2: the key of public.orders was [id] and is now [id status]`}},
		"key dropped":                    {func(s *row.Schema) { s.Key = nil }, []string{`views/order.yaml:2: table public.orders no longer has a primary key`}},
		"key renamed":                    {func(s *row.Schema) { s.Columns[0].Name = "number" }, []string{`views/order.yaml:4: column "id" of public.orders was renamed; did you mean "number"?`}},
		"two columns swapped": {func(s *row.Schema) { s.Columns[1].Name, s.Columns[3].Name = "other", "status" }, []string{
			"column \"status\" of public.orders is now \"other\", and another column has its name: `lanternist schemas ack public.orders`"}},
	} {
		conflicts := list[0].Conflicts(map[uint32]*row.Schema{1: table(c.change), 2: nil})
		found := conflicts.Open
		if len(found) != len(c.want) || len(conflicts.Replaced) > 0 {
			t.Errorf("%s: %v", name, found)
			continue
		}
		for i, want := range c.want {
			if !strings.Contains(found[i].Error(), want) {
				t.Errorf("%s: %s, want %s", name, found[i].Error(), want)
			}
		}
	}
	again := table(nil)
	again.OID = 7
	renamed := table(func(s *row.Schema) { s.Name = "orders_old" })
	for name, c := range map[string]struct {
		latest         map[uint32]*row.Schema
		open, replaced string
	}{
		"table dropped":             {map[uint32]*row.Schema{1: nil}, "views/order.yaml:2: table public.orders no longer exists", ""},
		"table made again":          {map[uint32]*row.Schema{1: nil, 7: again}, "", "views/order.yaml:2: table public.orders was dropped and created again"},
		"tables swapped":            {map[uint32]*row.Schema{1: renamed, 7: again}, "views/order.yaml:2: table public.orders is now public.orders_old, and another table has its name: `lanternist apply`, without an edit", ""},
		"column dropped and added":  {map[uint32]*row.Schema{1: table(func(s *row.Schema) { s.Columns[1].Number, s.Width = 5, 5 })}, "", `views/order.yaml:5: column "status" of public.orders was dropped and added again`},
		"column added by the newer": {map[uint32]*row.Schema{1: table(func(s *row.Schema) { s.Columns, s.Width = s.Columns[:2], 2 })}, "", ""},
	} {
		found := list[0].Conflicts(c.latest)
		for _, kind := range []struct {
			found Problems
			want  string
		}{{found.Open, c.open}, {found.Replaced, c.replaced}} {
			if kind.want == "" && len(kind.found) > 0 || kind.want != "" && (len(kind.found) != 1 || !strings.HasPrefix(kind.found[0].Error(), kind.want)) {
				t.Errorf("%s: %v, want %q", name, kind.found, kind.want)
			}
		}
	}
}

// TestContinues changes the types of columns, and checks whether a view that was compiled before can continue.
func TestContinues(t *testing.T) {
	column := func(number int16, name string, typ row.Type) row.Column {
		return row.Column{Name: name, Number: number, Type: typ}
	}
	compiled := func(oid uint32, typ row.Type, number int16) *View {
		defs, err := Parse("t.yaml", []byte("view: t\nfrom: t\nfields: {id: , v: }\nsearch:\ncache:\n"))
		if err != nil {
			t.Fatal(err)
		}
		s := &row.Schema{OID: oid, Namespace: "public", Name: "t", Width: 9, Key: []int{0}, Columns: []row.Column{
			column(1, "id", row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}), column(number, "v", typ)}}
		list, err := Compile(defs, []*row.Schema{s})
		if err != nil {
			t.Fatal(err)
		}
		return list[0]
	}
	varchar := func(length int32) row.Type {
		return row.Type{OID: 1043, Mod: length + 4, Name: "character varying", Class: row.String}
	}
	numeric := func(precision, scale int32) row.Type {
		return row.Type{OID: 1700, Mod: precision<<16 + scale + 4, Name: "numeric", Class: row.Numeric}
	}
	text := row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	mood := row.Type{OID: 9001, Mod: -1, Name: "public.mood", Class: row.Enum}
	moodAgain := mood
	moodAgain.OID = 9002
	was := compiled(1, varchar(3), 2)
	for name, c := range map[string]struct {
		was, now *View
		want     bool
	}{
		"longer":                   {was, compiled(1, varchar(50), 2), true},
		"text":                     {was, compiled(1, text, 2), true},
		"another column":           {was, compiled(1, varchar(3), 3), false},
		"another table":            {was, compiled(2, varchar(3), 2), false},
		"letter case counts less":  {was, compiled(1, row.Type{OID: 99, Mod: -1, Name: "public.citext", Class: row.String}, 2), false},
		"number":                   {was, compiled(1, numeric(5, 2), 2), false},
		"more digits":              {compiled(1, numeric(5, 2), 2), compiled(1, numeric(9, 2), 2), true},
		"integer becomes bigint":   {compiled(1, row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, 2), compiled(1, row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}, 2), false},
		"smallint becomes integer": {compiled(1, row.Type{OID: 21, Mod: -1, Name: "smallint", Class: row.Int}, 2), compiled(1, row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, 2), true},
		"enum made again":          {compiled(1, mood, 2), compiled(1, moodAgain, 2), false},
	} {
		if got := c.now.Continues(c.was); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestConflictsOfAKeyThatTheFileDoesNotName(t *testing.T) {
	likes := func(columns ...row.Column) *row.Schema {
		return &row.Schema{OID: 1, Namespace: "public", Name: "likes", Width: 2, Key: []int{0}, Columns: columns}
	}
	column := func(number int16, name string) row.Column {
		return row.Column{Name: name, Number: number, Type: textType}
	}
	defs, err := Parse("v.yaml", []byte("{view: v, from: likes, fields: [post], cache: {}}"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, []*row.Schema{likes(column(1, "id"), column(2, "post"))})
	if err != nil {
		t.Fatal(err)
	}
	const want = "the key of public.likes was [id] and is now [post]: `lanternist schemas ack public.likes`"
	if open := list[0].Conflicts(map[uint32]*row.Schema{1: likes(column(2, "post"))}).Open; len(open) != 1 || !strings.HasPrefix(open[0].Text, want) {
		t.Errorf("dropped: got %v, want only %s", open, want)
	}
	if all := list[0].Conflicts(map[uint32]*row.Schema{1: likes(column(1, "number"), column(2, "post"))}).All(); len(all) > 0 {
		t.Errorf("renamed: %v", all)
	}
}
