package valuetest_test

import (
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // thousands of views are compiled and dropped
	goleak.VerifyTestMain(m)
}

var discard = slog.New(slog.DiscardHandler)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// batchSize is the number of subjects that share their tables and a view in each engine.
const batchSize = 32

// run has what all databases of the test share.
type run struct {
	whole    bool // LANTERNIST_VALUES=all
	rows     int
	subjects []*subject
	outcomes *outcomes
}

func TestValuesMeanWhatTheyMeanInPostgres(t *testing.T) {
	testplan.Subject(t, "views/documents")
	r := &run{whole: os.Getenv("LANTERNIST_VALUES") == "all", rows: 20, outcomes: newOutcomes()}
	if r.whole {
		r.rows = 32
	}
	only, err := regexp.Compile(os.Getenv("LANTERNIST_VALUES_ONLY"))
	must(t, err)
	r.subjects = slices.DeleteFunc(newSubjects(t, r.rows, testplan.Seed(t)), func(s *subject) bool { return !only.MatchString(s.name) })

	// In the shared server, each load would wait for the transactions of other tests.
	options := servers.PostgresOptions{Settings: map[string]string{"jit": "off", "autovacuum": "off"}}
	server := devstack.PostgresServer(t, options)
	for _, locale := range locales {
		r.try(t, server, locale, func(s *subject) bool {
			if s.extension == "postgis" && !r.whole && only.String() == "" {
				return false // CI does not install it
			}
			return r.whole || locale == devstack.LocaleLibc || s.hasTexts() && s.collation == ""
		})
	}
	if r.whole {
		options.Vectors = true
		r.try(t, devstack.PostgresServer(t, options), devstack.LocaleC, func(s *subject) bool { return s.extension == "vector" })
	}
	t.Log(r.outcomes.counts())
	if only.String() == "" {
		r.outcomes.compare(t, r.subjects)
	}
}

var locales = []devstack.Locale{devstack.LocaleC, devstack.LocaleLibc, devstack.LocaleICU}

// try tries some subjects in a new database.
func (r *run) try(t *testing.T, server *devstack.Server, locale devstack.Locale, wanted func(*subject) bool) {
	db := server.Database(devstack.WithLocale(locale))
	db.Exec(ownTypes)
	if locale == devstack.LocaleC { // with the key form's meaning, removeListedDifferences keeps É for all uses of citext
		db.Exec("CREATE EXTENSION IF NOT EXISTS citext; CREATE FUNCTION lower(citext) RETURNS text RETURN lower($1::text COLLATE english)")
	}
	conn := db.Conn(t.Context())
	var subjects []*subject
	for _, s := range r.subjects {
		if !wanted(s) {
			continue
		}
		if s.extension != "" {
			if _, err := conn.Exec(t.Context(), "CREATE EXTENSION IF NOT EXISTS "+s.extension); err != nil {
				if s.extension == "postgis" {
					devstack.Missing(t, "PostGIS (on Debian: apt-get install --no-install-recommends postgresql-15-postgis-3)", err)
				}
				if s.isRecorded() {
					devstack.Missing(t, "extension "+s.extension, err)
				}
				t.Logf("%s is not tried on this server: %v", s.name, err)
				continue
			}
		}
		subjects = append(subjects, s)
	}
	for some := range slices.Chunk(subjects, batchSize) {
		t.Run(fmt.Sprint(locale, "/", some[0].number), func(t *testing.T) {
			b := newBatch(t, r, db.URL(), locale, some)
			b.tryViews()
			b.tryProcessKeys()
			b.tryReads()
		})
	}
}
