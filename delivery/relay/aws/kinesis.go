package aws

import (
	"context"

	"github.com/lanternist/lanternist/delivery/relay"
)

// kinesis sends to streams of Amazon Kinesis.
type kinesis struct{ *client }

// OpenKinesis returns the target for the ARN of a stream. It sends no request yet.
func OpenKinesis(ctx context.Context, address relay.Address) (relay.Target, error) {
	return kinesisKind.open(ctx, address, relay.RequestLimits{Messages: 500, Bytes: 10 << 20, Parallel: 2}, func(c *client) *target {
		return &target{
			service:      kinesis{c},
			capabilities: relay.Capabilities{MaxHeaders: relay.NoHeaders, Order: true, MaxBytes: 10 << 20},
		}
	})
}

func (kinesis) size(m *relay.Message) int { return len(m.Body) + len(partitionKey(m.Key)) }

// partitionKey returns the key, or its SHA-256 if the service does not accept it.
func partitionKey(key string) string {
	if len(key) <= 256 {
		return key
	}
	return relay.Digest(key)
}

type kinesisRecord struct {
	Data         []byte // in Base64
	PartitionKey string
}

func (k kinesis) send(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error) {
	topic := messages[0].Topic
	records := make([]kinesisRecord, len(messages))
	for i, m := range messages {
		records[i] = kinesisRecord{m.Body, partitionKey(m.Key)}
	}
	var answer struct{ Records []result }
	if err := k.call(ctx, "Kinesis_20131202.PutRecords", map[string]any{"StreamARN": k.path(topic), "Records": records}, &answer); err != nil {
		return nil, k.failure(topic, err)
	}
	// A record fails only for reasons of the service.
	return k.results(topic, answer.Records, len(messages), false)
}

func (k kinesis) look(ctx context.Context) error {
	return k.call(ctx, "Kinesis_20131202.DescribeStreamSummary", map[string]any{"StreamARN": k.path("")}, nil)
}
