package keys

import (
	"cmp"
	"context"
	"crypto/cipher"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/store/control"
)

// SharedConfig configures keys in a control store.
type SharedConfig struct {
	// Control has the keys. Only one process may write to it at a time.
	Control control.Store
	// Master wraps the keys. MasterBytes long.
	Master []byte
	// Folder has the keys that were used until now, or is nil. They are read there until Share has copied them.
	Folder *Store
	// Cache is how many keys are held in memory. Default 16,384.
	Cache int
}

// shared implements a Store on a control store.
type shared struct {
	entries
	stop   context.CancelFunc
	master cipher.AEAD
	cache  *cache

	identity atomic.Pointer[identity] // nil until it was found in the control store
	folder   atomic.Pointer[Store]    // nil after Share

	writing sync.Mutex     // held while a key is made, stored or destroyed
	pending map[hash]draft // at most keysPerWrite; guarded by writing
}

// draft is a key that was made, and may not be stored yet.
type draft struct {
	place   uint64
	content slot
}

// sharedPlace is set in the places of keys that are made in a control store. No folder has such a place.
const sharedPlace = 1 << 63

// OpenShared opens the keys in a control store, without writing. The store's writer must call Share before it makes
// keys. The caller must close the keys, and afterwards the control store and the folder.
//
// While the control store does not answer, errors wrap journal.ErrUnreachable, and the call can be repeated.
func OpenShared(ctx context.Context, cfg SharedConfig) (*Store, error) {
	master, err := newMaster(cfg.Master)
	if err != nil {
		return nil, fmt.Errorf("open keys: %w", err)
	}
	s := &shared{master: master, cache: newCache(cmp.Or(cfg.Cache, defaultCache)), pending: map[hash]draft{}}
	record, _, err := cfg.Control.Get(ctx, Record)
	if err == nil && IsShared(record) {
		err = s.identify(record)
	}
	if err != nil {
		return nil, fmt.Errorf("open keys: %w", err)
	}
	s.folder.Store(cfg.Folder)
	s.control, s.timeout = cfg.Control, requestTimeout
	s.life, s.stop = context.WithCancel(context.Background())
	return &Store{shared: s}, nil
}

// Shared reports whether the keys are in a control store.
func (s *Store) Shared() bool { return s.shared != nil }

// Forget drops the shared keys that are held in memory. Call it after another process has destroyed keys.
func (s *Store) Forget() {
	if s.shared != nil {
		s.shared.cache.clear()
	}
}

// identify checks the master key against a value of Record, and keeps the identity.
func (s *shared) identify(record []byte) error {
	stored, err := storedIdentity(record)
	if err != nil {
		return err
	}
	n, err := parseIdentity(stored, s.master, "entry "+Record+" of the control store", "privacy.keys.key must be the same wherever this deployment runs")
	if err == nil {
		s.identity.Store(&n)
	}
	return err
}

var errNotShared = errors.New("the control store has no keys yet; they are stored when a daemon starts")

// identified returns the identity of the keys. Another process may have stored it after OpenShared.
func (s *shared) identified() (*identity, error) {
	if n := s.identity.Load(); n != nil {
		return n, nil
	}
	record, _, err := s.entries.get(Record)
	if err != nil {
		return nil, err
	}
	if !IsShared(record) {
		return nil, errNotShared
	}
	if err := s.identify(record); err != nil {
		return nil, err
	}
	return s.identity.Load(), nil
}

func (s *shared) id() string {
	if n := s.identity.Load(); n != nil {
		return hex.EncodeToString(n.id[:])
	}
	if folder := s.folder.Load(); folder != nil {
		return folder.ID()
	}
	return ""
}

// close drops the keys that were not stored. Nothing that they have sealed is stored either.
func (s *shared) close() error {
	s.stop()
	s.cache.clear()
	return nil
}

