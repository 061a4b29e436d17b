package check

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

func TestEmbeddingNeedsPgvector(t *testing.T) {
	view := embeddedView(t, 2)
	for _, db := range []*devstack.Database{devstack.Postgres(t), devstack.Postgres(t, devstack.WithVectors())} {
		cfg := &config.Config{Postgres: &config.Postgres{URL: config.NewSecret(db.URL()), Schema: "views", Connections: 1}}
		problems := checkVectors(t.Context(), cfg, []*views.View{view})
		conn, err := pgx.Connect(t.Context(), db.URL())
		if err != nil {
			t.Fatal(err)
		}
		_, creating := conn.Exec(t.Context(), "CREATE EXTENSION vector")
		if (len(problems) == 0) != (creating == nil) || len(problems) > 0 && !strings.Contains(problems[0].Fix, "install pgvector") {
			t.Errorf("got %+v on a server where CREATE EXTENSION gives %v", problems, creating)
		}
		conn.Close(t.Context())
	}
}

func TestWarningsOfIndexing(t *testing.T) {
	view := sinktest.Compile(t, `
view: t
from: public.t
fields:
  id:
  code:
  extra:
  stock: {cel: "row.id > 1 ? null : dyn(1)"}
  typed: {cel: "row.id > 1 ? null : dyn(1)", as: long}
  mapped: {cel: "row.id > 1 ? null : dyn(1)"}
  object: {cel: "{'a': 1}"}
search: {mappings: {code: {type: keyword, normalizer: lowercase}, mapped: {type: long}}}
`, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "t", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		sinktest.Column("id", "integer", row.Int), sinktest.Column("code", "text", row.String), sinktest.Column("extra", "jsonb", row.JSON),
	}})
	warnings := func(cfg *config.Config) string {
		var list []string
		for _, p := range checkIndexed(cfg, []*views.View{view}) {
			if !p.Warning || p.Fix == "" {
				t.Errorf("not a warning with a fix: %+v", p)
			}
			list = append(list, p.What)
		}
		return strings.Join(list, "\n")
	}
	const untyped = `view t: "stock" is not indexed, because the type of its expression is not known`
	cfg := &config.Config{Postgres: &config.Postgres{}}
	if got := warnings(cfg); got != untyped+"\n"+`view t: Postgres ignores normalizer in the mapping of "code"` {
		t.Errorf("with Postgres alone: %s", got)
	}
	cfg.Elasticsearch = &config.Elasticsearch{}
	if got := warnings(cfg); got != untyped {
		t.Errorf("with Elasticsearch: %s", got)
	}
}
