package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/test/pagetest"
)

const (
	inboxSecret = "the-secret-that-signs-the-tokens-of-the-inbox"
	inboxToken  = "the-token-of-the-operator-of-the-inbox"
)

// inboxGuide has the files of the guide that builds an application for teams.
type inboxGuide struct {
	t     *testing.T
	files map[string]string
}

func readInboxGuide(t *testing.T) inboxGuide {
	page, err := pagetest.Read("../../docs/guides/team-inbox.md")
	check(t, err)
	return inboxGuide{t, page.Files()}
}

// edit replaces a text in a file.
func (g inboxGuide) edit(file, old, now string) {
	g.t.Helper()
	if !strings.Contains(g.files[file], old) {
		g.t.Fatalf("%s of the guide has no %q", file, old)
	}
	g.files[file] = strings.Replace(g.files[file], old, now, 1)
}

func (g inboxGuide) views() map[string][]byte {
	return map[string][]byte{"users": []byte(g.files["views/users.yaml"]), "tasks": []byte(g.files["views/tasks.yaml"])}
}

// section returns the guide's access section, without a limit of the rate.
func (g inboxGuide) section() string {
	_, settings, _ := strings.Cut(g.files["lanternist.yaml"], "\naccess:\n")
	return "access:\n  limits: {rate: 0, concurrent: 1000, live: 1000}\n" + settings
}

// install returns the operator's installation. Postgres replaces each engine whose URL in o is "none".
func (g inboxGuide) install(o options) *installation {
	o.tables, o.views, o.more = []string{"public.*"}, g.views(), g.section()+"postgres: {url: \"${DATABASE_URL}\"}\n"
	in := install(g.t, o)
	for section, address := range map[string]string{"elasticsearch: {": o.search, "redis: {": o.cache} {
		if address == "none" {
			in.edit(section, "# "+section)
		}
	}
	addInboxSecrets(in)
	in.database.Exec(g.files["schema.sql"])
	return in
}

// installCluster returns three nodes: a holds the tasks, b the claims, and c neither.
func (g inboxGuide) installCluster() *testCluster {
	c := installCluster(g.t, clusterOptions{
		nodes: 3, tables: []string{"public.*"}, views: g.views(), section: "views: {tasks: a, users: b}", more: g.section(),
	})
	for _, n := range c.nodes {
		addInboxSecrets(n.installation)
	}
	c.database.Exec(g.files["schema.sql"])
	return c
}

func addInboxSecrets(in *installation) {
	in.write("jwt-secret", []byte(inboxSecret))
	in.write("api-token", []byte(inboxToken))
	in.edit("http: {", `http: {token: "${file:api-token}", `)
	in.credential = inboxToken
}

// inboxJWT returns a JWT that has only the id of a user.
func inboxJWT(t *testing.T, user string) string {
	return jwttest.Signed(t, inboxSecret, "https://inbox.example", map[string]any{"sub": user})
}
