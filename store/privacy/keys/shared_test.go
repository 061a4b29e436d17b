package keys

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// watched is a control store that counts its writes, and can be made to fail.
type watched struct {
	control.Store
	writes   int
	silent   bool   // requests wait until their context ends
	failAt   int    // the write with this number fails, although it is stored
	afterGet func() // is called once; may be nil
}

var errAnswerLost = errors.New("the answer was lost")

func (w *watched) Get(ctx context.Context, key string) ([]byte, bool, error) {
	if w.silent {
		<-ctx.Done()
		return nil, false, ctx.Err()
	}
	value, found, err := w.Store.Get(ctx, key)
	if f := w.afterGet; f != nil {
		w.afterGet = nil
		f()
	}
	return value, found, err
}

func (w *watched) Apply(ctx context.Context, ops []control.Op) error {
	if w.silent {
		<-ctx.Done()
		return ctx.Err()
	}
	err := control.Apply(ctx, w.Store, ops...)
	if w.writes++; w.writes == w.failAt {
		return errAnswerLost
	}
	return err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newControl(t *testing.T) *watched {
	t.Helper()
	kv, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	must(t, err)
	t.Cleanup(func() { must(t, kv.Close()) })
	return &watched{Store: kv}
}

// reader opens the shared keys as a follower does.
func reader(t *testing.T, kv control.Store, folder *Store) *Store {
	t.Helper()
	s, err := OpenShared(t.Context(), SharedConfig{Control: kv, Master: master, Folder: folder, Cache: 8})
	must(t, err)
	s.shared.timeout = time.Hour // only a silent store may time out
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

// writer opens the shared keys as the leader does.
func writer(t *testing.T, kv control.Store) *Store {
	t.Helper()
	s := reader(t, kv, nil)
	_, err := s.Share(t.Context())
	must(t, err)
	return s
}

// opens fails the test unless a store has a key.
func opens(t *testing.T, s *Store, k *Key) {
	t.Helper()
	found, err := s.Get(k.Ref)
	must(t, err)
	_, err = found.Open(nil, nil, k.Seal(nil, nil, []byte("text"), nil), nil)
	must(t, err)
}

func wantError(t *testing.T, s *Store, ref Ref, want error) {
	t.Helper()
	if _, err := s.Get(ref); !errors.Is(err, want) {
		t.Fatalf("got %v, want: %v", err, want)
	}
}

func TestSharedKeysAreWrittenTogether(t *testing.T) {
	kv := newControl(t)
	follower := reader(t, kv, nil) // before the keys exist
	leader := writer(t, kv)
	for _, c := range []struct{ subjects, writes int }{{keysPerWrite, 1}, {keysPerWrite, 0}, {2*keysPerWrite + 1, 2}} {
		kv.writes = 0
		var made []*Key
		for i := range 2 * c.subjects { // each comes again after it has left the cache
			k, err := leader.Of(fmt.Append(nil, i%c.subjects))
			must(t, err)
			if made = append(made, k); k.Ref != made[i%c.subjects].Ref {
				t.Fatalf("subject %d has two keys", i%c.subjects)
			}
		}
		must(t, leader.Sync())
		if kv.writes != c.writes {
			t.Errorf("%d writes for %d subjects, want %d", kv.writes, c.subjects, c.writes)
		}
		for _, k := range made {
			opens(t, follower, k)
		}
	}
	if a, b := len(follower.shared.cache.refs), len(leader.shared.cache.names); a > 8 || b > 8 {
		t.Errorf("the caches have %d and %d keys, want at most 8", a, b)
	}
}

func TestSharedKeyIsDestroyed(t *testing.T) {
	kv := newControl(t)
	leader, follower := writer(t, kv), reader(t, kv, nil)
	ann, bob := keyOf(t, leader, "ann"), keyOf(t, leader, "bob")
	opens(t, follower, ann)
	for _, want := range []bool{true, false} {
		if was, err := leader.Destroy(ann.Ref); was != want || err != nil {
			t.Fatalf("destroyed: %t, %v; want %t", was, err, want)
		}
	}
	follower.Forget()
	for _, s := range []*Store{leader, follower, reader(t, kv, nil)} {
		wantError(t, s, ann.Ref, ErrErased)
		wantError(t, s, Ref{Place: 7}, ErrLost)
		opens(t, s, bob)
		if _, found, err := s.Find("ann"); found || err != nil {
			t.Errorf("she has a key: %t, %v", found, err)
		}
	}
	entries := map[string]int{}
	must(t, control.ListKeys(t.Context(), kv, "privacy/", func(key string) error {
		entries[strings.Split(key, "/")[1]]++
		return nil
	}))
	if got := fmt.Sprint(entries); got != "map[erased:1 key:1 keys:1 subject:1]" {
		t.Errorf("the entries are %s", got)
	}
	next := keyOf(t, leader, "ann")
	_, err := leader.DestroyAgain(ann.Ref)
	must(t, err)
	if next.Ref == ann.Ref || keyOf(t, writer(t, kv), "ann").Ref != next.Ref {
		t.Error("her next key is not a new one that lasts")
	}
}

// A key that was read just before its destruction must not stay in the cache.
func TestSharedKeyIsDestroyedWhileItIsRead(t *testing.T) {
	kv := newControl(t)
	leader, follower := writer(t, kv), reader(t, kv, nil)
	ann := keyOf(t, leader, "ann")
	kv.afterGet = func() {
		_, err := leader.Destroy(ann.Ref)
		must(t, err)
		follower.Forget()
	}
	wantError(t, follower, ann.Ref, ErrErased)
}

func TestSilentStoreIsNoErasure(t *testing.T) {
	kv := newControl(t)
	leader, follower := writer(t, kv), reader(t, kv, nil)
	ann := keyOf(t, leader, "ann")
	bob, err := leader.Of([]byte("bob"))
	must(t, err)

	kv.silent, leader.shared.timeout, follower.shared.timeout = true, time.Millisecond, time.Millisecond
	_, getErr := follower.Get(ann.Ref)
	_, ofErr := leader.Of([]byte("cid"))
	_, _, findErr := follower.Find("ann")
	_, destroyErr := leader.DestroyAgain(ann.Ref)
	for i, err := range []error{getErr, ofErr, findErr, destroyErr, leader.Sync()} {
		if !errors.Is(err, journal.ErrUnreachable) || errors.Is(err, ErrErased) || errors.Is(err, ErrLost) {
			t.Errorf("call %d: %v", i, err)
		}
	}

	kv.silent, leader.shared.timeout, follower.shared.timeout = false, time.Hour, time.Hour
	kv.failAt = kv.writes + 1
	if err := leader.Sync(); !errors.Is(err, errAnswerLost) {
		t.Fatal(err)
	}
	if keyOf(t, leader, "bob").Ref != bob.Ref {
		t.Error("he has another key after the failed writes")
	}
	opens(t, follower, ann)
	opens(t, follower, bob)
}

func TestSharedKeysAreChecked(t *testing.T) {
	kv := newControl(t)
	other := SharedConfig{Control: kv, Master: bytes.Repeat([]byte("x"), MasterBytes)}
	early, err := OpenShared(t.Context(), other)
	must(t, err)
	defer early.Close()
	ann := keyOf(t, writer(t, kv), "ann")
	wantError(t, early, ann.Ref, ErrMaster)
	if _, err := early.Share(t.Context()); !errors.Is(err, ErrMaster) {
		t.Errorf("a writer with another master key: %v", err)
	}
	if _, err := OpenShared(t.Context(), other); !errors.Is(err, ErrMaster) {
		t.Errorf("a reader with another master key: %v", err)
	}
	must(t, kv.Put(t.Context(), keyEntry(ann.Ref), []byte("short")))
	wantError(t, reader(t, kv, nil), ann.Ref, ErrLost)
	must(t, kv.Put(t.Context(), Record, []byte(`{"format":2,"identity":{}}`)))
	if _, err := OpenShared(t.Context(), other); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("a newer format: %v", err)
	}
}

func TestFolderIsShared(t *testing.T) {
	kv, folder := newControl(t), open(t, t.TempDir())
	var made []*Key
	for i := range 3000 { // more than the first table has room for
		k, err := folder.Of(fmt.Append(nil, i))
		must(t, err)
		made = append(made, k)
	}
	_, err := folder.Destroy(made[0].Ref)
	must(t, err)
	never := Ref{Place: 5, ID: [8]byte{1}} // the folder is older than this key
	_, err = folder.DestroyAgain(never)
	must(t, err)
	must(t, kv.Put(t.Context(), Record, []byte(folder.ID())))
	for _, wrong := range []*Store{nil, open(t, t.TempDir())} {
		if _, err := reader(t, kv, wrong).Share(t.Context()); !errors.Is(err, ErrLost) {
			t.Fatalf("shared without the folder: %v", err)
		}
	}

	s := reader(t, kv, folder)
	opens(t, s, made[1])
	kv.failAt = 2
	if _, err := s.Share(t.Context()); !errors.Is(err, errAnswerLost) {
		t.Fatal(err)
	}
	for _, want := range []int{len(made) - 1, 0} {
		if n, err := s.Share(t.Context()); n != want || err != nil {
			t.Fatalf("%d keys copied, %v; want %d", n, err, want)
		}
	}
	s = writer(t, kv)
	wantError(t, s, made[0].Ref, ErrErased)
	wantError(t, s, never, ErrErased)
	for i, k := range made {
		if now := keyOf(t, s, fmt.Sprint(i)); (now.Ref == k.Ref) != (i > 0) {
			t.Fatalf("subject %d has key %v, and had %v", i, now.Ref, k.Ref)
		}
	}
	if opens(t, s, made[1]); s.ID() != folder.ID() {
		t.Errorf("the keys are %s, and were %s", s.ID(), folder.ID())
	}
}
