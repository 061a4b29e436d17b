package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/internal/secret"
)

// purgeEvery is how many deletes leave markers behind before they are cleared away.
const purgeEvery = 1000

// jetStreamStore is the store beyond one machine: a key-value bucket that keeps one revision of each key.
type jetStreamStore struct {
	conn    *nats.Conn
	kv      jetstream.KeyValue
	stream  jetstream.Stream // that holds the bucket
	log     *slog.Logger
	deletes atomic.Int64
	away    atomic.Bool // the last request was not answered
}

// JetStreamConfig configures a store on NATS.
type JetStreamConfig struct {
	// Bucket is the name of the key-value bucket. Required.
	Bucket string
	// Replicas is how many servers keep a bucket that is created. Default 1.
	Replicas int
	// MaxBytes limits the bucket. Changes wait while it is full. The limit of an existing bucket is only ever raised.
	// Default: no limit.
	MaxBytes int64
	// RenewableURL supplies another login after the servers have refused one. Default: the login never changes.
	RenewableURL *secret.Value
}

// OpenJetStream opens the key-value bucket of cfg on the NATS server at url, creating it on cfg.Replicas servers
// (at least one) when it is not there. Any number of processes may have it open; the last Put of a key counts.
// A value is as durable when Put returns as the server's sync_interval and the replicas make it.
//
// While no server answers, changes wait until one does or their context ends, and reads fail after readPatience.
func OpenJetStream(ctx context.Context, url string, cfg JetStreamConfig, log *slog.Logger) (Store, error) {
	bucket := cfg.Bucket
	conn, err := natsconn.Open(url, cfg.RenewableURL, "lanternist control "+bucket, log)
	if err != nil {
		return nil, fmt.Errorf("open control bucket %s: %w", bucket, err)
	}
	s := &jetStreamStore{conn: conn, log: log}
	if err := s.bind(ctx, cfg); err != nil {
		conn.Close()
		return nil, fmt.Errorf("open control bucket %s: %w", bucket, natsconn.ExplainSize(err))
	}
	if most := conn.MaxPayload(); most < MaxValue {
		log.Debug("nats server limits the size of control values", "max_payload", most)
	}
	return s, nil
}

// bind finds or makes the bucket, checks that it forgets nothing, and clears old markers away.
func (s *jetStreamStore) bind(ctx context.Context, cfg JetStreamConfig) error {
	bucket := cfg.Bucket
	js, err := jetstream.New(s.conn)
	if err != nil {
		return err
	}
	_, err = js.KeyValue(ctx, bucket)
	if errors.Is(err, jetstream.ErrBucketNotFound) {
		_, err = js.CreateKeyValue(ctx, jetstream.KeyValueConfig{
			Bucket: bucket, Description: "Lanternist control state", History: 1, Storage: jetstream.FileStorage,
			Replicas: max(cfg.Replicas, 1), MaxBytes: cfg.MaxBytes,
		})
	}
	if err != nil {
		return err
	}
	if s.stream, err = natsconn.StreamReadFromLeader(ctx, js, natsconn.BucketStream+bucket); err != nil {
		return err
	}
	if s.stream, err = natsconn.Grow(ctx, js, s.stream, cfg.MaxBytes); err != nil {
		return err
	}
	if s.kv, err = js.KeyValue(ctx, bucket); err != nil { // again: it reads as the stream allowed when it was opened
		return err
	}
	status, err := s.kv.Status(ctx)
	if err != nil {
		return err
	}
	if ttl := status.TTL(); ttl != 0 {
		return fmt.Errorf("the bucket deletes values after %s: set its TTL to 0", ttl)
	}
	return s.kv.PurgeDeletes(ctx)
}

// Get implements Store.
func (s *jetStreamStore) Get(ctx context.Context, key string) (value []byte, found bool, err error) {
	if err := checkKey(key); err != nil {
		return nil, false, err
	}
	err = s.read(ctx, func(ctx context.Context) error {
		entry, err := s.kv.Get(ctx, natsconn.Subject(key))
		if errors.Is(err, jetstream.ErrKeyNotFound) {
			return nil
		}
		if err == nil {
			value, found = append([]byte{}, entry.Value()...), true
		}
		return err
	})
	if err != nil {
		return nil, false, fmt.Errorf("get control %q: %w", key, err)
	}
	return value, found, nil
}

// Put implements Store.
func (s *jetStreamStore) Put(ctx context.Context, key string, value []byte) error {
	if err := checkEntry(key, value); err != nil {
		return err
	}
	err := s.change(ctx, func(ctx context.Context) error {
		_, err := s.kv.Put(ctx, natsconn.Subject(key), value)
		return err
	})
	if errors.Is(err, nats.ErrMaxPayload) {
		return fmt.Errorf("%w: value of %q is %d bytes, the server's max_payload is %d", ErrTooLarge, key, len(value), s.conn.MaxPayload())
	}
	if err != nil {
		return fmt.Errorf("put control %q: %w", key, err)
	}
	return nil
}

// Delete implements Store.
func (s *jetStreamStore) Delete(ctx context.Context, key string) error {
	if err := checkKey(key); err != nil {
		return err
	}
	err := s.change(ctx, func(ctx context.Context) error { return s.kv.Purge(ctx, natsconn.Subject(key)) })
	if err != nil {
		return fmt.Errorf("delete control %q: %w", key, err)
	}
	if s.deletes.Add(1)%purgeEvery == 0 {
		// Markers only take space; those that stay now go with the next thousand.
		if err := s.kv.PurgeDeletes(ctx); err != nil {
			s.log.Warn("delete markers of the control store not removed", "error", err)
		}
	}
	return nil
}

// List implements Store. It holds the keys in memory, not the values.
func (s *jetStreamStore) List(ctx context.Context, prefix string, visit func(key string, value []byte) error) error {
	return s.ListAfter(ctx, prefix, "", visit)
}

// keys returns the keys that begin with prefix, in order.
func (s *jetStreamStore) keys(ctx context.Context, prefix string) (keys []string, err error) {
	err = s.read(ctx, func(ctx context.Context) (err error) {
		keys, err = natsconn.Bucket{KV: s.kv, Stream: s.stream}.Keys(ctx, prefix)
		return err
	})
	return keys, err
}

// Close implements Store.
func (s *jetStreamStore) Close() error {
	s.conn.Close()
	return nil
}

// closedError returns ErrClosed for the client's error of a closed connection.
func closedError(err error) error {
	if errors.Is(err, nats.ErrConnectionClosed) {
		return ErrClosed
	}
	return err
}
