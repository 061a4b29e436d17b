package cache

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
)

// generation is one complete copy of a view's documents. It implements sink.Generation.
type generation struct {
	store  *Store
	number int
	record record
	keys   keys
	term   uint64 // of its writes; 0 without a cluster

	// seen is the highest count of writes that Redis has returned. Redis applies commands in order and loses them from
	// the end. So a lower count means that an acknowledged write was lost, and any other count that none was.
	seen atomic.Int64
	// begun is the count when the generation was opened, and acknowledged how many writes of this object Redis has
	// answered since.
	begun        int64
	acknowledged atomic.Int64
	// lost is set when a loss was noticed, or when the generation was opened again. It stays set.
	lost atomic.Bool
	// highest is the newest version handed to Write, or else the first checkpoint that was read.
	highest atomic.Uint64
	// awaited is the checkpoint to wait for before reads are answered again; 0 when there is nothing to wait for.
	awaited atomic.Uint64
	// fillsFrom is the oldest version that a reader may write back. In a cluster, the mirror of a new holder may be behind
	// the checkpoint, and no later event would correct a document of it.
	fillsFrom atomic.Uint64
}

var _ sink.Generation = (*generation)(nil)

// lose records that Redis has lost data, and returns an error that wraps sink.ErrLost.
func (g *generation) lose() error {
	if !g.lost.Swap(true) {
		g.store.client.log.Warn("redis lost data", "view", g.store.view, "generation", g.number)
	}
	return fmt.Errorf("generation %d: %w", g.number, sink.ErrLost)
}

// saw notes a count of writes.
func (g *generation) saw(writes int64) { broadcast.Raise(&g.seen, writes) }

// Checkpoint returns the checkpoint that was saved last. Runners and followers call it regularly, so it also checks
// for evictions.
func (g *generation) Checkpoint(ctx context.Context) (sink.Checkpoint, bool, error) {
	var cp sink.Checkpoint
	if err := g.store.requireWhole(ctx, g.record.Identity, 0); err != nil {
		return cp, false, g.store.classify("read checkpoint", err)
	}
	values, err := g.readUnlessLost(ctx, g.keys.checkpoint)
	if err != nil {
		return cp, false, g.store.classify("read checkpoint", err)
	}
	text, ok := values[0].(string)
	if !ok {
		g.fillsFrom.Store(0)
		return cp, false, nil
	}
	if err := jsonrecord.Decode([]byte(text), jsonrecord.First, &cp); err != nil {
		return cp, false, sink.Fatalf("rebuild the view", "checkpoint of generation %d of %s cannot be read: %.200s", g.number, g.store.view, text)
	}
	if g.term != 0 {
		g.fillsFrom.Store(uint64(cp.Offset))
	}
	if !g.store.peeked.Load() && g.highest.Load() == 0 {
		broadcast.Raise(&g.highest, uint64(cp.Offset)) // the writes of an earlier process can be lost, too
	}
	g.caughtUp(cp.Offset)
	return cp, true, nil
}

// caughtUp is called with a checkpoint that Redis has. Once it covers every event whose documents were lost, reads are
// answered again.
func (g *generation) caughtUp(to event.Offset) {
	if event.Offset(g.awaited.Load()) <= to {
		g.awaited.Store(0)
	}
}

// readUnlessLost reads keys of the generation, and checks in the same step that none of its data was lost.
func (g *generation) readUnlessLost(ctx context.Context, keys ...string) ([]any, error) {
	if g.lost.Load() {
		return nil, g.lose()
	}
	seen := g.seen.Load()
	values, err := commandsOf(g.store.client).MGet(ctx, append([]string{g.keys.identity, g.keys.writes}, keys...)...).Result()
	if err != nil {
		return nil, err
	}
	if writes, ok := parseWrites(values[1]); !ok || values[0] != g.record.Identity || writes < seen {
		return nil, g.lose()
	}
	return values[2:], nil
}

// SaveCheckpoint saves the checkpoint beside the documents.
func (g *generation) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	if g.lost.Load() {
		return g.store.classify("save checkpoint", g.lose())
	}
	text, err := json.Marshal(cp)
	if err != nil {
		return g.store.classify("save checkpoint", err)
	}
	n, err := g.store.runUnder(ctx, g.term, checkpointScript, []string{g.keys.identity, g.keys.writes, g.keys.checkpoint},
		g.record.Identity, g.seen.Load(), text)
	if err != nil {
		return g.store.classify("save checkpoint", g.refused(err))
	}
	if n == scriptLost {
		return g.store.classify("save checkpoint", g.lose())
	}
	g.caughtUp(cp.Offset)
	return nil
}

// IDs visits the ids of all documents. It scans all keys of the Redis node.
func (g *generation) IDs(ctx context.Context, visit func(id string) error) error {
	err := scanKeys(ctx, g.store, g.keys.documents, func(node redis.Cmdable, keys []string) error {
		flags := make([]*redis.StringCmd, len(keys))
		_, err := node.Pipelined(ctx, func(p redis.Pipeliner) error {
			for i, key := range keys {
				flags[i] = p.GetRange(ctx, key, flagAt, flagAt)
			}
			return nil
		})
		if err != nil {
			return g.store.classify("list documents", err)
		}
		for i, key := range keys {
			if flags[i].Val() != string(flagDocument) {
				continue
			}
			if err := visit(key[len(g.keys.documents):]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	// Documents that were lost during the scan, or are on another node, were not visited.
	_, err = g.readUnlessLost(ctx, g.store.absentKey())
	return g.store.classify("list documents", err)
}
