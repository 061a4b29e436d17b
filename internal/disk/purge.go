package disk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Range has the keys from From on and before To.
type Range struct{ From, To []byte }

// purgePollInterval is how often Purge checks whether files still exist.
const purgePollInterval = 20 * time.Millisecond

// Purge removes deleted and overwritten values within the ranges from the disk, except those that a snapshot still
// shows. It rewrites the files that contain them, while readers and writers continue. It returns when the old files are
// deleted, which readers can delay. The database must be in dir and use Forget.
func Purge(ctx context.Context, db *pebble.DB, fs vfs.FS, dir string, ranges ...Range) error {
	p := purge{db, fs, dir}
	logs, err := p.files(".log")
	if err == nil {
		err = db.Flush()
	}
	for _, r := range ranges {
		if err == nil {
			err = db.Compact(ctx, r.From, r.To, false)
		}
	}
	if err != nil {
		return fmt.Errorf("purge %s: %w", dir, err)
	}
	old, err := p.files(".sst")
	old = append(old, logs...)
	tick := time.NewTicker(purgePollInterval)
	defer tick.Stop()
	for err == nil {
		var left []string
		if left, err = p.left(old); err != nil || len(left) == 0 {
			break
		}
		select {
		case <-ctx.Done():
			err = fmt.Errorf("%s is still there, a reader may use it: %w", left[0], context.Cause(ctx))
		case <-tick.C:
		}
	}
	if err != nil {
		return fmt.Errorf("purge %s: %w", dir, err)
	}
	return nil
}

// purge finds the files of a database.
type purge struct {
	db  *pebble.DB
	fs  vfs.FS
	dir string
}

// files returns the names of the files with a suffix.
func (p *purge) files(kind string) ([]string, error) {
	names, err := p.fs.List(p.dir)
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, kind) }), err
}

// left returns those of the old files that still exist although the database does not need them.
func (p *purge) left(old []string) ([]string, error) {
	levels, err := p.db.SSTables()
	if err != nil {
		return nil, err
	}
	needed := map[string]bool{}
	for _, tables := range levels {
		for _, t := range tables {
			needed[fmt.Sprintf("%06d.sst", uint64(t.BackingSSTNum))] = true
		}
	}
	now, err := p.files("")
	return slices.DeleteFunc(now, func(name string) bool { return needed[name] || !slices.Contains(old, name) }), err
}
