package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

func TestSubjectsOfTenants(t *testing.T) {
	t.Setenv("MASTER_KEY", strings.Repeat("ab", 32))
	expand := strings.NewReplacer("OWN", "{id: id, columns: [a]}", "SHARED", "{id: id, columns: [a], shared: true}")
	for subjects, want := range map[string]string{
		"user: {t_*.u: OWN, t_a.o: OWN, x_*.u: OWN}":                "",
		"user: {t_*.u: SHARED, public.o: OWN}":                      "",
		"user: {t_*.u: OWN}, agent: {t_*.u: {id: x, columns: [b]}}": "",
		"user: {t_a.u: SHARED, t_b.u: SHARED, t_a.o: OWN}":          "",
		"user: {public.u: OWN, folds.u: OWN}":                       "",
		"user: {t_a.u: OWN, t_b.u: OWN}":                            "would erase the same id in t_a.u",
		"user: {t_*.u: OWN, public.o: OWN}":                         "would not reach",
		"user: {t_*.u: OWN, t_*.o: SHARED}":                         "would not reach",
		"user: {t_*.u: OWN, t_a.u: OWN}":                            "overlaps",
		"user: {t_*.u: OWN}, agent: {'*_eu.u': OWN}":                "overlaps",
		"user: {t_*.u: OWN}, agent: {t_a.u: {id: a, columns: [b]}}": "overlaps",
	} {
		file := filepath.Join(t.TempDir(), "lanternist.yaml")
		text := "source: {url: 'postgres://localhost/x', tables: [t_*.*]}\npostgres: {url: 'postgres://localhost/x'}\nviews: [v.yaml]\n" +
			"privacy: {keys: {key: '${MASTER_KEY}'}, subjects: {" + expand.Replace(subjects) + "}}"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := config.Load(file); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", subjects, err, want)
		}
	}
}
