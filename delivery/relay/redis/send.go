package redis

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
)

// producer is the name under which Redis remembers the ids of messages.
const producer = "lanternist"

// Send implements relay.Target.
func (t *target) Send(ctx context.Context, messages []relay.Message) (rejected []relay.Rejected, err error) {
	if t.trimmer != nil {
		if err := t.trim(ctx, messages); err != nil {
			return nil, err
		}
	}
	limit := t.limit(ctx, messages)
	errs := t.add(ctx, messages, limit)
	if t.idempotent && slices.ContainsFunc(errs, isUnknownOption) {
		t.idempotent = false // the server has refused all commands, because they have the same form
		errs = t.add(ctx, messages, limit)
	}
	for i, err := range errs {
		if err != nil {
			m := &messages[i]
			rejected = append(rejected, relay.Rejected{Index: i, Err: classify(m, t.streamOf(m), err)})
		}
	}
	if len(rejected) == 0 {
		t.callID = rand.Text()
	}
	return rejected, nil
}

// limit returns the size of the largest body that the server accepts. It asks the server only if a message may be larger.
// Redis closes the connection because of a larger one, so the client may not get the reason.
func (t *target) limit(ctx context.Context, messages []relay.Message) int {
	const setting, smallest = "proto-max-bulk-len", 1 << 20
	if !slices.ContainsFunc(messages, func(m relay.Message) bool { return len(m.Body) > smallest }) {
		return maxBytes
	}
	settings, err := t.client.ConfigGet(ctx, setting).Result()
	if limit, wrong := strconv.Atoi(settings[setting]); err == nil && wrong == nil {
		return limit
	}
	return maxBytes // the user may not ask
}

// add appends the messages in one round trip, and returns an error or nil for each.
func (t *target) add(ctx context.Context, messages []relay.Message, limit int) []error {
	pipeline := t.client.Pipeline()
	added, errs := make([]*redis.StringCmd, len(messages)), make([]error, len(messages))
	for i := range messages {
		m := &messages[i]
		if t.streamOf(m) == "" {
			errs[i] = errNoStream
			continue
		}
		if len(m.Body) > limit {
			errs[i] = fmt.Errorf("%w of %d bytes", errTooLarge, limit)
			continue
		}
		args := redis.XAddArgs{Stream: t.streamOf(m), MaxLen: t.maxLength, Approx: true, Values: fields(m)}
		if t.idempotent {
			args.ProducerID, args.IdempotentID = producer, t.callID+m.ID
		}
		added[i] = pipeline.XAdd(ctx, &args)
	}
	var replicated *redis.Cmd
	if t.replicas > 0 {
		replicated = pipeline.Do(ctx, "WAIT", t.replicas, replicasWithin.Milliseconds())
	}
	_, failure := pipeline.Exec(ctx)
	for i, one := range added {
		if one != nil {
			errs[i] = answer(one, failure)
		}
	}
	if replicated != nil {
		n, err := replicated.Int()
		if err == nil && n < t.replicas {
			err = fmt.Errorf("%d replicas have it, want %d", n, t.replicas)
		}
		for i := range errs {
			errs[i] = cmp.Or(errs[i], err)
		}
	}
	return errs
}

// answer returns nil if Redis has answered with the id of the entry. Otherwise it returns the error of the command, or
// else that of the pipeline: if Redis refuses a new connection, the commands were not sent, and have no error.
func answer(added *redis.StringCmd, failure error) error {
	if added.Err() == nil && added.Val() != "" {
		return nil
	}
	return cmp.Or(added.Err(), failure, errNoAnswer)
}

// fields returns the fields of an entry. Redis stores their names once if entries have the same ones in the same order.
func fields(m *relay.Message) []any {
	list := []any{"id", m.ID, "type", m.Type, "subject", m.Subject, "key", m.Key, "content-type", m.ContentType}
	for _, h := range m.Headers {
		if h.Name != "id" {
			list = append(list, h.Name, h.Value)
		}
	}
	return append(list, "body", m.Body)
}

// streamOf returns the stream that a message names, or else that of the address.
func (t *target) streamOf(m *relay.Message) string { return cmp.Or(m.Topic, t.stream) }