func (s *shared) get(ref Ref) (*Key, error) {
	for {
		k, found, cleared := s.cache.byRef(ref)
		if !found {
			var err error
			if k, err = s.read(ref); err != nil && !errors.Is(err, ErrErased) {
				return nil, err
			}
			if !s.cache.add(ref, k, cleared) {
				continue
			}
		}
		if k == nil {
			return nil, ErrErased
		}
		return k, nil
	}
}

// read returns a stored key.
func (s *shared) read(ref Ref) (*Key, error) {
	content, err := s.at(ref)
	if folder := s.folder.Load(); folder != nil && errors.Is(err, ErrLost) {
		return folder.Get(ref)
	}
	if err != nil {
		return nil, err
	}
	k, err := unwrap(s.master, ref.Place, content)
	if err != nil {
		if _, why := s.identified(); errors.Is(why, ErrMaster) {
			return nil, why
		}
	}
	return k, err
}

func (s *shared) find(name string) (*Key, bool, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	n, err := s.identified()
	if err != nil {
		return nil, false, err
	}
	k, err := s.present(n.hashOf(name))
	return k, k != nil, err
}

// present returns the present key of a subject, or nil. The caller holds writing.
func (s *shared) present(of hash) (*Key, error) {
	if d, ok := s.pending[of]; ok {
		return unwrap(s.master, d.place, d.content)
	}
	ref, found, err := s.subject(of)
	if err != nil || !found {
		return nil, err
	}
	k, err := s.get(ref)
	if errors.Is(err, ErrErased) {
		return nil, nil
	}
	return k, err
}

func (s *shared) of(name string) (*Key, error) {
	if k := s.cache.byName(name); k != nil {
		return k, nil
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	n, err := s.identified()
	if err != nil {
		return nil, err
	}
	of := n.hashOf(name)
	k, err := s.present(of)
	if err == nil && k == nil {
		k, err = s.make(of)
	}
	if err != nil {
		return nil, err
	}
	s.cache.addName(name, k)
	return k, nil
}

// make makes a key, which the next flush stores. The caller holds writing.
func (s *shared) make(of hash) (*Key, error) {
	if len(s.pending) == keysPerWrite {
		if err := s.flush(); err != nil {
			return nil, err
		}
	}
	place := rand.Uint64() | sharedPlace
	content, err := wrapNew(s.master, of, place)
	if err != nil {
		return nil, err
	}
	s.pending[of] = draft{place, content}
	return unwrap(s.master, place, content)
}

func (s *shared) sync() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.flush()
}

// flush stores the new keys with one write. After an error, the next call repeats it. The caller holds writing.
func (s *shared) flush() error {
	if len(s.pending) == 0 {
		return nil
	}
	var ops []control.Op
	for _, d := range s.pending {
		ops = append(ops, storeOps(d.place, d.content)...)
	}
	if err := s.apply(ops); err != nil {
		return err
	}
	clear(s.pending)
	return nil
}

// destroy destroys a key, and reports whether it was there. With evenIfLost, a missing key is marked as destroyed.
func (s *shared) destroy(ref Ref, evenIfLost bool) (was bool, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	defer s.cache.clear() // also after an error, because the write may have succeeded
	if err := s.flush(); err != nil {
		return false, fmt.Errorf("destroy key: %w", err)
	}
	ops := destroyOps(ref)
	content, err := s.at(ref)
	switch {
	case errors.Is(err, ErrErased):
		return false, nil
	case errors.Is(err, ErrLost) && evenIfLost:
	case err != nil:
		return false, fmt.Errorf("destroy key: %w", err)
	default:
		last, _, err := s.subject(content.hash())
		if err != nil {
			return false, fmt.Errorf("destroy key: %w", err)
		}
		if last == ref {
			ops = append(ops, control.Op{Key: subjectEntry(content.hash()), Delete: true})
		}
	}
	if err := s.apply(ops); err != nil {
		return false, fmt.Errorf("destroy key: %w", err)
	}
	return content != nil, nil
}
