package kafka

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	// maxRequestBytes and maxMessages keep the messages of one call, with the fields that Kafka adds, below the size that a
	// topic accepts by default. So only a message that is too large by itself is refused.
	maxRequestBytes = 900_000
	maxMessages     = 2000
	// maxBatchBytes is the largest message that the client sends, so that the topic decides. Brokers close the connection
	// after a request of 100 MiB (socket.request.max.bytes).
	maxBatchBytes = 90 << 20
)

// Target sends messages to Kafka.
type Target struct {
	address  *address
	options  []kgo.Opt
	logins   []sasl.Mechanism
	patience time.Duration

	client   *kgo.Client // nil before the first call of Send
	ready    bool        // the brokers have answered since the last error
	outdated bool        // the client remembers that a topic or a right is missing, and must be replaced
	// unfinished has the results of a call of Send that ended before they arrived.
	unfinished <-chan kgo.ProduceResults
}

var _ relay.Target = (*Target)(nil)

// Open returns a target for an address that the package comment describes. It connects at the first call of Send.
func Open(ctx context.Context, given relay.Address) (relay.Target, error) { return open(ctx, given) }

func open(ctx context.Context, given relay.Address) (*Target, error) {
	a, err := parse(given)
	if err != nil {
		return nil, err
	}
	t := &Target{address: a, patience: patience, options: []kgo.Opt{
		kgo.SeedBrokers(a.brokers...),
		kgo.ClientID("lanternist"),
		kgo.ProducerBatchMaxBytes(maxBatchBytes),
		kgo.ProducerBatchCompression(codecs[a.compression], kgo.NoCompression()),
		kgo.MetadataMinAge(time.Second),     // after a partition has moved, the client asks for its new leader this often
		kgo.MetadataMaxAge(3 * time.Minute), // Event Hubs closes connections that are idle for 4 minutes
	}}
	if a.tls {
		trust, err := outgoing.TLS{CAFile: a.caFile, CertFile: a.certFile, KeyFile: a.keyFile}.Trust()
		if err != nil {
			return nil, fmt.Errorf("kafka address: %w", err)
		}
		t.options = append(t.options, kgo.Dialer(trust.Dialer(10*time.Second)))
	}
	if t.logins, err = a.logins(ctx); err != nil {
		return nil, fmt.Errorf("kafka address: %w", err)
	}
	return t, nil
}

func (t *Target) newClient() (*kgo.Client, error) {
	client, err := kgo.NewClient(append(slices.Clip(t.options), kgo.SASL(t.logins...))...)
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	return client, nil
}

// Warnings returns the parts of the address that have no effect.
func (t *Target) Warnings() []string { return t.address.warnings }

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

// Capabilities implements relay.Target.
func (t *Target) Capabilities() relay.Capabilities {
	c := relay.Capabilities{
		Order: true, MaxMessages: maxMessages, MaxRequestBytes: maxRequestBytes,
		Binding: relay.Binding{Prefix: "ce_", ContentType: "content-type"},
	}
	if t.address.eventHubs != "" {
		c.MaxBytes = maxEventHubsBytes
	}
	return c
}

// Close implements relay.Target.
func (t *Target) Close() error {
	t.disconnect()
	return nil
}
