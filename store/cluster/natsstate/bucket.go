package natsstate

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/store/control"
)

const (
	// batchMax is the servers' default limit for the messages of an atomic batch.
	batchMax = 1000
	// batchBytesMax keeps a batch below the servers' default limit for a stream's queue, 128 MiB.
	batchBytesMax = 64 << 20
	// headerRoom is what a write needs of max_payload beside its value.
	headerRoom = 2048
	// markerTTL is how long the servers keep the marker of a deleted key.
	markerTTL = time.Minute

	headerOperation   = "KV-Operation"
	headerBatch       = "Nats-Batch-Id"
	headerBatchNumber = "Nats-Batch-Sequence"
	headerBatchCommit = "Nats-Batch-Commit"
)

// Codes with which a server refuses a write.
const (
	codeDuplicateInProgress jetstream.ErrorCode = 10158
	codeBatchIncomplete     jetstream.ErrorCode = 10176
	codeBatchTooLarge       jetstream.ErrorCode = 10199
	codeBatchDuplicate      jetstream.ErrorCode = 10201
	codeTooManyBatches      jetstream.ErrorCode = 10210
)

// isBusy reports whether a write was refused, and may succeed when it is repeated.
func isBusy(err error) bool {
	code := natsconn.Code(err)
	return natsconn.Conflicts(err) || code == codeDuplicateInProgress || code == codeBatchIncomplete || code == codeTooManyBatches
}

func (s *State) subject(key string) string {
	return natsconn.BucketSubject + s.cfg.Stream + "." + natsconn.Subject(key)
}

func (s *State) get(ctx context.Context, key string) (value []byte, found bool, err error) {
	msg, err := s.bucket.Stream.GetLastMsgForSubject(ctx, s.subject(key))
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, false, nil
	}
	if err != nil || isMarker(msg) {
		return nil, false, err
	}
	return append([]byte{}, msg.Data...), true, nil
}

// isMarker reports whether a message deletes its key.
func isMarker(msg *jetstream.RawStreamMsg) bool {
	return msg.Header.Get(headerOperation) != "" || msg.Header.Get(jetstream.MarkerReasonHeader) != ""
}

// message returns the message that sets a key.
func (s *State) message(key string, value []byte) *nats.Msg {
	msg := nats.NewMsg(s.subject(key))
	msg.Data = value
	return msg
}

// messages returns the messages that make changes. The bucket keeps one message for each key, so a marker removes the
// value. Markers expire, because purging them could also remove a new value.
func (s *State) messages(ops ...control.Op) []*nats.Msg {
	msgs := make([]*nats.Msg, len(ops))
	for i, op := range ops {
		msgs[i] = s.message(op.Key, op.Value)
		if op.Delete {
			msgs[i].Data = nil
			msgs[i].Header.Set(headerOperation, "DEL")
			msgs[i].Header.Set(jetstream.MsgTTLHeader, markerTTL.String())
		}
	}
	return msgs
}

// check returns an error if one of the changes cannot be stored.
func (s *State) check(ops []control.Op) error {
	for _, op := range ops {
		if err := op.Check(); err != nil {
			return err
		}
		if strings.HasPrefix(op.Key, reserved) {
			return fmt.Errorf("key %q is reserved for duties and heartbeats", op.Key)
		}
		if !op.Delete && len(op.Value) > s.valueMax {
			return fmt.Errorf("%w: value of %q is %d bytes, the server's max_payload allows %d", control.ErrTooLarge, op.Key, len(op.Value), s.valueMax)
		}
	}
	return nil
}

// fitting returns how many of the first changes fit into one batch. room limits the number of its messages.
func fitting(ops []control.Op, room int) int {
	bytes := 0
	for i, op := range ops {
		if bytes += len(op.Value); i == room || i > 0 && bytes > batchBytesMax {
			return i
		}
	}
	return len(ops)
}

// expect makes a message depend on the revision of a key; 0 means that the key has never existed.
func (s *State) expect(msg *nats.Msg, key string, revision uint64) {
	msg.Header.Set(jetstream.ExpectedLastSubjSeqHeader, strconv.FormatUint(revision, 10))
	msg.Header.Set(jetstream.ExpectedLastSubjSeqSubjHeader, s.subject(key))
}

// publish stores all messages or none. It returns the revision of the last one, or 0 for a batch that was stored before.
func (s *State) publish(ctx context.Context, msgs ...*nats.Msg) (revision uint64, err error) {
	last, id, timeout := len(msgs)-1, rand.Text(), requestTimeout
	for i, msg := range msgs {
		timeout += 5*time.Millisecond + time.Duration(len(msg.Data))*time.Microsecond
		if last == 0 {
			break
		}
		msg.Header.Set(headerBatch, id)
		msg.Header.Set(headerBatchNumber, strconv.Itoa(i+1))
		if i == last {
			msg.Header.Set(headerBatchCommit, "1")
		} else if err := s.conn.PublishMsg(msg); err != nil {
			return 0, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ack, err := s.js.PublishMsg(ctx, msgs[last], jetstream.WithRetryAttempts(0))
	switch code := natsconn.Code(err); {
	case code == codeBatchDuplicate:
		return 0, nil
	case code == codeBatchTooLarge:
		return 0, fmt.Errorf("%w: %w: set the servers' batch limit to at least %d messages", control.ErrTooLarge, err, batchMax)
	case err != nil:
		return 0, natsconn.ExplainSize(err)
	}
	s.settle()
	return ack.Sequence, nil
}
