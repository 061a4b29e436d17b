package shop_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/views/starter"
)

// findInFile searches a file for a pattern, and returns the match and its groups. The test fails if nothing matches.
func findInFile(t *testing.T, file, pattern string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	found := regexp.MustCompile(pattern).FindStringSubmatch(string(text))
	if err != nil || found == nil {
		t.Fatalf("%s lacks %s (%v)", file, pattern, err)
	}
	return found
}

func TestComposeKeepsItsSecrets(t *testing.T) {
	command, dir := findInFile(t, "../../compose.yaml", `(?m)^#   (.*> \.env.*)$`)[1], t.TempDir()
	var secrets [2]string
	for i := range secrets {
		cmd := exec.Command("sh", "-c", command)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		secrets[i] = findInFile(t, filepath.Join(dir, ".env"), `^LANTERNIST_TOKEN=\w{32}\nPOSTGRES_PASSWORD=\w{32}\n$`)[0]
	}
	if secrets[0] != secrets[1] {
		t.Errorf("the second run has changed the secrets: %q", secrets)
	}
	findInFile(t, "../../.gitignore", `(?m)^/\.env$`)
	findInFile(t, "../../.dockerignore", `(?m)^\.env$`)
}

func TestComposeAsksPostgresOverTCP(t *testing.T) {
	findInFile(t, "../../compose.yaml", `pg_isready, -h, 127\.0\.0\.1,`)
}

func TestComposeHasTheSettingsOfInit(t *testing.T) {
	parse := func(text string) *config.Config {
		c, err := config.Parse("lanternist.yaml", []byte(text), func(string) (string, bool) { return "postgres://h/shop", true })
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	got := parse(findInFile(t, "compose/lanternist.yaml", `(?s).+`)[0])
	want := parse(starter.Config{
		Name: "shop", Listen: "127.0.0.1:8080", Tables: shop.Tables(),
		Elasticsearch: `"http://elasticsearch:9200"`, Redis: `"redis://redis:6379"`,
	}.Text())
	// Only names, places and the shop's events may differ.
	want.Source.Slot, want.Source.Publication = got.Source.Slot, got.Source.Publication
	want.Elasticsearch.Prefix, want.Redis.Prefix = got.Elasticsearch.Prefix, got.Redis.Prefix
	want.Journal.Dir, want.Mirror.Dir, want.Control.Dir = got.Journal.Dir, got.Mirror.Dir, got.Control.Dir
	want.HTTP.Listen, want.HTTP.Token, want.Events = got.HTTP.Listen, got.HTTP.Token, got.Events
	wanted, err := want.Settings()
	if err != nil {
		t.Fatal(err)
	}
	if settings, err := got.Settings(); err != nil || !reflect.DeepEqual(settings, wanted) {
		t.Errorf("got %v (%v)\nwant %v", settings, err, wanted)
	}
}
