package erasing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/event"
)

// Keys of the control store.
const (
	keyLast  = "erasing/last"
	keyNodes = "erasing/nodes"
)

// confirmedFile is the file in the mirror's folder that has the last confirmed announcement.
const confirmedFile = "erased.json"

// format is the present format of all stored values.
const format = 1

// announcement describes the last erasure. The zero value means that nothing was erased.
type announcement struct {
	Format  int          `json:"format"`
	Number  uint64       `json:"number"`
	Journal string       `json:"journal"` // its identity
	Offset  event.Offset `json:"offset"`  // the journal's end when the keys were destroyed
}

// knownNodes has the nodes that may have a mirror. The roster lacks those that have stopped.
type knownNodes struct {
	Format int                  `json:"format"`
	Seen   map[string]time.Time `json:"seen"`
}

// load reads an entry of the control store. If it does not exist, into stays as it is.
func load(ctx context.Context, kv control.Store, key string, into any) error {
	value, found, err := kv.Get(ctx, key)
	if err != nil || !found {
		return err
	}
	var head struct {
		Format int `json:"format"`
	}
	if json.Unmarshal(value, &head) == nil && head.Format > format {
		return fmt.Errorf("entry %s of the control store has format %d, and this version reads up to %d: run the version of Lanternist that wrote it", key, head.Format, format)
	}
	if err := json.Unmarshal(value, into); err != nil {
		return fmt.Errorf("entry %s of the control store is damaged: %w", key, err)
	}
	return nil
}

func save(ctx context.Context, kv control.Store, key string, v any) error {
	value, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return kv.Put(ctx, key, value)
}

// readConfirmed returns the number of the last erasure that a mirror has completed. It returns 0 if the file is missing,
// torn, or not from the history that ends with last. The node then repeats the erasure.
func readConfirmed(dir string, last announcement) (uint64, error) {
	data, err := os.ReadFile(filepath.Join(dir, confirmedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	var a announcement
	if whole := json.Unmarshal(data, &a) == nil; whole && a.Format == format && (a == last || a.Number < last.Number) {
		return a.Number, nil
	}
	return 0, nil
}

// writeConfirmed does not sync the file, because its loss only repeats work.
func writeConfirmed(dir string, a announcement) error {
	data, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, confirmedFile), data, 0o600)
}
