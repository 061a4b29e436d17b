package daemon

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

func TestRecordsOfNewerFormatsAreRefused(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), Quiet)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	ctx, open := t.Context(), &stores.Stores{Control: store}
	for key, read := range map[string]func() error{
		keyDeployed:               func() error { _, err := ReadRecord(ctx, store); return err },
		keyAccepted + "orders":    func() error { _, err := (&compiler{stores: open}).readAcceptances(ctx); return err },
		objectIntents + "queue.a": func() error { _, err := readIntents(ctx, store); return err },
	} {
		mustSucceed(t, store.Put(ctx, key, []byte(`{"format":2}`)))
		if err := read(); !errors.Is(err, jsonrecord.ErrNewer) {
			t.Errorf("%s: %v", key, err)
		}
	}
}
