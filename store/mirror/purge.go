package mirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/internal/keyvalue"
)

// Purge removes deleted rows, and the old versions of overwritten ones, from the disk. It covers everything in these
// tables that was committed before the call, and all tables and indexes that were dropped. It rewrites their files while
// batches and readers continue, and waits for snapshots and builds of indexes that were begun before.
// The mirror must be Erasable.
//
// Pebble's manifest keeps the first and the last key of each deleted file, and so a few values of indexed or summarized
// columns, until the mirror is opened again.
func (m *Mirror) Purge(ctx context.Context, oids ...uint32) error {
	release, err := m.excludeFillings(ctx) // the files of a running filling can contain the old values
	if err != nil {
		return fmt.Errorf("mirror: wait for an index: %w", err)
	}
	release()
	var otherTables, otherIndexes []uint32
	for _, t := range m.Tables() {
		if !slices.Contains(oids, t.OID) {
			otherTables = append(otherTables, t.OID)
		}
	}
	for _, ix := range m.declared.Load().Indexes {
		if slices.Contains(otherTables, ix.OID) {
			otherIndexes = append(otherIndexes, ix.ID)
		}
	}
	ranges := slices.Concat(rangesExcept(spaceRow, otherTables), rangesExcept(spaceUnfilled, otherTables), rangesExcept(spaceIndex, otherIndexes),
		rangesExcept(spaceSummary, otherTables))
	if err := disk.Purge(ctx, keyvalue.Pebble(m.db), m.cfg.fs, m.cfg.Dir, ranges...); err != nil {
		return fmt.Errorf("mirror: %w", err)
	}
	return m.purgeScratch(ctx, oids)
}

// removeOldManifests deletes the old manifests that Pebble keeps for debugging. Pebble starts a new one when it opens.
func removeOldManifests(cfg Config) error {
	current, err := pebble.Peek(cfg.Dir, cfg.fs)
	if err != nil {
		return err
	}
	names, err := cfg.fs.List(cfg.Dir)
	if err != nil {
		return err
	}
	number := func(name string) (n uint64, ok bool) {
		digits, ok := strings.CutPrefix(cfg.fs.PathBase(name), "MANIFEST-")
		n, err := strconv.ParseUint(digits, 10, 64)
		return n, ok && err == nil
	}
	newest, _ := number(current.ManifestFilename)
	for _, name := range names {
		if n, ok := number(name); ok && n < newest {
			if err := cfg.fs.Remove(cfg.fs.PathJoin(cfg.Dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// rangesExcept returns the ranges that cover a space without the keys of some numbers.
func rangesExcept(s space, numbers []uint32) (ranges []disk.Range) {
	from := []byte{byte(s)}
	for _, n := range slices.Sorted(slices.Values(numbers)) {
		lower, upper := bounds(s, n)
		if slices.Compare(from, lower) < 0 {
			ranges = append(ranges, disk.Range{From: from, To: lower})
		}
		from = upper
	}
	if end := []byte{byte(s) + 1}; slices.Compare(from, end) < 0 {
		ranges = append(ranges, disk.Range{From: from, To: end})
	}
	return ranges
}
