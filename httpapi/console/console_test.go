package console

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestLibrariesHaveTheirHashes(t *testing.T) {
	table, err := os.ReadFile("DESIGN.md")
	libraries, _ := filepath.Glob("web/lib/*.min.*")
	if err != nil || len(libraries) == 0 {
		t.Fatal(err, libraries)
	}
	for _, file := range append(libraries, "../../test/browsertest/testdata/axe.min.js.gz") {
		data, err := os.ReadFile(file)
		if row := fmt.Sprintf("| `%s` | `%x` |", file, sha256.Sum256(data)); err != nil || !strings.Contains(string(table), row) {
			t.Errorf("DESIGN.md lacks %s (%v)", row, err)
		}
	}
}

func TestFiles(t *testing.T) {
	mux := http.NewServeMux()
	Register(mux, false)
	get := func(path, etag string) *httptest.ResponseRecorder {
		answer, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil)
		request.Header.Set("If-None-Match", etag)
		mux.ServeHTTP(answer, request)
		return answer
	}
	parsesMarkup := regexp.MustCompile(`(?i)innerHTML|outerHTML|insertAdjacentHTML|document\.write`)
	err := fs.WalkDir(web, "web", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		path := Path + strings.TrimPrefix(name, "web/")
		answer := get(path, "")
		h := answer.Header()
		if !Serves(path) || answer.Code != http.StatusOK || h.Get("Content-Security-Policy") != policy || !strings.Contains(h.Get("Content-Type"), "/") {
			t.Errorf("%s: %d %v", path, answer.Code, h)
		}
		if again := get(path, h.Get("ETag")); again.Code != http.StatusNotModified {
			t.Errorf("%s with its ETag: %d", path, again.Code)
		}
		if found := parsesMarkup.FindString(answer.Body.String()); found != "" && !strings.Contains(path, "/lib/") {
			t.Errorf("%s uses %s, which would interpret user text", path, found)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
