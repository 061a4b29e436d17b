package keys

import (
	"crypto/cipher"
	"crypto/rand"
	"fmt"
	"time"
)

// Ref names a key for ever.
type Ref struct {
	Place uint64  `json:"place"`
	ID    [8]byte `json:"id"`
}

// Key is a subject's key. It is safe for concurrent use.
type Key struct {
	Ref
	Made time.Time
	cipher.AEAD
}

// wrapNew returns the content of a place with a new key.
func wrapNew(master cipher.AEAD, of hash, place uint64) (slot, error) {
	var secret [32]byte
	var id [8]byte
	if _, err := rand.Read(secret[:]); err != nil {
		return nil, err
	}
	if _, err := rand.Read(id[:]); err != nil {
		return nil, err
	}
	content := made(id, of, time.Now())
	master.Seal(content[:slotData], nil, secret[:], content.bound(place))
	content.sum()
	return content, nil
}

// unwrap returns the key at a place.
func unwrap(master cipher.AEAD, place uint64, found slot) (*Key, error) {
	secret, err := master.Open(nil, nil, found[slotData:slotEnd], found.bound(place))
	if err != nil {
		return nil, fmt.Errorf("%w: the key at place %d is not what was written", ErrLost, place)
	}
	aead, err := newCipher(secret)
	clear(secret)
	if err != nil {
		return nil, err
	}
	return &Key{Ref{place, found.id()}, found.made(), aead}, nil
}

// remember puts a value into a map of bounded size, in the place of any other.
func remember[K comparable](m map[K]*Key, key K, k *Key, most int) {
	if len(m) >= most {
		for other := range m {
			delete(m, other)
			break
		}
	}
	m[key] = k
}
