package check

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/test/s3test"
)

// archiveConfig returns a configuration with an archive. No daemon answers at its http.listen.
func archiveConfig(t *testing.T, address string) *config.Config {
	t.Helper()
	other := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(other.Close)
	text := fmt.Sprintf("source: {url: \"postgres://source.invalid/shop\", tables: [public.*]}\narchive: {url: %q}\nhttp: {listen: %q}\nviews: [views/*.yaml]", address, other.Listener.Addr())
	cfg, err := config.Parse(filepath.Join(t.TempDir(), "lanternist.yaml"), []byte(text), os.LookupEnv)
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func wantArchiveProblem(t *testing.T, cfg *config.Config, text string, warning bool) {
	t.Helper()
	got := checkArchive(t.Context(), cfg)
	if text == "" && len(got) > 0 || text != "" && (len(got) != 1 || !strings.Contains(got[0].What, text) || got[0].Warning != warning) {
		t.Errorf("problems %+v, want %q with warning %t", got, text, warning)
	}
}

func TestArchiveInABucket(t *testing.T) {
	for denied, want := range map[string]string{http.MethodGet: "list journal/", http.MethodPut: "write a test file", http.MethodDelete: "was not deleted"} {
		address := "s3://bucket" + s3test.Start(t, func(r *http.Request) bool { return r.Method == denied })
		wantArchiveProblem(t, archiveConfig(t, address), want, denied == http.MethodDelete)
	}
	query := s3test.Start(t, nil)
	wantArchiveProblem(t, archiveConfig(t, "s3://missing"+query), "NoSuchBucket", false)
	cfg := archiveConfig(t, "s3://bucket/prod"+query)
	wantArchiveProblem(t, cfg, "", false)

	root, err := blob.Open(t.Context(), "s3://bucket"+query, "")
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if left, err := root.List(&blob.ListOptions{}).Next(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("left in the bucket: %+v, %v", left, err)
	}
	store, err := stores.Open(t.Context(), cfg, stores.Options{Create: true})
	if err != nil {
		t.Fatal(err)
	}
	record := &identity.Record{Journal: identity.Journal{ID: "ours"}}
	if err := errors.Join(record.Write(t.Context(), store.Control), store.Close(), root.WriteAll(t.Context(), "journal/ours/file", []byte("text"))); err != nil {
		t.Fatal(err)
	}
	wantArchiveProblem(t, cfg, "root of its bucket", true)
}

func TestArchiveInAFolder(t *testing.T) {
	cfg := archiveConfig(t, "file://data/archive")
	wantArchiveProblem(t, cfg, "", false)
	if left, err := os.ReadDir(cfg.Dir); err != nil || len(left) > 0 {
		t.Errorf("left in the folder: %v, %v", left, err)
	}
	if err := os.WriteFile(cfg.Path("data"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wantArchiveProblem(t, cfg, "not a directory", false)
}
