package cache

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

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
	*session
}

// session is the use of a generation under one term. Its marks are a count of the calls of the write script.
type session = sink.Session[*counts]

// counts has what this process knows of the writes to a generation.
type counts struct {
	// seen is the highest count that Redis has returned. Redis applies commands in order and loses them from the end. So
	// a lower count means that an acknowledged write was lost, and any other count that none was.
	seen atomic.Int64
	// begun is the count at the start of the session, and acknowledged how many writes Redis has answered since.
	begun        int64
	acknowledged atomic.Int64
	// fillsFrom is the oldest version that a reader may write back. The mirror of a new holder may be behind the
	// checkpoint, and no later event would correct a document of it.
	fillsFrom atomic.Uint64
}

var _ sink.Generation = (*generation)(nil)

// lose ends the session, and returns an error that wraps sink.ErrLost.
func (g *generation) lose() error { return fmt.Errorf("generation %d: %w", g.number, g.Lose()) }

// saw notes a count of writes.
func (g *generation) saw(writes int64) { broadcast.Raise(&g.Writes.seen, writes) }

// hasMarks reports whether the values of the keys writes and term belong to a session, and include seen writes.
func hasMarks(s *session, seen int64, writes, term any) bool {
	n, ok := parseWrites(writes)
	return ok && n >= seen && (s.Term == 0 || term == termText(s.Term))
}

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
		g.Writes.fillsFrom.Store(0)
		return cp, false, nil
	}
	if err := jsonrecord.Decode([]byte(text), jsonrecord.First, &cp); err != nil {
		return cp, false, sink.Fatalf("rebuild the view", "checkpoint of generation %d of %s cannot be read: %.200s", g.number, g.store.view, text)
	}
	if g.Term != 0 {
		g.Writes.fillsFrom.Store(uint64(cp.Offset))
	}
	g.Reach(cp)
	return cp, true, nil
}

// readUnlessLost reads keys of the generation, and checks in the same step that none of its data was lost.
func (g *generation) readUnlessLost(ctx context.Context, keys ...string) ([]any, error) {
	if g.Err() != nil {
		return nil, g.lose()
	}
	seen := g.Writes.seen.Load()
	values, err := commandsOf(g.store.client).MGet(ctx, append([]string{g.keys.identity, g.keys.writes, g.store.termKey()}, keys...)...).Result()
	if err != nil {
		return nil, err
	}
	if term, _ := values[2].(string); g.Term != 0 && term > termText(g.Term) {
		return nil, termRefusal(term, g.Term)
	}
	if values[0] != g.record.Identity || !hasMarks(g.session, seen, values[1], values[2]) {
		return nil, g.lose()
	}
	return values[3:], nil
}

// SaveCheckpoint saves the checkpoint beside the documents.
func (g *generation) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	if g.Err() != nil {
		return g.store.classify("save checkpoint", g.lose())
	}
	text, err := json.Marshal(cp)
	if err != nil {
		return g.store.classify("save checkpoint", err)
	}
	g.Sending(cp.Offset)
	n, err := g.store.runUnder(ctx, g.Term, checkpointScript, []string{g.keys.identity, g.keys.writes, g.keys.checkpoint},
		g.record.Identity, g.Writes.seen.Load(), text)
	if err != nil {
		return g.store.classify("save checkpoint", g.refused(err))
	}
	if n == scriptLost {
		return g.store.classify("save checkpoint", g.lose())
	}
	g.Reach(cp)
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
