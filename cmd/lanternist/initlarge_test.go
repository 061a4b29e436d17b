package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
)

// largeShop has the tables of a shop, as a web framework would create them.
const largeShop = `
CREATE TABLE users (id int PRIMARY KEY, username text, email text, first_name text, password text, joined date);
CREATE TABLE sessions (id text PRIMARY KEY, user_id int REFERENCES users, payload text);
CREATE TABLE personal_access_tokens (id int PRIMARY KEY, user_id int REFERENCES users, token text);
CREATE TABLE django_admin_log (id int PRIMARY KEY, user_id int REFERENCES users, message text);
CREATE TABLE schema_migrations (version text PRIMARY KEY);
CREATE TABLE integrations (id int PRIMARY KEY, api_key text);
CREATE TABLE suppliers (id int PRIMARY KEY, name text, email text);
CREATE TABLE categories (id int PRIMARY KEY, name text, slug text, parent_id int REFERENCES categories);
CREATE TABLE products (id int PRIMARY KEY, title text, sku text, description text, rating float8, category_id int REFERENCES categories);
CREATE TABLE product_images (id int PRIMARY KEY, product_id int REFERENCES products, url text, updated_by_id int REFERENCES users);
CREATE TABLE product_events (id int PRIMARY KEY, product_id int REFERENCES products, what text);
CREATE TABLE product_alerts (id int PRIMARY KEY, product_id int REFERENCES products, email text, key text);
CREATE TABLE stock_records (id int PRIMARY KEY, product_id int REFERENCES products, supplier_id int REFERENCES suppliers, price numeric, in_stock int);
CREATE TABLE reviews (id int PRIMARY KEY, product_id int REFERENCES products, user_id int REFERENCES users, body text);
CREATE TABLE wishlists (id int PRIMARY KEY, owner_id int REFERENCES users, name text, key text);
CREATE TABLE wishlist_entries (id int PRIMARY KEY, wishlist_id int REFERENCES wishlists, product_id int REFERENCES products);
CREATE TABLE addresses (id int PRIMARY KEY, title text, first_name text, last_name text);
CREATE TABLE orders (id int PRIMARY KEY, number text, total numeric, status text, user_id int REFERENCES users, address_id int REFERENCES addresses);
CREATE TABLE line_items (id int PRIMARY KEY, order_id int REFERENCES orders, product_id int REFERENCES products, stock_id int REFERENCES stock_records, qty int);
CREATE TABLE order_taxes (id int PRIMARY KEY, order_id int REFERENCES orders, line_id int REFERENCES line_items, amount numeric);
CREATE TABLE articles (id int PRIMARY KEY, title text, body text, slug text, published date, summary text);
CREATE SCHEMA crm;
CREATE TABLE crm.stages (id int PRIMARY KEY, name text);
CREATE TABLE crm.deals (id int PRIMARY KEY, stage_id int REFERENCES crm.stages);
CREATE TABLE crm.notes (text text);`

// initialized is what init has printed and written.
type initialized struct {
	stdout string
	source config.Source
	views  map[string]string // the lines that are not comments, by the view's name
}

