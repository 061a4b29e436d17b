package callers

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"

	accessrules "github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// keyRules is the prefix of the control store's keys that have the rules of a view's present and earlier definitions.
const keyRules = "deployment/rules/"

const rulesFormat = 1

// storedRules is the value of such a key.
type storedRules struct {
	Format   int                   `json:"format"`
	Versions []accessrules.Version `json:"versions"`
}

// LoadVersions adds the stored rules of earlier definitions to the policies.
func (a *Control) LoadVersions(ctx context.Context, store control.Store) error {
	stored := map[string][]accessrules.Version{}
	err := jsonrecord.Each(ctx, store, keyRules, rulesFormat, func(view string, s *storedRules) error {
		stored[view] = s.Versions
		return nil
	})
	if err != nil {
		return fmt.Errorf("read earlier access rules: %w", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	next := maps.Clone(*a.rules.Load())
	for view, p := range next {
		next[view] = p.With(stored[view])
	}
	a.rules.Store(&next)
	return nil
}

// StoreVersions stores the rules of all policies, and deletes those of other views.
func (a *Control) StoreVersions(ctx context.Context, store control.Store) error {
	stored := map[string][]byte{}
	err := store.List(ctx, keyRules, func(key string, value []byte) error {
		stored[key] = bytes.Clone(value)
		return nil
	})
	if err != nil {
		return fmt.Errorf("read earlier access rules: %w", err)
	}
	for view, p := range *a.rules.Load() {
		text, err := json.Marshal(storedRules{Format: rulesFormat, Versions: p.Versions()})
		if err == nil && !bytes.Equal(text, stored[keyRules+view]) {
			err = store.Put(ctx, keyRules+view, text)
		}
		if err != nil {
			return fmt.Errorf("store the access rules of view %s: %w", view, err)
		}
		delete(stored, keyRules+view)
	}
	for key := range stored {
		if err := store.Delete(ctx, key); err != nil {
			return fmt.Errorf("delete %s: %w", key, err)
		}
	}
	return nil
}
