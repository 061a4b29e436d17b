package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// Two deployments have views of the same names under the same prefixes and in the same schema.
func TestDocumentsOfAnotherDeployment(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	sections := map[string]string{"searched": "search", "cached": "cache", "tabled": "postgres"}
	settings := map[string]string{"searched": "elasticsearch.prefix", "cached": "redis.prefix", "tabled": "postgres.schema"}
	shared := devstack.Postgres(t)
	deploy := func(state string) *installation {
		o := options{database: devstack.Postgres(t), tables: []string{"public.parcels"}, views: map[string][]byte{}}
		o.more = "postgres: {url: \"${VIEWS_URL}\"}\n"
		o.database.Exec(`CREATE TABLE parcels (id int PRIMARY KEY, state text)`, `INSERT INTO parcels VALUES (1, '`+state+`')`)
		for view, section := range sections {
			o.views[view] = fmt.Appendf(nil, "view: %s\nfrom: public.parcels\nfields: {id: , state: }\n%s: {}\n", view, section)
		}
		in := install(t, o)
		in.environment = append(in.environment, "VIEWS_URL="+shared.URL())
		return in
	}
	answers := func(in *installation, path string, status int, text string) error {
		a, err := in.ask(http.MethodGet, "/v1/views/"+path, nil)
		if err == nil && (a.status != status || !strings.Contains(string(a.body), text)) {
			err = fmt.Errorf("%s: %d %s, want %d and %q", path, a.status, a.body, status, text)
		}
		return err
	}
	first, second := deploy("first"), deploy("second")
	first.start().ready()
	first.want(t, 0, "", "check") // its own generations are no problem
	second.write("lanternist.yaml", []byte(strings.NewReplacer(second.searchPrefix, first.searchPrefix, second.cachePrefix, first.cachePrefix).
		Replace(second.configuration())))

	code, stdout, stderr := second.run("check")
	for _, setting := range settings {
		if code == 0 || !strings.Contains(stdout+stderr, setting) {
			t.Errorf("check exited with %d and does not name %s:\n%s%s", code, setting, stdout, stderr)
		}
	}
	second.start()
	for _, path := range []string{"searched/1", "searched/search", "cached/1", "tabled/1", "tabled/search"} {
		view, _, _ := strings.Cut(path, "/")
		devstack.Eventually(t, time.Minute, func() error {
			if answers(second, path, http.StatusOK, "") == nil {
				t.Fatalf("%s is answered with the documents of the other deployment", path)
			}
			return answers(second, path, http.StatusServiceUnavailable, settings[view])
		})
	}

	// One view is taken over. The others are removed from the second deployment, which leaves the documents alone.
	second.want(t, 0, "", "rebuild", "tabled")
	second.drop("searched")
	second.drop("cached")
	second.want(t, 0, "", "apply", "--wait")
	for _, err := range []error{
		answers(second, "tabled/1", http.StatusOK, "second"), answers(first, "tabled/1", http.StatusServiceUnavailable, "postgres.schema"),
		answers(first, "searched/1", http.StatusOK, "first"), answers(first, "cached/1", http.StatusOK, "first"),
	} {
		if err != nil {
			t.Error(err)
		}
	}
}
