package vectors

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/lru"
)

// A Store keeps the vector of each document with the digest of its text, so that an unchanged text is not embedded
// again. It is a Pebble database, which is created when it is first written.
//
// The store is a cache: a vector is returned only for the digest that it was stored with. A store that is damaged or
// has another format is therefore replaced by an empty one.
//
//	key                                 value
//	"format"                            the number of the format
//	"s" view 0x00 hash 0x00             the probe's vector
//	"s" view 0x00 hash 0x00 "d" id      offset (8 bytes), SHA-256 of the text, vector
//
// A vector is a sequence of float32. All numbers are little-endian.

const (
	formatKey = "format"
	format    = "1"
	// recentBytes is the memory for the vectors of Remember.
	recentBytes = 8 << 20
)

var (
	errClosed   = errors.New("it is closed")
	errUnusable = errors.New("its files cannot be used")
)

// Store has the vectors of all views of a node. It is safe for concurrent use.
type Store struct {
	dir   string
	files vfs.FS
	log   *slog.Logger

	opening sync.RWMutex // held for reading while db is used
	db      keyvalue.DB  // nil until it is needed
	closed  bool

	changing sync.Mutex             // held from reading an entry until it is changed
	swept    map[Space]event.Offset // the offset of the last Sweep; guarded by changing

	mu     sync.Mutex
	turns  map[Space]chan struct{}
	recent lru.Cache[recentKey, []float32]
}

// NewStore returns the store in a folder. It does no I/O. on may be nil.
func NewStore(dir string, on *disk.Disk, log *slog.Logger) *Store {
	return &Store{
		dir: dir, files: on.Pebble(vfs.Default), log: log.With("dir", dir),
		swept: map[Space]event.Offset{}, turns: map[Space]chan struct{}{}, recent: lru.New[recentKey, []float32](recentBytes),
	}
}

// Close closes the database, after the calls that use it have returned.
func (s *Store) Close() error {
	s.opening.Lock()
	defer s.opening.Unlock()
	db := s.db
	if s.db, s.closed = nil, true; db == nil {
		return nil
	}
	return db.Close()
}

// exists reports false if nothing was ever stored.
func (s *Store) exists() bool {
	_, err := os.Stat(s.dir)
	return !errors.Is(err, fs.ErrNotExist)
}

// use calls do with the open database. If that is damaged, use calls do again with an empty one.
func (s *Store) use(do func(keyvalue.DB) error) error {
	db, err := s.useOnce(do)
	if pebble.IsCorruptionError(err) || errors.Is(err, errUnusable) {
		if err = s.discard(db, err); err == nil {
			_, err = s.useOnce(do)
		}
	}
	if err != nil {
		return fmt.Errorf("vector store %s: %w", s.dir, err)
	}
	return nil
}

func (s *Store) useOnce(do func(keyvalue.DB) error) (keyvalue.DB, error) {
	s.opening.RLock()
	for s.db == nil {
		s.opening.RUnlock()
		if err := s.open(); err != nil {
			return nil, err
		}
		s.opening.RLock()
	}
	defer s.opening.RUnlock()
	return s.db, do(s.db)
}

func (s *Store) open() error {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.closed {
		return errClosed
	}
	if s.db != nil {
		return nil
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	lock, err := pebble.LockDirectory(s.dir, s.files)
	if err != nil {
		return err
	}
	db, err := keyvalue.Open(s.dir, pebbleOptions(s, lock))
	if _, system := errors.AsType[*fs.PathError](err); err != nil && (!system || errors.Is(err, fs.ErrNotExist)) {
		err = fmt.Errorf("%w: %w", errUnusable, err)
	}
	if err != nil {
		return errors.Join(err, lock.Close())
	}
	if err := errors.Join(lock.Close(), checkFormat(db)); err != nil { // the database holds the lock now
		return errors.Join(err, db.Close())
	}
	s.db = db
	return nil
}

func pebbleOptions(s *Store, lock *pebble.Lock) *pebble.Options {
	opts := &pebble.Options{
		FS: disk.Named(s.files), Lock: lock, Logger: pebbleLogger{s.log}, MemTableSize: 4 << 20, CacheSize: 16 << 20, MaxOpenFiles: 100,
		FormatMajorVersion: pebble.FormatWALSyncChunks,
		EventListener: &pebble.EventListener{DataCorruption: func(info pebble.DataCorruptionInfo) {
			s.log.Warn("vector store is damaged", "file", info.Path, "error", info.Details)
		}},
	}
	for i := range opts.Levels {
		opts.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		opts.Levels[i].Compression = func() *sstable.CompressionProfile { return sstable.NoCompression } // vectors do not shrink
	}
	disk.Forget(opts)
	return opts
}

// checkFormat stores the format in a new database, and refuses any other.
func checkFormat(db keyvalue.DB) error {
	stored, err := get(db, []byte(formatKey))
	switch {
	case err != nil:
		return err
	case stored == nil:
		return db.Set([]byte(formatKey), []byte(format), pebble.Sync)
	case string(stored) != format:
		return fmt.Errorf("%w: they have format %q, and this version reads %s", errUnusable, stored, format)
	}
	return nil
}

// discard removes the files of a database, unless another call has replaced it. db is nil if it could not be opened.
func (s *Store) discard(db keyvalue.DB, why error) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.db != db || s.closed {
		return nil
	}
	if s.db = nil; db != nil {
		why = errors.Join(why, db.Close())
	}
	s.log.Warn("vector store replaced by an empty one; texts are embedded again when their documents are written", "why", why)
	return os.RemoveAll(s.dir)
}

// get returns a copy of a value, or nil.
func get(db keyvalue.DB, key []byte) ([]byte, error) {
	value, closer, err := db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	value = append([]byte{}, value...)
	return value, closer.Close()
}

type pebbleLogger struct{ log *slog.Logger }

func (l pebbleLogger) Infof(format string, args ...any) {
	l.log.Debug("vector store reported", "message", fmt.Sprintf(format, args...))
}

func (l pebbleLogger) Errorf(format string, args ...any) {
	l.log.Error("vector store failed", "message", fmt.Sprintf(format, args...))
}

// Fatalf must not return.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	panic("vector store: " + fmt.Sprintf(format, args...))
}
