package kafka

import (
	"context"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Check returns an error if no broker answers, if the brokers refuse the login, or if the topic does not exist or the
// user may not write to it. It is for a person who checks a configuration: sink.Hint returns what to do.
func (t *Target) Check(ctx context.Context) error {
	client, err := t.newClient()
	if err != nil {
		return err
	}
	defer client.Close()
	err = t.inspect(ctx, client)
	if err != nil && sink.Class(err) == sink.Transient {
		return sink.Fatalf(hintRunning, "%w", err)
	}
	return err
}

// inspect asks a broker for the topic of the address.
func (t *Target) inspect(ctx context.Context, client *kgo.Client) error {
	if err := client.Ping(ctx); err != nil {
		return t.classify(fmt.Errorf("reach %s: %w", t.address, err), "")
	}
	topic := t.address.topic
	if topic == "" {
		return nil
	}
	request := kmsg.NewPtrMetadataRequest()
	request.IncludeTopicAuthorizedOperations = true
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return t.classify(fmt.Errorf("ask %s for topic %s: %w", t.address, topic, err), "")
	}
	for _, found := range answer.Topics {
		if err := kerr.ErrorForCode(found.ErrorCode); err != nil {
			return t.classify(fmt.Errorf("topic %s: %w", topic, err), "")
		}
		if !mayWrite(found.AuthorizedOperations) {
			return sink.Fatalf(hintRights, "kafka: topic %s: the user may not write to it", topic)
		}
	}
	return nil
}

// mayWrite reports whether a set of operations has the right to write. Brokers that do not know the rights of a user
// answer with the smallest number or with 0.
func mayWrite(operations int32) bool {
	return operations == math.MinInt32 || operations == 0 || operations&(1<<kmsg.ACLOperationWrite) != 0
}
