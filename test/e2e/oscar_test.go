package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// oscarPackages are django-oscar, its driver for Postgres, and all that they need.
var oscarPackages = strings.Fields(`
	django-oscar==4.2.1 psycopg==3.3.11 psycopg-binary==3.3.11 asgiref==3.14.0 babel==2.19.0 Django==5.2.20
	django-extra-views==0.16.0 django-haystack==3.4.0 django-phonenumber-field==8.5.0 django-tables2==2.7.0
	django-treebeard==7.0.3 django-widget-tweaks==1.6.0 factory_boy==3.3.3 Faker==40.83.0 packaging==26.4
	phonenumbers==9.0.46 pillow==13.0.0 purl==1.6 six==1.17.0 sqlparse==0.6.1 typing_extensions==4.16.0`)

// oscarShop is a django-oscar shop with an installation beside it.
type oscarShop struct {
	*installation
	python string
	hashes []string // of all passwords that were set
}

// oscarWrite is the result of a command of testdata/oscar/shop.py.
type oscarWrite struct {
	ID          int
	Hash, Token string
}

// TestDjangoOscar takes the first steps of a user beside a real application, whose schema we did not choose. It also
// builds the application's search page on the API.
func TestDjangoOscar(t *testing.T) {
	testplan.Subject(t, "migrations/oscar")
	t.Parallel()
	s := newOscarShop(t)
	loaded, streamed := rand.Text(), rand.Text() // last names: as random as a hash, but captured
	s.orm("user", "before", loaded)
	s.initialize()
	s.want(t, 0, " notes. Next: lanternist run\n", "check")
	d := s.start()
	d.ready()

	book := s.orm("product", "La città di Åland")
	s.wantDocument("catalogue_product", book, `"La città di Åland"`, `"price":12.50`, `"num_in_stock":7`)
	other := s.orm("product", "La citt di land")
	for _, word := range []string{"città", "Åland"} {
		a, err := s.readAfter("/v1/views/catalogue_product/search", other.Token, url.Values{"q": {word}})
		var found struct{ Documents []struct{ ID string } }
		if err != nil || json.Unmarshal(a.body, &found) != nil || len(found.Documents) != 1 || found.Documents[0].ID != fmt.Sprint(book.ID) {
			t.Errorf("q=%s does not find only product %d: %v, %s", word, book.ID, err, a.body)
		}
	}

	s.compareSearchPages()

	s.orm("user", "after", streamed)
	s.orm("drop", "auth", "user", "first_name")
	s.orm("password", "before")
	s.wantDocument("catalogue_product", s.orm("product", "After the migration"), "After the migration")
	d.reach()
	d.nothingParked()
	_, events, _ := s.run("events", "export")
	if !strings.Contains(events, `"first_name"`) || strings.Contains(lastEventOfUsers(events), `"first_name"`) {
		t.Errorf("the events of users do not show the migration:\n%s", events)
	}
	d.stop()

	data := filepath.Join(s.dir, "data")
	s.wantNoHash("events", events, streamed)
	s.wantNoHash("the files", filesIn(t, s.dir), streamed)
	s.wantNoHash("the mirror", storeIn(t, filepath.Join(data, "mirror")), loaded, streamed)
	s.wantNoHash("the control store", storeIn(t, filepath.Join(data, "control")), "last_name")
	s.wantNoHash("the log", d.Log(), "generation promoted")
	_, journal, _ := s.run("journal", "dump", "--events", "--json")
	s.wantNoHash("the journal", journal, streamed)
}

// newOscarShop creates the shop's tables with its own migrations.
func newOscarShop(t *testing.T) *oscarShop {
	db := devstack.Postgres(t)
	in := &installation{t: t, dir: t.TempDir(), database: db, slot: db.Name(), base: "http://" + harness.Address(t)}
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.environment = append(os.Environ(), "DATABASE_URL="+db.URL(), "ELASTICSEARCH_URL=", "REDIS_URL=",
		"PYTHONPATH=testdata/oscar", "DJANGO_SETTINGS_MODULE=settings", "PYTHONPYCACHEPREFIX="+t.TempDir())
	s := &oscarShop{installation: in, python: devstack.Virtualenv(t, "django-oscar", oscarPackages...)}
	s.output(s.python, "-m", "django", "migrate", "--skip-checks")
	return s
}

