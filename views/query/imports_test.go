package query

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestUsersNeedNoClientOfElasticsearchOrRedis(t *testing.T) {
	testplan.DependsOn(t, "../..")
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "./projectors/postgres", "./views/searchbox")
	list.Dir, list.Stderr = "../..", t.Output()
	packages, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	clients := regexp.MustCompile(`(?m)^.*(elastic|opensearch|redis|/projectors/(search|cache)$).*`)
	if found := clients.FindAll(packages, -1); len(found) > 0 {
		t.Errorf("they depend on %s; import views/query instead of a sink", found)
	}
}
