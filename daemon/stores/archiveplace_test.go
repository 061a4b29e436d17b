package stores

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/s3test"
)

// testdata/rootarchive has the files that a release wrote for releasedJournal, under their keys.
const (
	releasedJournal = "c59c8cbf-7c2e-438b-b8ab-84967bbb0a00"
	releasedBatches = 0x25
	otherJournal    = "11111111-2222-4333-8444-555555555555"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func archiveConfig(t *testing.T, address string) *config.Config {
	t.Helper()
	cfg, err := parseWith(t.TempDir(), `archive: {url: "`+address+`"}`)
	noError(t, err)
	return cfg
}

// uploadReleased copies the release's archive to a store.
func uploadReleased(t *testing.T, address string) {
	t.Helper()
	b, err := blob.Open(t.Context(), address, "")
	noError(t, err)
	files := os.DirFS("testdata/rootarchive")
	keys, err := fs.Glob(files, "journal/*/*.lnja")
	noError(t, err)
	for _, key := range keys {
		content, err := fs.ReadFile(files, key)
		noError(t, errors.Join(err, b.WriteAll(t.Context(), key, content)))
	}
	noError(t, b.Close())
}

// writesTo writes an object of a journal, and checks that it appears in the store at an address. It returns the log.
func writesTo(t *testing.T, cfg *config.Config, journalID, address string) string {
	t.Helper()
	var log bytes.Buffer
	store := ArchiveStore(cfg, journalID, slog.New(slog.NewTextHandler(&log, nil)))
	b, err := store.Bucket(t.Context())
	noError(t, err)
	key := ArchiveFolders(journalID)[1] + "object"
	noError(t, errors.Join(b.WriteAll(t.Context(), key, []byte("text")), store.Close()))
	b, err = blob.Open(t.Context(), address, "")
	noError(t, err)
	noError(t, errors.Join(b.Copy(t.Context(), "copy", key), b.Delete(t.Context(), key), b.Close()))
	return log.String()
}

func TestReleasedArchiveAtTheRootStillOpens(t *testing.T) {
	query := s3test.Start(t, nil)
	root, path := "s3://bucket"+query, "s3://bucket/prod/lanternist"+query
	uploadReleased(t, root)
	cfg := archiveConfig(t, path)
	id, err := journal.ParseID(releasedJournal)
	noError(t, err)
	stored, store, err := OpenArchive(t.Context(), cfg, id)
	noError(t, err)
	verified, err := stored.Verify(t.Context(), nil, func(int64, int64) {})
	noError(t, errors.Join(err, store.Close()))
	if verified.Batches != releasedBatches || len(verified.Damage) > 0 {
		t.Errorf("verified %+v", verified)
	}
	if log := writesTo(t, cfg, releasedJournal, root); !strings.Contains(log, "level=WARN") || !strings.Contains(log, "root of its bucket") {
		t.Errorf("log: %s", log)
	}
	if log := writesTo(t, cfg, otherJournal, path); log != "" {
		t.Errorf("log of another deployment: %s", log)
	}
	uploadReleased(t, path)
	if log := writesTo(t, cfg, releasedJournal, path); log != "" {
		t.Errorf("log after the files were moved: %s", log)
	}
}

func TestJournalAtTheRootIsChosenOnlyIfItIsOurs(t *testing.T) {
	query := s3test.Start(t, nil)
	uploadReleased(t, "s3://bucket"+query)
	for _, recorded := range []string{"", otherJournal, releasedJournal} {
		cfg := archiveConfig(t, "s3://bucket/prod"+query)
		if recorded != "" {
			store, err := Open(t.Context(), cfg, Options{Create: true})
			noError(t, err)
			record := &identity.Record{Journal: identity.Journal{ID: recorded}}
			noError(t, errors.Join(record.Write(t.Context(), store.Control), store.Close()))
		}
		id, err := ArchivedID(t.Context(), cfg, "")
		if recorded == releasedJournal {
			if err != nil || id.String() != recorded {
				t.Errorf("our journal: %s, %v", id, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), releasedJournal) || !strings.Contains(err.Error(), "--journal") {
			t.Errorf("recorded %q: %s, %v", recorded, id, err)
		}
	}
}

func TestArchiveWithCredentialsForItsPathOnly(t *testing.T) {
	path := "s3://bucket/prod" + s3test.Start(t, func(r *http.Request) bool {
		return !strings.HasPrefix(r.URL.Path, "/bucket/prod/") && !strings.HasPrefix(r.URL.Query().Get("prefix"), "prod/")
	})
	writesTo(t, archiveConfig(t, path), otherJournal, path)
}

func TestParametersOfTheArchiveAreValidated(t *testing.T) {
	for address, want := range map[string]string{
		"s3://b?regoin=x&fips=perhaps": `lanternist.yaml:2: archive.url: parameter fips is "perhaps", want true or false; unknown parameter "regoin"`,
		"s3://b?endpoint=minio:9000":   "endpoint is not a URL",
		"s3://b?region=eu%20west":      "parameter region",
		"s3://b?region=a;profile=b":    "separated by &",
		"gs://b?region=x":              `unknown parameter "region"`,
		"azblob://c?protocol=ftp":      "want http or https",
		"azblob://c/path?prefix=a/":    "", // the environment may name the account
		"s3://b":                       "", // and the region
	} {
		_, err := parseWith(t.TempDir(), `archive: {url: "`+address+`"}`)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
	}
}

// parseWith returns a configuration in dir that has a source and the given sections.
func parseWith(dir, sections string) (*config.Config, error) {
	text := "source: {url: \"postgres://source.invalid/shop\", tables: [public.*]}\n" + sections + "\nviews: [views/*.yaml]"
	return config.Parse(filepath.Join(dir, "lanternist.yaml"), []byte(text), os.LookupEnv)
}
