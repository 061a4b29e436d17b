package mirror

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
)

// scratchDir is the folder of the scratch mirror within loadingDir, which Open removes.
const scratchDir = "scratch"

// The memory of the scratch mirror, in bytes. It is loaded in bulk and read once.
const scratchCache, scratchMemTable = 16 << 20, 4 << 20

// OpenScratch opens an empty mirror in a folder of m, for tables that are compared with those of m. There is one at a
// time. Purge covers it, and a restart removes it.
func (m *Mirror) OpenScratch() (*Mirror, error) {
	m.scratchMu.Lock()
	defer m.scratchMu.Unlock()
	cfg := m.given
	cfg.Dir, cfg.CacheSize, cfg.MemTableSize = m.cfg.fs.PathJoin(m.filesDir, scratchDir), scratchCache, scratchMemTable
	if m.scratch != nil {
		return nil, fmt.Errorf("%w: %s", ErrLocked, cfg.Dir)
	}
	if err := m.cfg.fs.RemoveAll(cfg.Dir); err != nil {
		return nil, fmt.Errorf("remove the last scratch mirror: %w", err)
	}
	var err error
	m.scratch, err = Open(cfg, m.schemas, slog.New(slog.DiscardHandler))
	return m.scratch, err
}

// RemoveScratch closes and deletes the mirror that OpenScratch has returned.
func (m *Mirror) RemoveScratch() error {
	m.scratchMu.Lock()
	defer m.scratchMu.Unlock()
	s := m.scratch
	if s == nil {
		return nil
	}
	m.scratch = nil
	return errors.Join(s.Close(), m.cfg.fs.RemoveAll(s.cfg.Dir))
}

// purgeScratch is Purge for the scratch mirror, if there is one.
func (m *Mirror) purgeScratch(ctx context.Context, oids []uint32) error {
	m.scratchMu.Lock()
	defer m.scratchMu.Unlock()
	if m.scratch == nil {
		return nil
	}
	return m.scratch.Purge(ctx, oids...)
}
