package docs

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestSiteBeginsLikeTheReadme(t *testing.T) {
	introduction := func(page string) string { return strings.Split(read(t, page), "\n\n")[1] }
	if got, want := introduction("index.md"), introduction("../README.md"); got != want {
		t.Errorf("index.md begins with:\n%s\nwant the first paragraph of README.md:\n%s", got, want)
	}
}

func TestReadmeAndPackageHaveOneMap(t *testing.T) {
	folders := func(file, row string) (rows []string) {
		for _, m := range regexp.MustCompile(row).FindAllStringSubmatch(read(t, file), -1) {
			rows = append(rows, m[1]+" "+m[2])
		}
		return rows
	}
	got, want := folders("../doc.go", `//\t(\w+/) +(.*)`), folders("../README.md", "\\| `(\\w+/)` \\| (.*) \\|")
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("doc.go has the folders %q, and README.md has %q", got, want)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
