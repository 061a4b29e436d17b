package cdc_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// details describes what decides how the values of a column compare.
type details struct {
	base, labels string
	collation    row.Collation
}

func detailsOf(s *row.Schema, column string) details {
	t := s.Columns[s.Column(column)].Type.Element()
	return details{t.Base, strings.ReplaceAll(t.Labels, "\x00", " "), t.Collation}
}

func TestCatalogAndStreamHaveBasesLabelsAndCollations(t *testing.T) {
	for _, c := range []struct {
		version string
		locale  devstack.Locale
		own     row.Collation
	}{
		{"14", devstack.LocaleLibc, row.Collation{Locale: "en_US.UTF-8"}},
		{"15", devstack.LocaleC, row.Collation{}},
		{"15", devstack.LocaleICU, row.Collation{Locale: "en-US", ICU: true}},
		{"18", devstack.LocaleICU, row.Collation{Locale: "en-US", ICU: true}},
	} {
		t.Run(c.version+" "+string(c.locale), func(t *testing.T) {
			s := newSource(t, devstack.Postgres(t, devstack.Version(c.version), devstack.WithLocale(c.locale)), `
				CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
				CREATE TYPE level AS ENUM ('low', 'high'); ALTER TYPE level ADD VALUE 'normal' BEFORE 'high';
				CREATE DOMAIN urgency AS level; CREATE DOMAIN code AS char(4) COLLATE ci; CREATE DOMAIN short AS code;
				CREATE DOMAIN words AS text[];
				CREATE TABLE t (id int PRIMARY KEY, plain text, c text COLLATE "C", posix text COLLATE "POSIX", ucs text COLLATE ucs_basic,
					a_name name, own_name name COLLATE "default", folded varchar[] COLLATE ci, short short, shorts short[],
					overridden short COLLATE "C", words words, level level, urgencies urgency[])`)
			ci := row.Collation{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}
			want := map[string]details{
				"id": {}, "plain": {collation: c.own}, "c": {}, "posix": {}, "ucs": {}, "a_name": {}, "own_name": {collation: c.own},
				"folded": {collation: ci}, "short": {base: "character", collation: ci}, "shorts": {base: "character", collation: ci},
				"overridden": {base: "character"}, "words": {collation: c.own}, "level": {labels: "low normal high "},
				"urgencies": {base: "public.level", labels: "low normal high "},
			}
			if c.version == "18" {
				s.Exec(`CREATE COLLATION ruled (provider = icu, locale = 'und', rules = '&b < a')`,
					`ALTER TABLE t ADD ruled text COLLATE ruled, ADD builtin text COLLATE pg_c_utf8`)
				want["ruled"], want["builtin"] = details{collation: row.Collation{Locale: "und", ICU: true, Tailored: true}}, details{}
			}
			s.setup()
			s.Exec(`INSERT INTO t (id) VALUES (1)`, `ALTER TABLE t ADD later int`, `INSERT INTO t (id) VALUES (2)`)
			all := s.follow(cdc.Start{}).transactions(2)
			for from, table := range map[string]*row.Schema{
				"catalog": s.catalog("t")[0], "stream before a migration": all[0].Changes[0].Schema, "stream": all[1].Changes[0].Schema,
			} {
				for column, want := range want {
					if got := detailsOf(table, column); got != want {
						t.Errorf("%s: %s has %+v, want %+v", from, column, got, want)
					}
				}
			}
		})
	}
}

func TestRowComesWithTheDefinitionOfItsNewLabel(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), `CREATE TYPE level AS ENUM ('low', 'high');
		CREATE TABLE t (id int PRIMARY KEY, secret text, level level, levels level[])`)
	s.cfg.ExcludeColumns = []string{"public.t.secret"}
	s.setup()
	st := s.follow(cdc.Start{})
	for i, step := range []struct{ migration, change, want string }{
		{`SELECT`, `INSERT INTO t VALUES (1, 'x', 'low')`, "low high "},
		{`ALTER TYPE level ADD VALUE 'normal' BEFORE 'high'`, `UPDATE t SET level = 'normal'`, "low normal high "},
		{`ALTER TYPE level ADD VALUE 'top'`, `UPDATE t SET levels = '{low,NULL,top}'`, "low normal high top "},
		{`SELECT`, `ALTER TYPE level RENAME VALUE 'low' TO 'least'; INSERT INTO t VALUES (2, 'x', 'least')`, "least normal high top "},
	} {
		s.Exec(step.migration, step.change)
		if got := detailsOf(st.transactions(i + 1)[i].Changes[0].Schema, "level").labels; got != step.want {
			t.Errorf("after %s, the labels are %q, want %q", step.change, got, step.want)
		}
	}
}