// output runs a program that must succeed, and returns its output.
func (in *installation) output(program string, args ...string) []byte {
	in.t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(in.t.Context(), program, args...)
	cmd.Env, cmd.Stderr, cmd.SysProcAttr = in.environment, &stderr, child()
	out, err := cmd.Output()
	if err != nil {
		in.t.Fatalf("%s %v: %v\n%s%s", filepath.Base(program), args, err, out, stderr.String())
	}
	return out
}

func (s *oscarShop) orm(args ...string) (w oscarWrite) {
	s.t.Helper()
	check(s.t, json.Unmarshal(s.output(s.python, append([]string{"testdata/oscar/shop.py"}, args...)...), &w))
	if w.Hash != "" {
		s.hashes = append(s.hashes, w.Hash)
	}
	return w
}

// runInit runs init, and returns its output. Of its files, it changes only the slot and the port.
func (in *installation) runInit(flags ...string) []byte {
	in.t.Helper()
	path := harness.Binary(in.t)
	report := in.output(path, append([]string{"init", "--dir", in.dir}, flags...)...)
	files, err := filepath.Glob(filepath.Join(in.dir, "views", "*.yaml"))
	check(in.t, err)
	for _, file := range files {
		in.views = append(in.views, strings.TrimSuffix(filepath.Base(file), ".yaml"))
	}
	in.useFileOfInit(in.configuration())
	return report
}

// useFileOfInit writes a configuration from init with the slot and the port of the installation.
func (in *installation) useFileOfInit(text string) {
	in.t.Helper()
	text = regexp.MustCompile(`slot: \w+`).ReplaceAllString(text, "slot: "+in.slot)
	text = regexp.MustCompile(`listen: ".*"`).ReplaceAllString(text, fmt.Sprintf("listen: %q", strings.TrimPrefix(in.base, "http://")))
	in.write("lanternist.yaml", []byte(text))
}

// initialize runs init, and checks its choice of tables and views.
func (s *oscarShop) initialize() {
	s.t.Helper()
	report := s.runInit()
	text := s.configuration()
	tables := len(regexp.MustCompile(`(?m)^    - public\.\w+$`).FindAllString(text, -1))
	if len(s.views) > 5 || tables > 25 || !mentions(strings.Join(s.views, " "), "catalogue_product", "order_order") || !mentions(text, "- public.auth_user\n") {
		s.t.Fatalf("want a few views, with products and orders, and the table of users:\n%s\n%s", report, text)
	}
}

// wantDocument reads what the application has written, with its token.
func (s *oscarShop) wantDocument(view string, w oscarWrite, texts ...string) {
	s.t.Helper()
	a, err := s.readAfter(fmt.Sprintf("/v1/views/%s/%d", view, w.ID), w.Token, nil)
	if err != nil || a.status != http.StatusOK || !mentions(string(a.body), texts...) {
		s.t.Errorf("%s/%d: want %v; got %v, %d %s", view, w.ID, texts, err, a.status, a.body)
	}
}

// wantNoHash checks that content has no piece of a password's hash. It must have the texts, which shows that a hash
// would be readable in it.
func (s *oscarShop) wantNoHash(what, content string, texts ...string) {
	s.t.Helper()
	if !mentions(content, texts...) {
		s.t.Errorf("%s: %v cannot be found, so a hash could not either", what, texts)
	}
	for _, hash := range s.hashes {
		const piece = 12
		for rest := hash[strings.LastIndexByte(hash, '$')+1:]; len(rest) >= piece; rest = rest[piece:] {
			if strings.Contains(content, rest[:piece]) {
				s.t.Errorf("%s: found %s of the hash %s", what, rest[:piece], hash)
			}
		}
	}
}

func lastEventOfUsers(events string) (last string) {
	for line := range strings.Lines(events) {
		if strings.Contains(line, `"username"`) {
			last = line
		}
	}
	return last
}

// filesIn returns the contents of all files in a folder.
func filesIn(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	check(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		all.Write(content)
		return err
	}))
	return all.String()
}

// storeIn returns the keys and values of a Pebble store, whose files are compressed.
func storeIn(t *testing.T, dir string) string {
	t.Helper()
	db, err := pebble.Open(dir, &pebble.Options{ReadOnly: true})
	check(t, err)
	entries, err := db.NewIter(nil)
	check(t, err)
	var all strings.Builder
	for entries.First(); entries.Valid(); entries.Next() {
		all.Write(entries.Key())
		all.Write(entries.Value())
	}
	check(t, errors.Join(entries.Close(), db.Close()))
	return all.String()
}
