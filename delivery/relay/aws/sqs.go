package aws

import (
	"context"
	"strconv"

	"github.com/lanternist/lanternist/delivery/relay"
)

// sqs sends to queues of Amazon SQS.
type sqs struct{ batcher }

// OpenSQS returns the target for the URL of a queue. It sends no request yet.
func OpenSQS(ctx context.Context, address relay.Address) (relay.Target, error) {
	return sqsKind.openBatcher(ctx, address, 1<<20, func(b batcher) service { return sqs{b} })
}

type sqsEntry struct {
	ID              string                  `json:"Id"`
	Body            string                  `json:"MessageBody"`
	Attributes      map[string]sqsAttribute `json:"MessageAttributes"`
	GroupID         string                  `json:"MessageGroupId,omitempty"`
	DeduplicationID string                  `json:"MessageDeduplicationId,omitempty"`
}

type sqsAttribute struct{ DataType, StringValue string }

func (s sqs) send(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error) {
	topic := messages[0].Topic
	entries := make([]sqsEntry, len(messages))
	for i, m := range messages {
		e := sqsEntry{ID: strconv.Itoa(i), Body: text(m), Attributes: map[string]sqsAttribute{}}
		for _, a := range attributes(m) {
			e.Attributes[a.Name] = sqsAttribute{"String", a.Value}
		}
		if s.isFIFO(topic) {
			e.GroupID, e.DeduplicationID = identifier(m.Key), identifier(m.ID)
		}
		entries[i] = e
	}
	var answer batchAnswer
	if err := s.call(ctx, "AmazonSQS.SendMessageBatch", map[string]any{"QueueUrl": s.path(topic), "Entries": entries}, &answer); err != nil {
		return nil, s.failure(topic, err)
	}
	return s.refusals(topic, answer, len(messages))
}

func (s sqs) look(ctx context.Context) error {
	return s.call(ctx, "AmazonSQS.GetQueueAttributes", map[string]any{"QueueUrl": s.path(""), "AttributeNames": []string{"QueueArn"}}, nil)
}
