package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/internal/keyvalue"
)

// Config says where the mirror is and how much memory it uses.
type Config struct {
	// Dir is the mirror's folder. It is created when it is not there.
	Dir string
	// CacheSize is the memory for recent writes and for blocks read from disk, together, in bytes. It must be at least
	// three times MemTableSize. Default 64 MiB.
	CacheSize int64
	// MemTableSize is how much is written to memory before it goes to disk, in bytes. Two of these are held as a rule,
	// four while the disk is slower than the stream. Default a sixth of CacheSize, at least 4 MiB and at most 32 MiB.
	MemTableSize int64
	// Disk blocks writes while the disk is full, and records permanent errors. Default: none, and Pebble panics after
	// some errors.
	Disk *disk.Disk
	// Erasable makes Pebble remove files as soon as they are not needed, so that Purge knows when data has left the
	// disk. Pebble then creates new log files instead of reusing old ones. Default false.
	Erasable bool
	// PlainIndexes makes EnsureIndexes ignore Index.Include, which saves disk space.
	PlainIndexes bool
	// SummaryFrom is the number of rows from which the scan of a group requests a summary. If it is negative, no scan
	// does. Default 1,001.
	SummaryFrom int
	// SummaryChunk is the number of rows that are added to a new summary while batches of its table wait. Default 1,024.
	SummaryChunk int

	fs vfs.FS // replaced only by tests

	bulkBytes, bulkBytesMin int    // see bulk.go
	expectMin               int    // see expect.go
	beforeIngest            func() // called when a Bulk has written its files, before it locks the table
	afterIngest             func() // called when the files are in the database, but not the Bulk's other writes
}

func (c Config) withDefaults() Config {
	c.CacheSize = cmp.Or(c.CacheSize, 64<<20)
	if c.MemTableSize == 0 {
		c.MemTableSize = min(max(c.CacheSize/6, 4<<20), 32<<20)
	}
	c.SummaryFrom = cmp.Or(c.SummaryFrom, summaryFrom)
	if c.SummaryChunk <= 0 {
		c.SummaryChunk = summaryChunk
	}
	if c.fs == nil {
		c.fs = vfs.Default
	}
	c.fs = disk.Named(c.Disk.Pebble(c.fs))
	if c.bulkBytes == 0 {
		c.bulkBytes, c.bulkBytesMin = bulkBytes, bulkBytesMin
	}
	c.expectMin = cmp.Or(c.expectMin, expectMin)
	return c
}

// pebbleOptions returns the options for Pebble, chosen for few large writers and many point reads.
func pebbleOptions(c Config, damage *damage, log *slog.Logger) *pebble.Options {
	opts := &pebble.Options{
		FS:                          c.fs,
		CacheSize:                   c.CacheSize,
		FormatMajorVersion:          pebble.FormatNewest,
		MemTableSize:                uint64(c.MemTableSize),
		MemTableStopWritesThreshold: 4,
		L0CompactionThreshold:       4,
		L0StopWritesThreshold:       24,
		LBaseMaxBytes:               64 << 20,
		MaxOpenFiles:                1000,
		BytesPerSync:                1 << 20,
		WALBytesPerSync:             1 << 20,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 2 },
		Logger:                      pebbleLog{log},
		EventListener: &pebble.EventListener{
			DataCorruption:  damage.note,
			BackgroundError: func(err error) { log.Error("mirror background work failed", "err", err) },
		},
	}
	opts.ApplyCompressionSettings(func() pebble.DBCompressionSettings {
		return pebble.UniformDBCompressionSettings(block.FastCompression)
	})
	if c.Erasable {
		disk.Forget(opts)
	}
	for i := range opts.Levels {
		opts.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		opts.Levels[i].BlockSize = 8 << 10
		opts.Levels[i].IndexBlockSize = 256 << 10 // one level of index
	}
	return opts
}

// openDB locks the folder and opens the database.
func openDB(cfg Config, damage *damage, log *slog.Logger) (keyvalue.DB, *pebble.Lock, error) {
	if err := cfg.fs.MkdirAll(cfg.Dir, 0o755); err != nil {
		return nil, nil, fmt.Errorf("create mirror folder %s: %w", cfg.Dir, err)
	}
	lock, err := pebble.LockDirectory(cfg.Dir, cfg.fs)
	if err != nil {
		if isLocked(err) {
			return nil, nil, fmt.Errorf("%w: %s is in use; only one process can have it open (%w)", ErrLocked, absolute(cfg.Dir), err)
		}
		return nil, nil, fmt.Errorf("lock mirror folder %s: %w", cfg.Dir, err)
	}
	if err := disk.Marked(cfg.fs, cfg.Dir); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("open mirror %s: %w", cfg.Dir, damagedAtOpen(err)), lock.Close())
	}
	opts := pebbleOptions(cfg, damage, log)
	opts.Lock = lock
	db, err := keyvalue.Open(cfg.Dir, opts)
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("open mirror %s: %w", cfg.Dir, damagedAtOpen(err)), lock.Close())
	}
	if cfg.Erasable {
		if err := removeOldManifests(cfg); err != nil {
			return nil, nil, errors.Join(fmt.Errorf("open mirror %s: remove old manifests: %w", cfg.Dir, err), db.Close(), lock.Close())
		}
	}
	return db, lock, nil
}

// isLocked reports whether the error means that another process, or this one, holds the lock. Any other error means
// that the folder cannot be locked at all.
func isLocked(err error) bool {
	return errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) || strings.Contains(err.Error(), "lock held by current process")
}

func absolute(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		return abs
	}
	return dir
}

// pebbleLog logs Pebble's messages. Pebble calls Fatalf when it cannot continue without risking data, so Fatalf must
// not return.
type pebbleLog struct{ log *slog.Logger }

func (l pebbleLog) Infof(format string, args ...any) { l.log.Debug(fmt.Sprintf(format, args...)) }
func (l pebbleLog) Errorf(format string, args ...any) {
	l.log.Warn(fmt.Sprintf(format, args...))
}
func (l pebbleLog) Fatalf(format string, args ...any) {
	panic("mirror: " + fmt.Sprintf(format, args...))
}
