package redis

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
)

const (
	// keptEntries is how many entries a stream keeps without maxlen, even if they are acknowledged.
	keptEntries = 1_000_000
	// trimEvery is the number of messages after which their streams are trimmed.
	trimEvery = 1000
	// maxTrimmed is how many entries one command removes. Redis does nothing else meanwhile.
	maxTrimmed = 100_000
)

// trimmer removes old entries that every consumer group has acknowledged.
type trimmer struct {
	keep    int64
	streams map[string]bool // that got messages since the last trim
	added   int
}

// trim notes the streams of some messages, and trims the noted ones if that is due.
func (t *target) trim(ctx context.Context, messages []relay.Message) error {
	m := t.trimmer
	if m.added >= trimEvery {
		for stream := range m.streams {
			// Without the commands, or the right to run them, all entries stay. XADD reports a wrong key.
			err := t.trimStream(ctx, stream)
			if err != nil && !redis.IsPermissionError(err) && !isUnknownOption(err) && !redis.HasErrorPrefix(err, "WRONGTYPE") {
				return classify(&relay.Message{}, stream, fmt.Errorf("remove acknowledged entries: %w", err))
			}
			delete(m.streams, stream)
		}
		m.added = 0
	}
	for i := range messages {
		m.streams[t.streamOf(&messages[i])] = true
	}
	m.added += len(messages)
	return nil
}

// trimStream trims one stream. It keeps all entries of one without a group, because their readers are not known.
func (t *target) trimStream(ctx context.Context, stream string) error {
	length, err := t.client.XLen(ctx, stream).Result()
	if err != nil || length <= t.trimmer.keep {
		return err
	}
	groups, err := t.client.XInfoGroups(ctx, stream).Result()
	if err != nil || len(groups) == 0 {
		return err
	}
	needed := groups[0].LastDeliveredID
	for _, g := range groups {
		pending, err := t.client.XPending(ctx, stream, g.Name).Result() // second, so that it has what was delivered meanwhile
		if err != nil {
			return err
		}
		needed = earlierID(needed, earlierID(g.LastDeliveredID, cmp.Or(pending.Lower, g.LastDeliveredID)))
	}
	return t.client.XTrimMinIDApprox(ctx, stream, needed, min(length-t.trimmer.keep, maxTrimmed)).Err()
}

// earlierID returns the lower one of two IDs of entries. Each is two decimal numbers with a - between them.
func earlierID(a, b string) string {
	timeA, _, _ := strings.Cut(a, "-")
	timeB, _, _ := strings.Cut(b, "-")
	if cmp.Or(cmp.Compare(len(timeA), len(timeB)), cmp.Compare(timeA, timeB), cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) <= 0 {
		return a
	}
	return b
}
