package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
)

func TestIDInAnotherSpelling(t *testing.T) {
	t.Parallel()
	member := &claimant{key: access.NewKey(), claims: map[string]any{"team": "a"}}
	in := installForClaimants(t, `CREATE EXTENSION citext;
		CREATE TABLE users (mail citext PRIMARY KEY, team text, version int DEFAULT 1);
		CREATE TABLE prices (user_mail citext, amount numeric, PRIMARY KEY (user_mail, amount));
		INSERT INTO users VALUES ('Ada@Example.com', 'a'), ('Bob@Example.com', 'b'); INSERT INTO prices VALUES ('Ada', 1.50)`, "public.*", member)
	in.put("user", "view: user\nfrom: users\nfields: [mail, team, version]\nversion: version\npostgres:\n"+
		"access: [{rule: member, rows: {team: user.team}, fields: all, history: true}]\n")
	in.put("all", "view: all\nunion: {p: {from: prices, fields: [amount]}}\ncache:\n")
	d := in.start()
	d.ready()
	in.wantDocument("user/ada@example.com", http.StatusOK, "Ada@Example.com")
	in.wantDocument("all/p:ADA:1.5", http.StatusOK, "1.50")
	in.database.Exec(`INSERT INTO users VALUES ('Cy@Example.com', 'a')`)
	in.wantDocument("user/CY@example.com", http.StatusOK, "Cy@Example.com")
	in.wantDocument("user/dan@example.com", http.StatusNotFound, "")
	for path, want := range map[string]string{
		"cy@example.com?min_row_version=1": "Cy@Example.com", "cy@example.com/history": "Cy@Example.com",
		"bob@example.com": "bob@example.com", "bob@example.com/history": "bob@example.com",
	} {
		a, err := in.withCredential(member.key).ask(http.MethodGet, "/v1/views/user/"+path, nil)
		if check(t, err); !strings.Contains(string(a.body), want) || strings.Contains(string(a.body), "Bob") {
			t.Errorf("%s is %d %s, want %s", path, a.status, a.body, want)
		}
	}
	d.stop()
}
