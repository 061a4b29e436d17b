package stores

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// kept is a control store that outlives the stores that use it.
type kept struct{ control.Store }

func (kept) Close() error { return nil }

// keysOn opens the keys of one machine.
func keysOn(ctx context.Context, cfg *config.Config, kv control.Store) (*Stores, error) {
	s := &Stores{Control: kept{kv}, cfg: cfg, log: quiet}
	if err := openSealing(ctx, s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func TestKeysLeaveTheirFolder(t *testing.T) {
	t.Setenv("MASTER_KEY", strings.Repeat("ab", keys.MasterBytes))
	ctx := t.Context()
	kv, err := control.OpenPebble(t.TempDir(), quiet)
	noError(t, err)
	defer kv.Close()
	machine := func() *config.Config {
		cfg, err := parseWith(t.TempDir(), `privacy: {keys: {key: "${MASTER_KEY}"}}`)
		noError(t, err)
		return cfg
	}
	a, b := machine(), machine()
	s, err := keysOn(ctx, a, kv)
	noError(t, err)
	noError(t, s.Sealing.recordKeyFolder(ctx, kv))
	ann, err := s.Sealing.Keys.Of([]byte("ann"))
	noError(t, errors.Join(err, s.Close()))

	a.Cluster, b.Cluster = &config.Cluster{}, &config.Cluster{}
	if _, err := keysOn(ctx, b, kv); err == nil || !strings.Contains(err.Error(), "first start the node that has the folder") {
		t.Fatalf("a node without the folder: %v", err)
	}
	for _, want := range []int{1, 0} {
		if n, err := ShareKeys(ctx, a, kv); n != want || err != nil {
			t.Fatalf("%d keys copied, %v; want %d", n, err, want)
		}
	}
	b.Cluster = nil // the keys stay shared
	s, err = keysOn(ctx, b, kv)
	noError(t, err)
	_, err = s.Sealing.Keys.Get(ann.Ref)
	noError(t, errors.Join(err, s.EraseOldKeys(ctx), s.Close()))
	if keys.Exist(filepath.Join(filepath.Dir(b.File), "data/keys")) {
		t.Error("a folder was created for shared keys")
	}
}
