package privacy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// Name returns a name for the rules. Equal rules have the same name.
func (r Rules) Name() string {
	text, _ := json.Marshal(r) //nolint:errchkjson // maps of texts: it cannot fail, and their keys are sorted
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Tables has the captured tables, and all definitions that their rows may have been written
// with. It is *schemas.Registry.
type Tables interface {
	Versions
	mirror.Schemas
}

// Copies seals copies of the mirror with the subjects' keys, as the Sealer does events. So an erasure also covers
// copies that are stored.
type Copies struct {
	Sealer *Sealer
	Tables Tables
	// CacheSize is the memory for a copy that is being sealed, in bytes. Default that of mirror.Config.
	CacheSize int64
}

// Seal seals the rows of a copy that is not open, and returns the tables that may have sealed rows. Nothing of the
// original values is left in the copy's files.
func (c *Copies) Seal(ctx context.Context, dir string) (tables []uint32, err error) {
	if tables, err = c.sealTables(ctx, dir); err != nil {
		return nil, err
	}
	m, err := c.openCopy(dir) // this replaces the manifest, which has keys of the dropped indexes
	if err != nil {
		return nil, err
	}
	return tables, m.Close()
}

func (c *Copies) openCopy(dir string) (*mirror.Mirror, error) {
	return mirror.Open(mirror.Config{Dir: dir, CacheSize: c.CacheSize, Erasable: true}, c.Tables, slog.New(slog.DiscardHandler))
}

// sealTables seals the rows of a copy, and purges the original ones.
func (c *Copies) sealTables(ctx context.Context, dir string) (tables []uint32, err error) {
	m, err := c.openCopy(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.Close()) }()
	for _, t := range m.Tables() {
		holds, err := c.holds(t.OID)
		if err != nil {
			return nil, fmt.Errorf("table %s: %w", t.Name, err)
		}
		if !holds {
			continue
		}
		if err := m.Rewrite(ctx, t.OID, c.seal); err != nil {
			return nil, err
		}
		tables = append(tables, t.OID)
	}
	return tables, m.Purge(ctx, tables...)
}

// seal seals some rows.
func (c *Copies) seal(rows []mirror.Entry) error {
	events := make([]event.Event, len(rows))
	for i, r := range rows {
		events[i] = event.Event{Op: event.Insert, Schema: r.Schema, After: r.Row}
	}
	stored, err := c.Sealer.Seal([]journal.Part{{Events: events}})
	if err != nil {
		return err
	}
	for i := range rows {
		rows[i].Row = stored[0].Events[i].After
	}
	return nil
}

// Open restores the sealed rows of some tables of a copy, without the values that were erased.
func (c *Copies) Open(ctx context.Context, m *mirror.Mirror, tables []uint32) error {
	for _, oid := range tables {
		err := m.Rewrite(ctx, oid, func(rows []mirror.Entry) (err error) {
			for i := range rows {
				if rows[i].Row, err = c.Sealer.open(rows[i].Schema.ID, rows[i].Row); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// holds reports whether rows of any version of a table may have personal data.
func (c *Copies) holds(oid uint32) (bool, error) {
	for _, s := range c.Tables.Versions(oid) {
		plan, err := c.Sealer.plan(s)
		if err != nil || len(plan) > 0 {
			return len(plan) > 0, err
		}
	}
	return false, nil
}
