package events

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/relay/aws"
	"github.com/lanternist/lanternist/delivery/relay/kafka"
	"github.com/lanternist/lanternist/delivery/relay/nats"
	"github.com/lanternist/lanternist/delivery/relay/pubsub"
	"github.com/lanternist/lanternist/delivery/relay/rabbitmq"
	"github.com/lanternist/lanternist/delivery/relay/redis"
	"github.com/lanternist/lanternist/delivery/relay/servicebus"
	"github.com/lanternist/lanternist/delivery/relay/webhook"
)

// openers has the kinds of targets, by the names of their settings.
var openers = map[string]func(context.Context, relay.Address) (relay.Target, error){
	"eventbridge": aws.OpenEventBridge, "kafka": kafka.Open, "kinesis": aws.OpenKinesis, "nats": nats.Open, "pubsub": pubsub.Open,
	"rabbitmq": rabbitmq.Open, "redis": redis.Open, "servicebus": servicebus.Open, "sns": aws.OpenSNS, "sqs": aws.OpenSQS, "webhook": webhook.Open,
}

// OpenTarget opens a target. It does not connect to it. It refuses the settings that the target does not have.
func OpenTarget(ctx context.Context, kind string, address relay.Address) (relay.Target, error) {
	open, ok := openers[kind]
	if !ok {
		return nil, fmt.Errorf("there is no target %q; there are %s", kind, strings.Join(slices.Sorted(maps.Keys(openers)), ", "))
	}
	target, err := open(ctx, address)
	problems := unsupported(kind, address)
	if err != nil {
		return nil, errors.Join(append(problems, err)...)
	}
	if address.Mode == relay.Binary && target.Capabilities().Binding.Prefix == "" {
		problems = append(problems, fmt.Errorf("mode is binary, but %s has only the structured mode; remove the setting", kind))
	}
	if len(problems) > 0 {
		return nil, errors.Join(append(problems, target.Close())...)
	}
	return target, nil
}

// clouds are the kinds of targets that send requests to the HTTP API of a cloud.
var clouds = []string{"eventbridge", "kinesis", "pubsub", "servicebus", "sns", "sqs"}

// cloudTimeoutMax is how long the client for these APIs waits for a silent server.
const cloudTimeoutMax = 2 * time.Minute

// unsupported returns an error for each setting that a kind of target would ignore.
func unsupported(kind string, address relay.Address) (problems []error) {
	requesting := append(slices.Clone(clouds), "webhook")
	for _, setting := range []struct {
		name  string
		set   bool
		kinds []string
	}{
		{"timeout", address.Timeout != 0, requesting},
		{"concurrency", address.Concurrency != 0, requesting},
		{"batch", address.Batch != 0, []string{"webhook"}},
		{"secret_headers", len(address.SecretHeaders) > 0, []string{"webhook"}},
		{"tombstones", address.Tombstones, []string{"kafka"}},
	} {
		if setting.set && !slices.Contains(setting.kinds, kind) {
			problems = append(problems, fmt.Errorf("%s is only for %s, not for %s; remove the setting", setting.name, strings.Join(setting.kinds, ", "), kind))
		}
	}
	if address.Timeout > cloudTimeoutMax && slices.Contains(clouds, kind) {
		problems = append(problems, fmt.Errorf("timeout is %s; want at most %s for %s", address.Timeout, cloudTimeoutMax, kind))
	}
	return problems
}
