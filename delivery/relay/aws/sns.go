package aws

import (
	"context"
	"fmt"
	"net/url"
	"strconv"

	"github.com/lanternist/lanternist/delivery/relay"
)

// sns sends to topics of Amazon SNS.
type sns struct{ batcher }

// OpenSNS returns the target for the ARN of a topic. It sends no request yet. The topic decides whether it accepts
// a message of more than 256 KiB.
func OpenSNS(ctx context.Context, address relay.Address) (relay.Target, error) {
	return snsKind.openBatcher(ctx, address, 256<<10, func(b batcher) service { return sns{b} })
}

func (s sns) send(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error) {
	topic := messages[0].Topic
	form := url.Values{"TopicArn": {s.path(topic)}}
	for i, m := range messages {
		entry := fmt.Sprintf("PublishBatchRequestEntries.member.%d.", i+1)
		form.Set(entry+"Id", strconv.Itoa(i))
		form.Set(entry+"Message", text(m))
		for n, a := range attributes(m) {
			attribute := fmt.Sprintf("%sMessageAttributes.entry.%d.", entry, n+1)
			form.Set(attribute+"Name", a.Name)
			form.Set(attribute+"Value.DataType", "String")
			form.Set(attribute+"Value.StringValue", a.Value)
		}
		if s.isFIFO(topic) {
			form.Set(entry+"MessageGroupId", identifier(m.Key))
			form.Set(entry+"MessageDeduplicationId", identifier(m.ID))
		}
	}
	var answer batchAnswer
	if err := s.form(ctx, "PublishBatch", form, &answer); err != nil {
		return nil, s.failure(topic, err)
	}
	return s.refusals(topic, answer, len(messages))
}

func (s sns) look(ctx context.Context) error {
	return s.form(ctx, "GetTopicAttributes", url.Values{"TopicArn": {s.path("")}}, nil)
}
