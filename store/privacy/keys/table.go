package keys

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lanternist/lanternist/internal/disk"
)

const (
	pageSize  = 4096
	pageSlots = pageSize / slotSize
	// firstPages is the number of pages of the first table: 2,048 keys in 256 KiB.
	firstPages = 64
	// maxTables is enough for 700 million keys.
	maxTables = 10
	// A place is the number of the table, and within it that of the slot.
	tableShift = 48
)

// hash is the keyed hash that a subject is found by.
type hash [16]byte

// table is one file of places.
type table struct {
	number int
	pages  uint64
	path   string
	file   *os.File
	dirty  bool // written since it was synced
}

func pagesOf(number int) uint64 { return firstPages << (2 * number) }

func tablePath(dir string, number int) string {
	return filepath.Join(dir, fmt.Sprintf("keys-%02d", number))
}

// openTable opens a table that is there.
func openTable(dir string, number int) (*table, error) {
	t := &table{number: number, pages: pagesOf(number), path: tablePath(dir, number)}
	file, err := os.OpenFile(t.path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	t.file = file
	info, err := file.Stat()
	if err == nil && uint64(info.Size()) != t.pages*pageSize {
		err = fmt.Errorf("%w: %s has %d bytes, want %d", ErrLost, t.path, info.Size(), t.pages*pageSize)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return t, nil
}

// createTable makes a table. It is there, whole, when createTable returns.
func createTable(d *disk.Disk, dir string, number int) (*table, error) {
	path := tablePath(dir, number)
	err := writeFile(d, path, func(f *os.File) error { return f.Truncate(int64(pagesOf(number) * pageSize)) })
	if err != nil {
		return nil, err
	}
	return openTable(dir, number)
}

// page returns the number of the page for a subject.
func (t *table) page(of hash) uint64 { return binary.BigEndian.Uint64(of[:]) % t.pages }

// place returns the place of slot i of a page.
func (t *table) place(page uint64, i int) uint64 {
	return uint64(t.number)<<tableShift | (page*pageSlots + uint64(i))
}

// offset returns where in its file a place begins.
func offset(place uint64) int64 { return int64(place&(1<<tableShift-1)) * slotSize }

// read reads what is at a place, or a whole page.
func (t *table) read(b []byte, at int64) error {
	if _, err := t.file.ReadAt(b, at); err != nil {
		return fmt.Errorf("read %s: %w", t.path, err)
	}
	return nil
}

// write overwrites a place.
func (t *table) write(d *disk.Disk, place uint64, s slot) error {
	t.dirty = true
	_, err := d.WriteAll(t.path, s, func(p []byte, written int) (int, error) {
		return t.file.WriteAt(p, offset(place)+int64(written))
	})
	return err
}

// sync makes durable what was written.
func (t *table) sync(d *disk.Disk) error {
	if !t.dirty {
		return nil
	}
	if err := d.Sync(t.path, t.file.Sync); err != nil {
		return fmt.Errorf("sync %s: %w", t.path, err)
	}
	t.dirty = false
	return nil
}
