package aws

import (
	"fmt"

	"github.com/lanternist/lanternist/delivery/relay"
)

// result is the answer of Kinesis and EventBridge for one message. ErrorCode is "" if the message is stored.
type result struct{ ErrorCode, ErrorMessage string }

// results returns the messages of a request that Kinesis or EventBridge did not accept. bySender reports whether the
// message is the reason for an unknown error.
func (c *client) results(topic string, all []result, messages int, bySender bool) (rejected []relay.Rejected, err error) {
	if len(all) != messages {
		return nil, fmt.Errorf("%s: the answer is about %d messages, %d were sent", c.path(topic), len(all), messages)
	}
	for i, r := range all {
		if r.ErrorCode != "" {
			rejected = append(rejected, relay.Rejected{Index: i, Err: c.refusal(topic, r.ErrorCode, r.ErrorMessage, bySender)})
		}
	}
	return rejected, nil
}