// runInit runs init, and then check on its files.
func runInit(t *testing.T, dir string, flags ...string) initialized {
	t.Helper()
	code, stdout, stderr := lanternist(append([]string{"init", "--dir", dir}, flags...)...)
	if code != exitOK || strings.Contains(stdout, "Correct or delete") {
		t.Fatalf("init %v: exit code %d\n%s%s", flags, code, stdout, stderr)
	}
	file := filepath.Join(dir, "lanternist.yaml")
	cfg, err := config.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	if _, report, _ := lanternist("check", "--config", file); strings.Contains(report, ". source: ") || strings.Contains(report, ". views: ") {
		t.Errorf("check refuses the result of init %v:\n%s", flags, report)
	}
	files, err := filepath.Glob(filepath.Join(dir, "views", "*.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	got := initialized{stdout: stdout, source: cfg.Source, views: map[string]string{}}
	for _, name := range files {
		for line := range strings.Lines(string(readFile(t, name))) {
			if !strings.HasPrefix(strings.TrimSpace(line), "#") {
				got.views[strings.TrimSuffix(filepath.Base(name), ".yaml")] += line
			}
		}
	}
	return got
}

// want checks the captured tables and the views, both separated by blanks.
func (i initialized) want(t *testing.T, tables, views string) {
	t.Helper()
	if got := strings.ReplaceAll(strings.Join(i.source.Tables, " "), "public.", ""); got != tables {
		t.Errorf("captured are %s, want %s", got, tables)
	}
	if got := strings.Join(slices.Sorted(maps.Keys(i.views)), " "); got != views {
		t.Errorf("the views are %s, want %s", got, views)
	}
}

// wantProduct checks that documents of products have stock and price, and nothing about people.
func (i initialized) wantProduct(t *testing.T) {
	t.Helper()
	for text, want := range map[string]bool{
		"price:": true, "in_stock:": true, "public.product_images": true, "public.suppliers": true, "into Postgres": true,
		"email": false, "key": false, "wishlist": false, "reviews": false, "users": false, "line_items": false, "Elasticsearch": false, "Redis": false,
	} {
		if strings.Contains(i.views["products"], text) != want {
			t.Errorf("the view has %q: %t, want %t\n%s", text, !want, want, i.views["products"])
		}
	}
}

func TestInitOnALargeSchema(t *testing.T) {
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	t.Setenv("ELASTICSEARCH_URL", "")
	t.Setenv("REDIS_URL", "")
	db.Exec(largeShop)
	for i := range largeSchema {
		db.Exec(fmt.Sprintf("CREATE TABLE lookup_%d (id int PRIMARY KEY, name text)", i))
	}
	dir := t.TempDir()
	first := runInit(t, dir)
	first.want(t, "articles categories line_items orders product_images products stock_records suppliers users", "articles categories orders products")
	first.wantProduct(t)

	t.Run("the printed command adds a view", func(t *testing.T) {
		_, flags, _ := strings.Cut(first.stdout, "lanternist init --force --dir "+dir)
		flags, _, _ = strings.Cut(flags, "\n")
		if more := runInit(t, dir, append(strings.Fields(flags), "--force")...); len(more.views) != 5 || more.views["users"] == "" {
			t.Errorf("init%s gives:\n%s", flags, more.stdout)
		}
	})
	t.Run("older views are reported", func(t *testing.T) {
		if _, stdout, _ := lanternist("init", "--dir", dir, "--force"); !strings.Contains(stdout, "has their tables:\n  "+filepath.Join(dir, "views", "users.yaml")) {
			t.Errorf("users.yaml is not named:\n%s", stdout)
		}
	})
	t.Run("all tables", func(t *testing.T) {
		all := runInit(t, t.TempDir(), "--tables", "public.*")
		all.wantProduct(t)
		for table, want := range map[string]bool{
			"lookup_0": true, "reviews": true, "sessions": false, "personal_access_tokens": false, "django_admin_log": false, "schema_migrations": false,
		} {
			if slices.Contains(all.source.Tables, "public."+table) != want {
				t.Errorf("%s is captured: %t, want %t", table, !want, want)
			}
		}
	})
	t.Run("another schema", func(t *testing.T) {
		runInit(t, t.TempDir(), "--views", "crm.deals").want(t, "crm.deals crm.stages", "crm_deals")
	})
	t.Run("unusable tables", func(t *testing.T) {
		for table, want := range map[string]string{"crm.notes": "no primary key", "prodcts": "products"} {
			if code, _, stderr := lanternist("init", "--dir", t.TempDir(), "--views", table); code != exitBadInput || !strings.Contains(stderr, want) {
				t.Errorf("--views %s: exit code %d\n%s", table, code, stderr)
			}
		}
	})
}
