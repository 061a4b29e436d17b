package devstack

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/internal/base/gobuild"
)

// Binary returns the path of the program lanternist. It builds the program, unless LANTERNIST_E2E_BINARY names it.
func Binary(t testing.TB) string {
	t.Helper()
	if file := os.Getenv("LANTERNIST_E2E_BINARY"); file != "" {
		return file
	}
	file := filepath.Join(t.TempDir(), "lanternist")
	build := gobuild.Command(t.Context(), "github.com/lanternist/lanternist/cmd/lanternist", file, "-buildvcs=false")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the binary: %v\n%s", err, out)
	}
	return file
}
