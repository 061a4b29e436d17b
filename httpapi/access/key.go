package access

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
)

// KeyPrefix begins every key that NewKey returns, so that scanners for secrets can find it.
const KeyPrefix = "lnt_"

// Key is a principal with the hashes of its credentials. It has several while it is rotated.
type Key struct {
	Principal *Principal
	Hashes    []Hash
}

// Hash is the SHA-256 of a key. A key has 256 random bits, so it needs neither a salt nor a slow function.
type Hash [sha256.Size]byte

// NewKey returns the text of a new random key.
func NewKey() string {
	var random [32]byte
	_, _ = rand.Read(random[:]) // it never returns an error
	return KeyPrefix + hex.EncodeToString(random[:])
}

// HashOf returns the hash of a key's text.
func HashOf(key string) Hash { return sha256.Sum256([]byte(key)) }

// ParseHash reads what String returns. Its error does not repeat the text, which may be the key itself.
func ParseHash(text string) (Hash, error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != sha256.Size {
		return Hash{}, errors.New("want the SHA-256 of a key as 64 hexadecimal digits, and not the key itself")
	}
	return Hash(raw), nil
}

// String returns the hash in hexadecimal.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

var namePattern = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,62}$`)

// CheckName returns an error unless a text can be the name of a key or an issuer.
func CheckName(name string) error {
	switch {
	case !namePattern.MatchString(name):
		return fmt.Errorf("%q is not a valid name; use at most 63 lower-case letters, digits, _ and -, and begin with a letter", name)
	case name == "token":
		return errors.New(`the name "token" is reserved for http.token; choose another one`)
	}
	return nil
}
