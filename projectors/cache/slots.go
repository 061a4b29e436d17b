package cache

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/views/query"
)

// absentKey returns a key that never exists. While a cluster moves the view's slot, both nodes refuse a command that has
// this key and another one. A script that derives keys must declare it, or it would miss those on the other node.
func (s *Store) absentKey() string { return s.key + "absent" }

// isMigrating reports whether a cluster has refused a command because its keys are not all on one node.
func isMigrating(err error) bool { return redis.HasErrorPrefix(err, "TRYAGAIN") }

// readKeys is MGET. While the slot is moved, it reads the keys one by one, so those that validate the others come last.
func (s *Store) readKeys(ctx context.Context, keys ...string) ([]any, error) {
	values, err := commandsOf(s.client).MGet(ctx, keys...).Result()
	if isMigrating(err) {
		return s.readEach(ctx, keys...)
	}
	return values, err
}

func (s *Store) readEach(ctx context.Context, keys ...string) ([]any, error) {
	values := make([]any, len(keys))
	for i, key := range keys {
		if text, err := commandsOf(s.client).Get(ctx, key).Result(); err == nil {
			values[i] = text
		} else if !errors.Is(err, redis.Nil) {
			return nil, err
		}
	}
	return values, nil
}

// readLookup returns the answer of the lookup script. While the slot is moved, it reads the keys one by one.
func (s *Store) readLookup(ctx context.Context, p *pointer, r pageRequest) ([]any, error) {
	c := s.lookupCall(r)
	answer, err := runScript(ctx, s.client, c.script, c.keys, c.args...).Slice()
	if !isMigrating(err) {
		return answer, err
	}
	from := "-"
	if r.after != "" {
		from = "(" + r.after
	}
	ids, err := commandsOf(s.client).Do(ctx, "zrangebylex", p.keys.lookups+r.lookup+":"+r.value, from, "+", "limit", 0, r.limit+1).StringSlice()
	if err != nil {
		return nil, err
	}
	page, bytes := []any{int64(0)}, 0
	for i, id := range ids {
		doc, err := s.readEach(ctx, p.keys.documents+id)
		if err != nil {
			return nil, err
		}
		text, _ := doc[0].(string)
		if bytes += len(text); i == r.limit || i > 0 && bytes > query.PageBytes {
			page[0] = int64(1)
			break
		}
		page = append(page, id, doc[0])
	}
	answer, err = s.readEach(ctx, s.liveKey(), p.keys.writes, s.termKey())
	return append(answer, page...), err
}

// slotWatch makes the client of a cluster read the slots again when a node does not answer. By itself, it would ask a
// failed primary for another minute.
type slotWatch struct{ cluster *redis.ClusterClient }

func (slotWatch) DialHook(next redis.DialHook) redis.DialHook { return next }

func (w slotWatch) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error { return w.note(ctx, next(ctx, cmd)) }
}

func (w slotWatch) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		err := next(ctx, cmds)
		for _, cmd := range cmds {
			cmd.SetErr(withoutMoved(cmd.Err()))
		}
		return w.note(ctx, err)
	}
}

func (w slotWatch) note(ctx context.Context, err error) error {
	if err != nil && !answered(err) {
		w.cluster.ReloadState(ctx)
	}
	return withoutMoved(err)
}

// withoutMoved hides a redirection that the client has given up following, as during a failover. Otherwise it would count
// as the answer of a cluster to a client for a single server, which is fatal.
func withoutMoved(err error) error {
	if err != nil && redis.HasErrorPrefix(err, "MOVED") {
		return errors.New("the nodes of the cluster do not agree on a slot yet: " + err.Error())
	}
	return err
}
