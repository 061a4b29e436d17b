package erasure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/store/privacy"
)

// Mirror removes deleted rows of the captured tables from the disk. It reports which tables still have data of the
// subject: that is data that the source has now.
type Mirror struct {
	Mirror *mirror.Mirror
	Sealer *privacy.Sealer
	Tables func() []*row.Schema // that are captured
}

// Find implements Eraser.
func (m Mirror) Find(ctx context.Context, who privacy.Subject) (f Found, err error) {
	s, err := m.Mirror.Snapshot(ctx)
	if err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for _, t := range m.Tables() {
		if personal, err := m.Sealer.Personal(t); err != nil || !personal {
			if err != nil {
				return f, err
			}
			continue
		}
		rows := 0
		err := s.Scan(t.OID, nil, func(_ []byte, rec mirror.Record) error {
			says, err := m.Sealer.HasPersonalData(t, rec.Schema, rec.Row, who)
			if says {
				rows++
			}
			return errors.Join(err, ctx.Err())
		})
		if err != nil {
			return f, err
		}
		if rows > 0 {
			f.Left = append(f.Left, fmt.Sprintf("the source still has the data, in %s (rows: %d); delete or change it there, then erase again", t.QualifiedName(), rows))
		}
	}
	return f, nil
}

// purgePatience is how long readers of old files are waited for.
const purgePatience = 30 * time.Second

// Erase implements Eraser.
func (m Mirror) Erase(ctx context.Context, who privacy.Subject) (Found, error) {
	var oids []uint32
	for _, t := range m.Tables() {
		personal, err := m.Sealer.Personal(t)
		if err != nil {
			return Found{}, err
		}
		if personal {
			oids = append(oids, t.OID)
		}
	}
	waiting, cancel := context.WithTimeout(ctx, purgePatience)
	defer cancel()
	err := m.Mirror.Purge(waiting, oids...)
	late := ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded)
	if err != nil && !late {
		return Found{}, err
	}
	f, err := m.Find(ctx, who)
	if late {
		f.Left = append(f.Left, "files with deleted rows are removed when they are no longer read, for example by a view that is being built")
	}
	return f, err
}

// Checkpoints removes copies of the mirror that were not sealed by the present rules. The others can stay: the
// subject's data in them cannot be read without the key.
type Checkpoints struct {
	Keeper *copies.Keeper
	Rules  privacy.Rules
}

func (c Checkpoints) stale(m *copies.Manifest) bool { return m.Sealed.Rules != c.Rules.Name() }

// Find implements Eraser.
func (c Checkpoints) Find(ctx context.Context, _ privacy.Subject) (f Found, err error) {
	list, err := c.Keeper.List(ctx)
	var sealed, open int64
	for _, m := range list.Manifests {
		if c.stale(m) {
			open++
		} else {
			sealed++
		}
	}
	f.Counts = []Count{{"sealed copies", sealed}, {"removed copies", open}}
	return f, err
}

// Erase implements Eraser.
func (c Checkpoints) Erase(ctx context.Context, who privacy.Subject) (Found, error) {
	pruned, err := c.Keeper.Renew(ctx, c.stale)
	if err != nil {
		return Found{}, err
	}
	f, err := c.Find(ctx, who)
	if err == nil {
		f.Counts[1].N = int64(pruned.Checkpoints)
	}
	return f, err
}
