package keys

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// The entries of shared keys in the control store. REF is place and id, and HASH that of a subject, in hexadecimal.
//
//	privacy/keys            {"format": 1, "identity": the file "store" of a folder, in base64}
//	privacy/key/REF         the content of a place, as in a folder
//	privacy/subject/HASH    place and id of the subject's present key, 16 bytes
//	privacy/erased/REF      one byte: the key was destroyed
//
// The mark of a destroyed key is written before the key is deleted. So a reader that finds neither has lost the key.
const (
	// Record is the entry of the control store that identifies the keys. For a folder, it has Store.ID.
	Record = "privacy/keys"

	sharedFormat = 1
)

// sharedRecord is the value of Record for shared keys.
type sharedRecord struct {
	Format   int    `json:"format"`
	Identity []byte `json:"identity"`
}

// IsShared reports whether a value of Record describes keys in the control store.
func IsShared(record []byte) bool { return len(record) > 0 && record[0] == '{' }

// storedIdentity returns the identity in a value of Record.
func storedIdentity(record []byte) ([]byte, error) {
	var r sharedRecord
	err := jsonrecord.Decode(record, sharedFormat, &r)
	if errors.Is(err, jsonrecord.ErrNewer) {
		return nil, fmt.Errorf("entry %s: %w", Record, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: entry %s is damaged: %w", ErrLost, Record, err)
	}
	return r.Identity, nil
}

func keyEntry(ref Ref) string    { return fmt.Sprintf("privacy/key/%016x%x", ref.Place, ref.ID) }
func erasedEntry(ref Ref) string { return fmt.Sprintf("privacy/erased/%016x%x", ref.Place, ref.ID) }
func subjectEntry(of hash) string {
	return fmt.Sprintf("privacy/subject/%x", of[:])
}

// storeOps returns the changes that store a key.
func storeOps(place uint64, content slot) []control.Op {
	ref := Ref{place, content.id()}
	return []control.Op{
		{Key: keyEntry(ref), Value: content},
		{Key: subjectEntry(content.hash()), Value: append(binary.BigEndian.AppendUint64(nil, place), ref.ID[:]...)},
	}
}

// destroyOps returns the changes that destroy a key.
func destroyOps(ref Ref) []control.Op {
	return []control.Op{{Key: erasedEntry(ref), Value: []byte{stateDestroyed}}, {Key: keyEntry(ref), Delete: true}}
}

const (
	// keysPerWrite limits one write. A key takes two changes, and JetStream takes 1,000 in an atomic batch.
	keysPerWrite = 450
	// requestTimeout limits one request, because the methods of a Store have no context.
	requestTimeout = 5 * time.Second
)

// entries reads and writes the entries of keys.
type entries struct {
	control control.Store
	life    context.Context // ends when the keys are closed
	timeout time.Duration
}

// request runs one request. If the servers do not answer in time, the error wraps journal.ErrUnreachable: they also have
// the journal, and its readers and its writer retry after that error.
func (e entries) request(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(e.life, e.timeout)
	defer cancel()
	err := do(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%w: no answer within %v: %w", journal.ErrUnreachable, e.timeout, err)
	}
	return err
}

func (e entries) get(key string) (value []byte, found bool, err error) {
	err = e.request(func(ctx context.Context) (err error) {
		value, found, err = e.control.Get(ctx, key)
		return err
	})
	if err != nil {
		return nil, false, fmt.Errorf("read keys: %w", err)
	}
	return value, found, nil
}

func (e entries) apply(ops []control.Op) error {
	if err := e.request(func(ctx context.Context) error { return control.Apply(ctx, e.control, ops...) }); err != nil {
		return fmt.Errorf("write keys: %w", err)
	}
	return nil
}

// at returns the content of a key's place. The error is ErrErased only if the store has the mark of its destruction.
func (e entries) at(ref Ref) (slot, error) {
	value, found, err := e.get(keyEntry(ref))
	if err != nil {
		return nil, err
	}
	if content := slot(value); found {
		if len(content) != slotSize || content.check() != nil || content.state() != stateKey || content.id() != ref.ID {
			return nil, fmt.Errorf("%w: entry %s of the control store is damaged", ErrLost, keyEntry(ref))
		}
		return content, nil
	}
	if _, found, err = e.get(erasedEntry(ref)); err != nil {
		return nil, err
	}
	if found {
		return nil, ErrErased
	}
	return nil, fmt.Errorf("%w: the control store has no entry %s; restore it together with the journal", ErrLost, keyEntry(ref))
}

// subject returns the name of a subject's last key, and reports whether it has one.
func (e entries) subject(of hash) (Ref, bool, error) {
	value, found, err := e.get(subjectEntry(of))
	if err != nil || !found {
		return Ref{}, false, err
	}
	if len(value) != 16 {
		return Ref{}, false, fmt.Errorf("%w: entry %s of the control store is damaged", ErrLost, subjectEntry(of))
	}
	return Ref{binary.BigEndian.Uint64(value), [8]byte(value[8:])}, true, nil
}
