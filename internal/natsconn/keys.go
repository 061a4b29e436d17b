package natsconn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// What NATS puts before a bucket's name in the name of its stream, and in the subjects of its keys.
const (
	BucketStream  = "KV_"
	BucketSubject = "$KV."
)

// Bucket is a key-value bucket whose keys are encoded by Subject.
type Bucket struct {
	KV     jetstream.KeyValue
	Stream jetstream.Stream // its leader answers all reads
}

// Keys returns the keys that begin with prefix, in order. The server selects by whole path elements.
func (b Bucket) Keys(ctx context.Context, prefix string) (keys []string, err error) {
	filter := ">"
	if before, _, ok := strings.CutLast(prefix, "/"); ok {
		filter = Subject(before) + ".>"
	}
	found, err := b.listed(ctx, filter)
	if err != nil {
		return nil, err
	}
	for name, deleted := range found {
		key, err := keyOf(name)
		if err != nil {
			return nil, err
		}
		if !deleted && strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys, nil
}

// listed returns the bucket's names that match filter, and whether each is deleted. Any replica may answer a
// listing, also one that has not got the last writes yet. So the listing is repeated until it has what the
// leader had when it began.
func (b Bucket) listed(ctx context.Context, filter string) (map[string]bool, error) {
	last, err := b.Stream.GetLastMsgForSubject(ctx, BucketSubject+b.KV.Bucket()+"."+filter)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for {
		found, revision, err := b.listedOnce(ctx, filter)
		if err != nil || revision >= last.Sequence {
			return found, err
		}
		select {
		case <-time.After(listAgain):
		case <-ctx.Done():
			return nil, fmt.Errorf("a replica is at revision %d, not yet at %d: %w", revision, last.Sequence, ctx.Err())
		}
	}
}

// listAgain is how long a replica is given to catch up before it is asked again.
const listAgain = 10 * time.Millisecond

// listedOnce returns what one replica knows, and its latest revision of any name.
func (b Bucket) listedOnce(ctx context.Context, filter string) (found map[string]bool, revision uint64, err error) {
	watcher, err := b.KV.WatchFiltered(ctx, []string{filter}, jetstream.MetaOnly())
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, watcher.Stop()) }()
	found = map[string]bool{}
	for {
		select {
		case entry, ok := <-watcher.Updates():
			if !ok {
				return nil, 0, fmt.Errorf("the listing ended too early: %w", nats.ErrDisconnected)
			}
			if entry == nil { // everything that there was
				return found, revision, nil
			}
			found[entry.Key()] = entry.Operation() != jetstream.KeyValuePut
			revision = max(revision, entry.Revision())
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
}
