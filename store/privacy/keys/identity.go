package keys

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/lanternist/lanternist/internal/disk"
)

// MasterBytes is the length of a master key.
const MasterBytes = 32

// The file "store" is a line of text that says what the folder is, then 16 bytes of identity, then the
// key of the hash, wrapped.
const identityMagic = "lanternist keys 1\n"

const identitySize = len(identityMagic) + 16 + 12 + 32 + 16

// identity has the contents of the file "store".
type identity struct {
	id     [16]byte
	hashes []byte // the key that subjects' names are hashed with
	stored []byte // as in the file
}

// hashOf returns the hash that a subject is found by.
func (n *identity) hashOf(name string) (of hash) {
	mac := hmac.New(sha256.New, n.hashes)
	mac.Write([]byte(name))
	copy(of[:], mac.Sum(nil))
	return of
}

// newCipher returns an AEAD for a key of 32 bytes. Each nonce is random and stands before the sealed text. A key seals
// so few texts that no nonce comes twice.
func newCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// newMaster returns the AEAD of a master key.
func newMaster(key []byte) (cipher.AEAD, error) {
	if len(key) != MasterBytes {
		return nil, fmt.Errorf("the master key has %d bytes, want %d", len(key), MasterBytes)
	}
	return newCipher(key)
}

// readIdentity reads the file. ErrMaster means that the folder's keys were wrapped by another master key.
func readIdentity(dir string, master cipher.AEAD) (identity, error) {
	path := filepath.Join(dir, "store")
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(tablePath(dir, 0)); err == nil {
			return identity{}, fmt.Errorf("%w: %s is missing, but its folder has keys", ErrLost, path)
		}
	}
	if err != nil {
		return identity{}, err
	}
	return parseIdentity(data, master, path, dir)
}

// parseIdentity reads a stored identity. Errors name its place, or that of the keys.
func parseIdentity(data []byte, master cipher.AEAD, place, keys string) (n identity, err error) {
	if len(data) != identitySize || string(data[:len(identityMagic)]) != identityMagic {
		return identity{}, fmt.Errorf("%w: %s is damaged", ErrLost, place)
	}
	n = identity{id: [16]byte(data[len(identityMagic):]), stored: data}
	bound := data[:len(identityMagic)+16]
	if n.hashes, err = master.Open(nil, nil, data[len(bound):], bound); err != nil {
		return identity{}, fmt.Errorf("%w: %s", ErrMaster, keys)
	}
	return n, nil
}

// newIdentity returns a random identity.
func newIdentity(master cipher.AEAD) (identity, error) {
	n := identity{hashes: make([]byte, 32)}
	if _, err := rand.Read(n.id[:]); err != nil {
		return n, err
	}
	if _, err := rand.Read(n.hashes); err != nil {
		return n, err
	}
	bound := append([]byte(identityMagic), n.id[:]...)
	n.stored = append(slices.Clip(bound), master.Seal(nil, nil, n.hashes, bound)...)
	return n, nil
}

// makeIdentity creates the identity of a new folder.
func makeIdentity(d *disk.Disk, dir string, master cipher.AEAD) (identity, error) {
	n, err := newIdentity(master)
	if err != nil {
		return n, err
	}
	return n, writeFile(d, filepath.Join(dir, "store"), func(f *os.File) error {
		_, err := f.WriteAt(n.stored, 0)
		return err
	})
}

// writeFile creates a file with all that fill writes. After an error or a crash, the file is
// complete or does not exist.
func writeFile(d *disk.Disk, path string, fill func(*os.File) error) error {
	temporary := path + ".new"
	err := d.Retry(path, func() error {
		f, err := os.OpenFile(temporary, os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
		if err != nil {
			return err
		}
		if err = fill(f); err == nil {
			err = f.Sync()
		}
		return errors.Join(err, f.Close())
	})
	if err == nil {
		err = os.Rename(temporary, path)
	}
	if err == nil {
		err = disk.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return fmt.Errorf("make %s: %w", path, err)
	}
	return nil
}

// Exist reports whether a folder has been opened for keys before. If it cannot be read, Open returns the reason.
func Exist(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "store"))
	return !errors.Is(err, fs.ErrNotExist)
}
