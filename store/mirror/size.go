package mirror

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/lanternist/lanternist/internal/row"
)

// EstimateSize returns the bytes that some rows of a table and their entries in its indexes take in the files of a
// mirror. It writes such a file in memory.
func EstimateSize(cfg Config, s *row.Schema, rows []row.Row, indexes []Index) (int, error) {
	var all records
	indexes = (&Mirror{cfg: cfg}).combine(indexes)
	for _, r := range rows {
		key, _ := s.AppendKey(nil, r) // the columns of a key are not null
		all.add(spaceKey(spaceRow, s.OID, key), recordHeader, r)
		for i, declared := range indexes {
			ix := &index{Index: declared, ID: uint32(i)}
			if ix.Computed() {
				for entry := range changedEntries(ix, indexedRow{}, indexedRow{ix.origins(s), r, key}) {
					all.add(entry, 0, nil)
				}
			} else if entry, has := appendEntry(nil, ix, ix.origins(s), r, key); has {
				all.add(entry, 0, appendExcerpt(nil, placesOf(ix.Include, s), stored{row: r}))
			}
		}
	}
	// records.sort needs keys with one prefix.
	slices.SortFunc(all.items, func(a, b item) int { return bytes.Compare(all.key(a), all.key(b)) })
	opts := pebbleOptions(cfg.withDefaults(), nil, nil)
	opts.EnsureDefaults()
	var file objstorage.MemObj
	w := sstable.NewWriter(&file, opts.MakeWriterOptions(0, opts.FormatMajorVersion.MaxTableFormat()))
	for _, it := range all.items {
		if w.Set(all.key(it), all.value(it)) != nil {
			_ = w.Close() // it returns the same error, which quotes values
			return 0, errors.New("two rows have the same key")
		}
	}
	err := w.Close()
	return len(file.Data()), err
}
