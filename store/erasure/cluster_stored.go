package erasure

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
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
	_, err := jsonrecord.Read(ctx, kv, key, format, into)
	return err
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
	if whole := jsonrecord.Decode(data, format, &a) == nil; whole && a.Format == format && (a == last || a.Number < last.Number) {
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
