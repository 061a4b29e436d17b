package query

import (
	"os/exec"
	"regexp"
	"testing"
)

func TestUsersNeedNoClientOfElasticsearchOrRedis(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "./projectors/postgres", "./internal/text/searchbox")
	list.Dir, list.Stderr = "../..", t.Output()
	packages, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	clients := regexp.MustCompile(`(?m)^.*(elastic|opensearch|redis|/projectors/(search|cache)$).*`)
	if found := clients.FindAll(packages, -1); len(found) > 0 {
		t.Errorf("they depend on %s; import internal/query instead of a sink", found)
	}
}
