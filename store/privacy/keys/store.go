package keys

import (
	"cmp"
	"crypto/cipher"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/lanternist/lanternist/internal/disk"
)

var (
	// ErrErased means that a key was destroyed on purpose: what it sealed cannot be read any more.
	ErrErased = errors.New("the key was destroyed")
	// ErrLost means that a key is missing and was not destroyed: the folder is not the one that it was made in, or is
	// an older copy of that.
	ErrLost = errors.New("a key is missing, but was not destroyed")
	// ErrMaster means that the keys were wrapped by another master key.
	ErrMaster = errors.New("the keys were encrypted with another master key")
	// ErrLocked means that another process has the folder open.
	ErrLocked = errors.New("the keys are in use")
)

// Config says where keys are.
type Config struct {
	// Dir is the folder. It is made when it is not there.
	Dir string
	// Master wraps the keys. MasterBytes long.
	Master []byte
	// Disk waits while the disk is full. May be nil.
	Disk *disk.Disk
	// Cache is how many keys are held in memory. Default 16,384, which take about 20 MiB.
	Cache int
}

// defaultCache is the default of Config.Cache.
const defaultCache = 16 << 10

// Store is an open folder of keys, or the keys in a control store; see OpenShared. It is safe for concurrent use.
type Store struct {
	shared *shared // if it is set, the other fields are not used

	cfg    Config
	master cipher.AEAD
	identity
	lock io.Closer

	mu     sync.Mutex
	tables []*table
	page   [pageSize]byte
	names  map[string]*Key // of subjects, those used lately
	refs   map[Ref]*Key    // the same for reading; nil: destroyed
	gone   map[Ref]bool    // destroyed, though the folder does not know it: it is an older copy
	broken error           // a key may be in use that is not durable
}

// Open opens the folder, or makes a new one. Close it.
func Open(cfg Config) (_ *Store, err error) {
	cfg.Cache = cmp.Or(cfg.Cache, defaultCache)
	s := &Store{cfg: cfg, names: map[string]*Key{}, refs: map[Ref]*Key{}, gone: map[Ref]bool{}}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("open keys %s: %w", cfg.Dir, err), s.Close())
		}
	}()
	if s.master, err = newMaster(cfg.Master); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	if s.lock, err = vfs.Default.Lock(filepath.Join(cfg.Dir, "LOCK")); err != nil {
		return nil, fmt.Errorf("%w: is another lanternist running? (%w)", ErrLocked, err)
	}
	if s.identity, err = readIdentity(cfg.Dir, s.master); errors.Is(err, fs.ErrNotExist) {
		s.identity, err = makeIdentity(cfg.Disk, cfg.Dir, s.master)
	}
	if err != nil {
		return nil, err
	}
	for number := range maxTables {
		t, err := openTable(cfg.Dir, number)
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err != nil {
			return nil, err
		}
		s.tables = append(s.tables, t)
	}
	return s, nil
}

// ID returns the folder's identity.
func (s *Store) ID() string {
	if s.shared != nil {
		return s.shared.id()
	}
	return hex.EncodeToString(s.id[:])
}

