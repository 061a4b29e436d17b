package shared

import (
	"log/slog"
	"os"
	"testing"

	"github.com/lanternist/lanternist/store/control"
)

// Later releases must read these records.
func TestStoredFilesAndPreparationOfFormat1(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	must(err)
	t.Cleanup(func() { must(store.Close()) })
	files, err := os.ReadFile("testdata/files1.json")
	must(err)
	must(store.Put(t.Context(), "deployment/files", files))
	must(store.Put(t.Context(), keyPreparation, []byte(`{"format":1,"since":"2027-01-05T12:00:00Z","unfit":"5f"}`)))

	cfg, err := ReadFiles(t.Context(), store, "lanternist.yaml")
	must(err)
	views, err := cfg.Texts.Views.OrRead(nil)
	must(err)
	if len(cfg.Source.Tables) != 1 || len(views) != 1 || views[0].Path != "views/orders.yaml" || string(views[0].Text) != "view: orders\n" {
		t.Errorf("tables %q, views %q", cfg.Source.Tables, views)
	}
	if p, err := ReadPreparation(t.Context(), store); err != nil || p.Unfit != "5f" {
		t.Errorf("preparation %+v: %v", p, err)
	}
}
