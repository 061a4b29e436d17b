package copies

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/blob"
)

// Renew removes the stale copies at once and for good. If there are any, it first makes a new copy, so that there is
// always one to begin with. It waits for a copy that is being made. It returns what was removed.
func (k *Keeper) Renew(ctx context.Context, stale func(*Manifest) bool) (Pruned, error) {
	k.making.Lock()
	defer k.making.Unlock()
	list, err := k.store.List(ctx)
	if err != nil {
		return Pruned{}, err
	}
	if slices.ContainsFunc(list.Manifests, stale) {
		if _, err := k.make(ctx, nil); err != nil {
			return Pruned{}, err
		}
	}
	return k.store.Discard(ctx, stale)
}

// Between runs f while no copy is being made. It waits for one that is.
func (k *Keeper) Between(f func() error) error {
	k.making.Lock()
	defer k.making.Unlock()
	return f()
}

// Discard removes copies, and at once all objects that no other copy names. It also removes copies that Prune has
// removed and the store still remembers. No Put may run meanwhile: it could rely on an object that Discard removes.
func (s *Store) Discard(ctx context.Context, gone func(*Manifest) bool) (pruned Pruned, err error) {
	if s, err = s.at(ctx); err != nil {
		return pruned, fmt.Errorf("remove mirror checkpoints: %w", err)
	}
	if pruned, err = s.discard(ctx, gone); err != nil {
		return pruned, fmt.Errorf("remove mirror checkpoints: %w", err)
	}
	return pruned, nil
}

func (s *Store) discard(ctx context.Context, gone func(*Manifest) bool) (pruned Pruned, err error) {
	there, err := s.list(ctx, s.manifests())
	if err != nil {
		return pruned, err
	}
	named := map[string]bool{}
	for _, m := range there.Manifests {
		if gone(m) {
			if err := s.remove(ctx, m); err != nil {
				return pruned, err
			}
			pruned.Checkpoints++
		} else {
			s.names(m, named)
		}
	}
	before, err := s.list(ctx, s.removed())
	if err != nil {
		return pruned, err
	}
	for _, m := range before.Manifests {
		if !gone(m) {
			s.names(m, named)
		}
	}
	if damaged := append(there.Damaged, before.Damaged...); len(damaged) > 0 {
		return pruned, fmt.Errorf("contents are kept: %w", damaged[0])
	}
	err = s.visit(ctx, s.objects(), func(o *blob.ListObject) error {
		if named[o.Key] {
			return nil
		}
		pruned.Objects++
		pruned.Bytes += o.Size
		return s.delete(ctx, o.Key)
	})
	for _, m := range before.Manifests {
		if err == nil && gone(m) {
			err = s.delete(ctx, s.removed()+m.name)
		}
	}
	return pruned, err
}

// names adds the objects that a copy consists of.
func (s *Store) names(m *Manifest, named map[string]bool) {
	for _, f := range m.Files {
		named[s.object(f.SHA256)] = true
	}
}
