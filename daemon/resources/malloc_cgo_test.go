//go:build cgo && linux && !race

package resources

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Memory that one cache frees between the blocks of another is returned to the system.
func TestMemoryBetweenBlocksIsGivenBack(t *testing.T) {
	if maps, err := os.ReadFile("/proc/self/maps"); err != nil || !strings.Contains(string(maps), "libc.so.6") {
		t.Skip("only glibc keeps it")
	}
	const blocks = 2000 // of 8 KiB
	gone, stays := newCached(t, blocks), newCached(t, blocks)
	defer stays.close(t)
	for n := range blocks {
		gone.get(t, n)
		stays.get(t, n)
	}
	gone.close(t)
	before := resident(t)
	giveBack()
	if after := resident(t); before-after < 4<<10 {
		t.Errorf("%d KiB are resident, %d KiB after they were given back: want at least 4 MiB less", before, after)
	}
}

// cached is a database with a cache of its own.
type cached struct {
	db    *pebble.DB
	cache *pebble.Cache
}

func newCached(t *testing.T, blocks int) cached {
	t.Helper()
	c := cached{cache: pebble.NewCache(64 << 20)}
	var err error
	if c.db, err = pebble.Open("", &pebble.Options{FS: vfs.NewMem(), Cache: c.cache, Logger: pebbleSilence{}}); err != nil {
		t.Fatal(err)
	}
	random := rand.NewChaCha8([32]byte{})
	value := make([]byte, 8<<10)
	for n := range blocks {
		_, _ = random.Read(value) // it never fails
		if err := c.db.Set(fmt.Append(nil, n), value, pebble.NoSync); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.db.Flush(); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c cached) get(t *testing.T, n int) {
	t.Helper()
	_, closer, err := c.db.Get(fmt.Append(nil, n))
	if err == nil {
		err = closer.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (c cached) close(t *testing.T) {
	t.Helper()
	if err := c.db.Close(); err != nil {
		t.Error(err)
	}
	c.cache.Unref()
}

type pebbleSilence struct{}

func (pebbleSilence) Infof(string, ...any)           {}
func (pebbleSilence) Errorf(string, ...any)          {}
func (pebbleSilence) Fatalf(format string, a ...any) { panic(fmt.Sprintf(format, a...)) }

// resident returns the resident memory of this process that is not backed by files, in KiB.
func resident(t *testing.T) (kib int) {
	t.Helper()
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		t.Fatal(err)
	}
	return kib
}
