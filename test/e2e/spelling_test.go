package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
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
	followSpellings(in, member.key)
	d.stop()
}

// followSpellings follows ids before their rows exist, and while their keys change their spelling.
func followSpellings(in *installation, memberKey string) {
	follow := func(path, credential string) *livetest.Client {
		c := livetest.Follow(in.t, livetest.Config{URL: in.base + "/v1/live/" + path, Credential: credential})
		firstResult(in.t, c)
		return c
	}
	clients := []*livetest.Client{
		follow("user/ADA@example.com", memberKey), follow("user/bob@example.com", memberKey), follow("user/EVE@example.com", memberKey),
		follow("all/p:aDa:1.5", in.credential),
	}
	for _, step := range []struct{ statement, ids string }{
		{`SELECT`, "[Ada@Example.com] [] [] [p:Ada:1.50]"},
		{`INSERT INTO users VALUES ('Eve@Example.com', 'a'), ('Eva@Example.com', 'a')`, "[Ada@Example.com] [] [Eve@Example.com] [p:Ada:1.50]"},
		{`UPDATE users SET mail = lower(mail); UPDATE prices SET user_mail = 'ADA', amount = 1.500`, "[ada@example.com] [] [eve@example.com] [p:ADA:1.500]"},
		{`UPDATE users SET mail = upper(mail), team = translate(team, 'ab', 'ba'); UPDATE prices SET amount = 15`, "[] [BOB@EXAMPLE.COM] [] []"},
	} {
		in.database.Exec(step.statement)
		devstack.Eventually(in.t, reachWithin, func() error {
			var ids []string
			for _, c := range clients {
				ids = append(ids, fmt.Sprint(slices.Sorted(maps.Keys(c.State().Documents))))
			}
			if got := strings.Join(ids, " "); got != step.ids {
				return fmt.Errorf("after %s, the live queries have %s, want %s", step.statement, got, step.ids)
			}
			return nil
		})
	}
}
