package postgres

import (
	"strings"
	"testing"
)

func TestObstacles(t *testing.T) {
	v, _, _ := plainView(t)
	want := func(want string) {
		t.Helper()
		if got, err := v.client.Obstacles(t.Context(), "t"); strings.Join(got, "\n") != want || err != nil {
			t.Errorf("obstacles: %q, %v", got, err)
		}
	}
	v.db.Exec(`CREATE INDEX theirs ON lanternist_views._t_1 (qty); CREATE PUBLICATION theirs FOR TABLE lanternist_views._t_1`)
	want("")
	v.db.Exec(`CREATE MATERIALIZED VIEW report AS SELECT _id, qty FROM lanternist_views.t; CREATE TABLE notes (id text REFERENCES lanternist_views._t_1);
		CREATE FUNCTION sales() RETURNS SETOF lanternist_views.t LANGUAGE sql AS 'TABLE lanternist_views.t'`)
	got, err := v.client.Obstacles(t.Context(), "t")
	for _, name := range []string{"materialized view public.report depends on view lanternist_views.t", "constraint notes_id_fkey", "function public.sales()"} {
		if !strings.Contains(strings.Join(got, "\n"), name) || err != nil {
			t.Errorf("the obstacles lack %s: %q, %v", name, got, err)
		}
	}
	v.db.Exec(`DROP MATERIALIZED VIEW report; DROP TABLE notes; DROP FUNCTION sales; ALTER VIEW lanternist_views.t OWNER TO CURRENT_USER`)
	want("")
	v.db.Exec(`ALTER SCHEMA lanternist_views OWNER TO CURRENT_USER`)
	if got, err := v.client.Obstacles(t.Context(), "t"); len(got) != 1 || !strings.Contains(got[0], "lanternist_views.t belongs to role") {
		t.Errorf("obstacles: %q, %v", got, err)
	}
}
