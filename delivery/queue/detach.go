package queue

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// Detach copies the events of a queue's messages to the control store, so that the journal may drop them. It returns
// the number of messages. The queue must not be open. Of the parts, it needs Journal, Schemas and Control.
func Detach(ctx context.Context, name string, parts Parts) (messages int, err error) {
	r := events{parts: &parts, keys: keysOf(name)}
	var changes []change
	size := 0
	err = parts.Control.List(ctx, r.keys.messages(), func(key string, value []byte) error {
		messages++
		m := &message{}
		if damaged := jsonrecord.Decode(value, format, m) != nil; damaged || m.Pieces > 0 {
			return nil //nolint:nilerr // Open reports a damaged message
		}
		pieces, bytes, err := r.copy(ctx, m)
		if isUnreadable(err) {
			return nil // a pull reports it in a dead letter
		} else if err != nil {
			return err
		}
		m.Detached = true
		changes = append(append(changes, pieces...), change{key, m})
		if size += bytes; len(changes) >= 2*maxChores || size >= maxPullBytes {
			err = write(ctx, parts.Control, changes)
			changes, size = nil, 0
		}
		return err
	})
	if err == nil {
		err = write(ctx, parts.Control, changes)
	}
	if err != nil {
		return 0, fmt.Errorf("keep the messages of queue %s: %w", name, err)
	}
	return messages, nil
}
