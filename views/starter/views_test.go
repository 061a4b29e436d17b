package starter

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/catalogtest"
	"github.com/lanternist/lanternist/views"
)

var update = flag.Bool("update", false, "write the guessed views into testdata")

var shopKeys = []views.ForeignKey{
	{Table: "public.orders", Columns: []string{"customer_id"}, RefTable: "public.customers", RefColumns: []string{"id"}},
	{Table: "public.order_items", Columns: []string{"order_id"}, RefTable: "public.orders", RefColumns: []string{"id"}},
	{Table: "public.order_items", Columns: []string{"product_id"}, RefTable: "public.products", RefColumns: []string{"id"}},
	{Table: "public.products", Columns: []string{"category_id"}, RefTable: "public.categories", RefColumns: []string{"id"}},
	{Table: "public.categories", Columns: []string{"parent_id"}, RefTable: "public.categories", RefColumns: []string{"id"}},
	{Table: "public.payments", Columns: []string{"order_id"}, RefTable: "public.orders", RefColumns: []string{"id"}},
	{Table: "public.payments", Columns: []string{"account"}, RefTable: "public.accounts", RefColumns: []string{"id"}},
}

func TestStarter(t *testing.T) {
	var all strings.Builder
	for _, v := range guessViews(catalogtest.Shop, shopKeys) {
		all.Write(v.Text)
		all.WriteString("---\n")
		compileStarter(t, v, catalogtest.Shop)
	}
	const golden = "testdata/starter.yaml"
	if *update {
		if err := os.WriteFile(golden, []byte(all.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if all.String() != string(want) {
		t.Errorf("guessed:\n%s\nwant:\n%s", all.String(), want)
	}
}

// Names that YAML or views do not take as they are, and tables that do not fit, still give views that compile.
func TestStarterOddTables(t *testing.T) {
	odd := catalogtest.Table(1, 1, "Odd table", "*on text", "a int", "b bytea")
	odd.Columns[1].Name = "a.b"
	odd.Columns[2].Name = "null"
	other := catalogtest.Table(2, 2, "other", "*id int", "odd_id text", "other_id int", "code citext", "odd text")
	other.Namespace = "sales"
	binary := catalogtest.Table(3, 3, "3binary", "*id bytea")
	long := catalogtest.Table(4, 4, strings.Repeat("long", 20), "*id int")
	twin := catalogtest.Table(5, 5, strings.Repeat("long", 20)+"x", "*id int")
	keyless := catalogtest.Table(6, 6, "keyless", "id int")
	blobs := catalogtest.Table(7, 7, "blobs", "*other_id int", "data bytea")
	tables := []*row.Schema{blobs, odd, other, binary, long, twin, keyless}
	keys := []views.ForeignKey{
		{Table: "sales.other", Columns: []string{"odd_id"}, RefTable: "public.Odd table", RefColumns: []string{"on"}},
		{Table: "sales.other", Columns: []string{"code"}, RefTable: "public.Odd table", RefColumns: []string{"on"}},
		{Table: "sales.other", Columns: []string{"other_id"}, RefTable: "sales.other", RefColumns: []string{"id"}},
		{Table: "public.keyless", Columns: []string{"id"}, RefTable: "sales.other", RefColumns: []string{"id"}},
		{Table: "sales.other", Columns: []string{"id"}, RefTable: "public.keyless", RefColumns: []string{"id"}},
		{Table: "public.blobs", Columns: []string{"other_id"}, RefTable: "sales.other", RefColumns: []string{"id"}},
	}
	list := guessViews(tables, keys)
	if len(list) != 5 {
		t.Errorf("%d views, want 5", len(list))
	}
	for _, v := range list {
		compileStarter(t, v, tables)
	}
}

func compileStarter(t *testing.T, v View, tables []*row.Schema) {
	t.Helper()
	defs, err := views.Parse(v.Name+".yaml", v.Text)
	if err != nil {
		t.Errorf("parse: %v\n%s", err, v.Text)
		return
	}
	if _, err := views.Compile(defs, tables); err != nil {
		t.Errorf("compile: %v\n%s", err, v.Text)
	}
	if len(defs) != 1 || defs[0].Name != v.Name {
		t.Errorf("view %s has definitions %v", v.Name, defs)
	}
}

// Elasticsearch refuses an index with a field that has the name of one of its own.
func TestStarterAvoidsReservedNames(t *testing.T) {
	docs := catalogtest.Table(1, 1, "docs", "*id int", "_id text", "_source text")
	source := catalogtest.Table(2, 2, "_version", "*id int", "docs_id int", "_index text")
	tables := []*row.Schema{docs, source}
	list := guessViews(tables, []views.ForeignKey{{Table: "public._version", Columns: []string{"docs_id"}, RefTable: "public.docs", RefColumns: []string{"id"}}})
	if len(list) != 1 {
		t.Fatalf("%d views, want 1", len(list))
	}
	compileStarter(t, list[0], tables)
	for _, want := range []string{"  id:\n", "  doc_id: {column: _id}\n", "  source: {column: _source}\n", "  version:\n"} {
		if !strings.Contains(string(list[0].Text), want) {
			t.Errorf("the view has no %q:\n%s", want, list[0].Text)
		}
	}
}

// TestStarterLeavesSecretsOut compiles the guessed views and looks for secrets in their fields, also in those of joined
// documents.
func TestStarterLeavesSecretsOut(t *testing.T) {
	users := catalogtest.Table(1, 1, "users", "*id int", "email text", "encrypted_password text", "resetPasswordToken text", "otp_secret text", "bio text", "passenger_id int", "api_key text")
	posts := catalogtest.Table(2, 2, "posts", "*id int", "title text", "user_id int", "api_key text")
	devices := catalogtest.Table(3, 3, "devices", "*id int", "user_id int", "access_token text", "name text", "push_secret bytea")
	comments := catalogtest.Table(4, 4, "comments", "*id int", "post_id int", "text text")
	tables := []*row.Schema{users, posts, devices, comments}
	keys := []views.ForeignKey{
		{Table: "public.posts", Columns: []string{"user_id"}, RefTable: "public.users", RefColumns: []string{"id"}},
		{Table: "public.posts", Columns: []string{"api_key"}, RefTable: "public.users", RefColumns: []string{"api_key"}},
		{Table: "public.devices", Columns: []string{"user_id"}, RefTable: "public.users", RefColumns: []string{"id"}},
		{Table: "public.comments", Columns: []string{"post_id"}, RefTable: "public.posts", RefColumns: []string{"id"}},
	}
	var fields func(list []views.Field) []string
	fields = func(list []views.Field) (paths []string) {
		for _, f := range list {
			paths = append(append(paths, f.Path), fields(f.Children)...)
		}
		return paths
	}
	for _, v := range guessViews(tables, keys) {
		defs, err := views.Parse(v.Name, v.Text)
		if err != nil {
			t.Fatal(err)
		}
		compiled, err := views.Compile(defs, tables)
		if err != nil {
			t.Fatalf("%v\n%s", err, v.Text)
		}
		for _, path := range fields(compiled[0].Fields()) {
			for _, secret := range []string{"password", "Password", "secret", "token", "Token", "key"} {
				if strings.HasSuffix(path, secret) {
					t.Errorf("view %s has the field %s", v.Name, path)
				}
			}
		}
		for _, l := range compiled[0].Cache().Lookups {
			if strings.Contains(l.Name(), "api_key") {
				t.Errorf("documents of %s can be looked up by %s", v.Name, l.Name())
			}
		}
		for _, want := range map[string][]string{
			"users": {"passenger_id:\n", "# encrypted_password:      # may hold a secret", "# otp_secret:", "      # access_token:", "      name:\n"},
			"posts": {"  # api_key:", "user: {one: public.users, on: {id: user_id}, fields: {id: , email: , bio: , passenger_id: }}"},
		}[v.Name] {
			if !strings.Contains(string(v.Text), want) {
				t.Errorf("view %s has no %q:\n%s", v.Name, want, v.Text)
			}
		}
	}
	if got, want := SecretColumns(users), []string{"encrypted_password", "resetPasswordToken", "otp_secret", "api_key"}; !slices.Equal(got, want) {
		t.Errorf("secret columns of users are %v, want %v", got, want)
	}
}

func TestJoinName(t *testing.T) {
	for _, c := range [][3]string{
		{"customer_id", "customers", "customer"}, {"GenreId", "Genre", "Genre"}, {"avatarImageId", "images", "avatarImage"}, {"mediaTypeID", "MediaType", "mediaType"},
		{"ORDER_ID", "orders", "ORDER"}, {"id_country", "countries", "country"}, {"author_uuid", "users", "author"}, {"genreid", "genre", "genre"},
		{"created_by", "users", "created_by"}, {"paid", "payments", "paid"}, {"UUID", "things", "UUID"}, {"id", "people", "id"}, {"_id", "people", "_id"}, {"Id", "people", "Id"},
	} {
		if got := JoinName(c[0], c[1]); got != c[2] {
			t.Errorf("the column %s that points to %s gives %s, want %s", c[0], c[1], got, c[2])
		}
	}
	if got := joinedName("owner", "users", map[string]bool{"owner": true}); got != "owner_row" {
		t.Errorf("the column owner gives %s, want owner_row", got)
	}
}

func TestUnsuitable(t *testing.T) {
	for name, columns := range map[string][]string{
		"schema_migrations": {"*version text"}, "flyway_schema_history": {"*id int"}, "_prisma_migrations": {"*id text"}, "SequelizeMeta": {"*name text"},
		"__EFMigrationsHistory": {"*id text"}, "migrations": {"*id int", "migration text", "batch int"}, "sessions": {"*token text", "user_id int"},
		"django_admin_log": {"*id int"}, "auth_user_groups": {"*id int"}, "user_sessions": {"*id int", "user_agent text"}, "oauth_access_tokens": {"*id int"},
	} {
		if Unsuitable(catalogtest.Table(1, 1, name, columns...)) == "" {
			t.Errorf("%s is taken for a table of the application", name)
		}
	}
	for name, columns := range map[string][]string{
		"migrations": {"*id int", "species text"}, "orders": {"*id int"}, "schema_owners": {"*id int"}, "tokens": {"*id int", "token text"},
		"sessions": {"*id int", "title text", "speaker text"}, "user_groups": {"*id int", "name text"},
	} {
		if why := Unsuitable(catalogtest.Table(1, 1, name, columns...)); why != "" {
			t.Errorf("%s is left out: %s", name, why)
		}
	}
}

func TestStarterNamesTheEngines(t *testing.T) {
	for _, c := range []struct {
		options       Options
		search, cache string
	}{
		{Options{}, "Postgres", "Postgres"},
		{Options{Elasticsearch: true}, "Elasticsearch", "Postgres"},
		{Options{Redis: true}, "Postgres", "Redis"},
	} {
		list, _ := Views([]*row.Schema{catalogtest.Table(1, 1, "t", "*id int")}, nil, c.options)
		text := string(list[0].Text)
		if !strings.Contains(text, "search: {}      # into "+c.search) || !strings.Contains(text, "cache: {}      # into "+c.cache) {
			t.Errorf("want %s and %s:\n%s", c.search, c.cache, text)
		}
	}
}

func TestStarterWithALineEndInAName(t *testing.T) {
	tables := []*row.Schema{catalogtest.Table(1, 1, "a\nfrom: b", "*id int")}
	compileStarter(t, guessViews(tables, nil)[0], tables)
}

// A shop has an owner. That does not make the rows of its warehouses personal.
func TestStarterListsRowsOfTheSameOwner(t *testing.T) {
	tables := []*row.Schema{
		catalogtest.Table(1, 1, "users", "*id int"), catalogtest.Table(2, 2, "shops", "*id int", "user_id int"), catalogtest.Table(3, 3, "rooms", "*id int", "shop_id int"),
		catalogtest.Table(4, 4, "tools", "*id int", "shop_id int"), catalogtest.Table(5, 5, "places", "*id int", "tool_id int", "room_id int"),
	}
	var keys []views.ForeignKey
	for _, k := range [][2]string{{"shops", "user"}, {"rooms", "shop"}, {"tools", "shop"}, {"places", "tool"}, {"places", "room"}} {
		keys = append(keys, views.ForeignKey{Table: "public." + k[0], Columns: []string{k[1] + "_id"}, RefTable: "public." + k[1] + "s", RefColumns: []string{"id"}})
	}
	list := guessViews(tables, keys)
	tools := list[slices.IndexFunc(list, func(v View) bool { return v.Name == "tools" })]
	if !strings.Contains(string(tools.Text), "\n  places:\n") {
		t.Errorf("places are not listed:\n%s", tools.Text)
	}
}

func guessViews(tables []*row.Schema, keys []views.ForeignKey) []View {
	list, _ := Views(tables, keys, Options{})
	return list
}

func TestStarterSortsNamesAlphabetically(t *testing.T) {
	tables := []*row.Schema{catalogtest.Table(1, 1, "t", "*id int", "name text", "shortTitle text", "title text", "sku text", "has_name int")}
	tables[0].Columns[3].Type.Collation.Locale = "sv_SE"
	v := guessViews(tables, nil)[0]
	if compileStarter(t, v, tables); !strings.Contains(string(v.Text), "\nalphabetical: {name: en, shortTitle: en} ") {
		t.Errorf("guessed:\n%s", v.Text)
	}
}