// Close releases the folder.
func (s *Store) Close() error {
	if s.shared != nil {
		return s.shared.close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, t := range s.tables {
		errs = append(errs, t.sync(s.cfg.Disk), t.file.Close())
	}
	if s.tables = nil; s.lock != nil {
		errs = append(errs, s.lock.Close())
		s.lock = nil
	}
	s.broken = fs.ErrClosed
	return errors.Join(errs...)
}

// Of returns the key of a subject, and makes one if there is none. What it seals may be stored after the next Sync.
func (s *Store) Of(name []byte) (*Key, error) {
	if s.shared != nil {
		return s.shared.of(string(name))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.broken != nil {
		return nil, s.broken
	}
	if k := s.names[string(name)]; k != nil {
		return k, nil
	}
	of := s.hashOf(string(name))
	place, found, err := s.find(of)
	if err != nil {
		return nil, err
	}
	var k *Key
	if found == nil {
		k, err = s.make(of, place)
	} else {
		k, err = unwrap(s.master, place, found)
	}
	if err != nil {
		return nil, err
	}
	remember(s.names, string(name), k, s.cfg.Cache)
	remember(s.refs, k.Ref, k, s.cfg.Cache)
	return k, nil
}

// noPlace means that all pages are full.
const noPlace = ^uint64(0)

// find looks for a subject's key: where it is, and what is there; or, with nil, the place for a new one.
func (s *Store) find(of hash) (uint64, slot, error) {
	free := noPlace
	for _, t := range s.tables {
		page := t.page(of)
		if err := t.read(s.page[:], int64(page*pageSize)); err != nil {
			return 0, nil, err
		}
		for i := range pageSlots {
			at, found := t.place(page, i), slot(s.page[i*slotSize:(i+1)*slotSize])
			if err := found.check(); err != nil {
				return 0, nil, fmt.Errorf("%w: place %d of %s: %w", ErrLost, at, t.path, err)
			}
			switch {
			case found.state() == stateKey && found.hash() == of:
				return at, found, nil
			case found.state() == stateFree && free == noPlace:
				free = at
			}
		}
	}
	return free, nil, nil
}

// make makes a key at a free place.
func (s *Store) make(of hash, place uint64) (*Key, error) {
	if place == noPlace {
		if len(s.tables) == maxTables {
			return nil, errors.New("there is no room for another key")
		}
		t, err := createTable(s.cfg.Disk, s.cfg.Dir, len(s.tables))
		if err != nil {
			return nil, err
		}
		s.tables = append(s.tables, t)
		place = t.place(t.page(of), 0)
	}
	content, err := wrapNew(s.master, of, place)
	if err != nil {
		return nil, err
	}
	if err := s.tables[place>>tableShift].write(s.cfg.Disk, place, content); err != nil {
		s.broken = err
		return nil, err
	}
	return unwrap(s.master, place, content)
}

// Sync makes the keys durable that were made.
func (s *Store) Sync() error {
	if s.shared != nil {
		return s.shared.sync()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.broken != nil {
		return s.broken
	}
	for _, t := range s.tables {
		if err := t.sync(s.cfg.Disk); err != nil {
			s.broken = err
			return err
		}
	}
	return nil
}

// Get returns a key that something was sealed with. The error is ErrErased if the key was destroyed, and ErrLost if it
// is missing for another reason.
func (s *Store) Get(ref Ref) (*Key, error) {
	if s.shared != nil {
		return s.shared.get(ref)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if k, ok := s.refs[ref]; ok {
		if k == nil {
			return nil, ErrErased
		}
		return k, nil
	}
	if s.gone[ref] {
		return nil, ErrErased
	}
	found, err := s.at(ref)
	if err != nil {
		return nil, err
	}
	var k *Key
	if found.state() == stateKey {
		if k, err = unwrap(s.master, ref.Place, found); err != nil {
			return nil, err
		}
	}
	remember(s.refs, ref, k, s.cfg.Cache)
	if k == nil {
		return nil, ErrErased
	}
	return k, nil
}

// at returns the content of the place of a key, whether the key was destroyed or not.
func (s *Store) at(ref Ref) (slot, error) {
	number := ref.Place >> tableShift
	if number >= uint64(len(s.tables)) || uint64(offset(ref.Place)) >= s.tables[number].pages*pageSize {
		return nil, fmt.Errorf("%w: place %d of %s", ErrLost, ref.Place, s.cfg.Dir)
	}
	found := make(slot, slotSize)
	if err := s.tables[number].read(found, offset(ref.Place)); err != nil {
		return nil, err
	}
	if err := found.check(); err != nil {
		return nil, fmt.Errorf("%w: place %d of %s: %w", ErrLost, ref.Place, s.cfg.Dir, err)
	}
	if found.state() == stateFree || found.id() != ref.ID {
		return nil, fmt.Errorf("%w: place %d of %s", ErrLost, ref.Place, s.cfg.Dir)
	}
	return found, nil
}

// Find returns the present key of a subject, and reports whether there is one.
func (s *Store) Find(name string) (*Key, bool, error) {
	if s.shared != nil {
		return s.shared.find(name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	place, found, err := s.find(s.hashOf(name))
	if err != nil || found == nil {
		return nil, false, err
	}
	k, err := unwrap(s.master, place, found)
	return k, err == nil, err
}

// Destroy overwrites a key. It is gone from the disk when Destroy returns. Destroy reports false
// if the key was gone before.
func (s *Store) Destroy(ref Ref) (bool, error) {
	if s.shared != nil {
		return s.shared.destroy(ref, false)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	found, err := s.at(ref)
	if err != nil {
		return false, fmt.Errorf("destroy key: %w", err)
	}
	was := found.state() == stateKey
	t := s.tables[ref.Place>>tableShift]
	if was {
		err = t.write(s.cfg.Disk, ref.Place, destroyed(ref.ID))
	}
	t.dirty = true // an earlier attempt may have written and not synced
	if err == nil {
		err = t.sync(s.cfg.Disk)
	}
	if err != nil {
		return false, fmt.Errorf("destroy key: %w", err)
	}
	for name, k := range s.names {
		if k.Ref == ref {
			delete(s.names, name)
		}
	}
	delete(s.refs, ref)
	return was, nil
}

// DestroyAgain makes sure that a destroyed key stays destroyed, also in an older copy of the folder. Such a copy may
// still have the key, or may never have had it. DestroyAgain reports whether the key was there.
func (s *Store) DestroyAgain(ref Ref) (bool, error) {
	if s.shared != nil {
		return s.shared.destroy(ref, true)
	}
	was, err := s.Destroy(ref)
	if errors.Is(err, ErrLost) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.gone[ref] = true
		return false, nil
	}
	return was, err
}
