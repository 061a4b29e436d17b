package projectors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// copyBatch is how many documents UpgradeFilled reads and writes at once.
const copyBatch = 100

// UpgradeFilled copies the documents that an earlier version's Fill has written into a new generation, unless the live
// generation is current. Their rows may no longer exist, so nothing is composed. The old generation is removed only
// after the new one has all documents. After an error the call can be repeated. The error is Permanent if the sink
// refuses a document.
func UpgradeFilled(ctx context.Context, cfg Config, view *views.View, store sink.Store) error {
	defer store.Leave()
	if err := sink.Fence(ctx, store, cfg.Lease); err != nil {
		return err
	}
	infos, err := store.Generations(ctx)
	live := liveOf(infos)
	if err != nil || live.Number == 0 { // without a live generation, reads report that the sink has lost the view
		return err
	}
	current, err := store.HasLayout(ctx, live.Number)
	if err != nil {
		return err
	}
	if !current || live.Hash != view.Hash() || live.Binding != view.Binding() {
		next := cfg.newInfo(view)
		next.Number, next.Epoch, next.Deployment = live.Number+1, live.Epoch, live.Deployment
		if err := copyGeneration(ctx, view, store, live, next); err != nil {
			return fmt.Errorf("copy generation %d: %w", live.Number, err)
		}
		live = next
	}
	for _, info := range infos {
		if info.Number != live.Number {
			err = errors.Join(err, store.Retire(ctx, info.Number))
		}
	}
	return err
}

// copyGeneration creates a generation with the documents and the checkpoint of another, and promotes it.
func copyGeneration(ctx context.Context, view *views.View, store sink.Store, live, next sink.Info) error {
	from, err := store.Open(ctx, live.Number)
	if err != nil {
		return err
	}
	cp, _, err := from.Checkpoint(ctx)
	if err != nil {
		return err
	}
	to, err := store.Create(ctx, next)
	if err != nil {
		return err
	}
	var ids []string
	if err := from.IDs(ctx, func(id string) error { ids = append(ids, id); return nil }); err != nil {
		return err
	}
	for batch := range slices.Chunk(ids, copyBatch) {
		if err := copyDocuments(ctx, view, from, to, cp.Offset, batch); err != nil {
			return err
		}
	}
	if err := to.SaveCheckpoint(ctx, cp); err != nil {
		return err
	}
	return store.Promote(ctx, next.Number)
}

func copyDocuments(ctx context.Context, view *views.View, from, to sink.Generation, version event.Offset, ids []string) error {
	held, err := from.Documents(ctx, ids)
	if err != nil {
		return err
	}
	docs := make([]views.Document, len(ids))
	for i, id := range ids {
		docs[i] = views.Document{ID: id, Body: held[i].Body, Lookups: view.StoredLookups(held[i].LookupNames, held[i].Lookups)}
	}
	failures, err := to.Write(ctx, version, docs)
	if err == nil && len(failures) > 0 {
		return fmt.Errorf("document %s: %w", ids[failures[0].Index], failures[0].Err)
	}
	return err
}
