package kafka

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	hintRunning     = "check that Kafka runs, that the host and port are those of the address, and whether it needs tls=true or sasl"
	hintLogin       = "check the user, the password or token, and the option sasl of the address"
	hintTopic       = "create the topic, or correct the address; Lanternist does not create topics"
	hintRights      = "give the user the right to write to the topic (operations Write and Describe)"
	hintCompression = "add compression=none to the address"
	hintPolicy      = "see the text of the error: a policy of the cluster refuses all messages"
)

// Kafka refuses a whole batch with these errors, although they may be about one record.
var batchErrors = []*kerr.Error{kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord, kerr.InvalidTimestamp}

// A named topic is the one of a message. These errors are about the topic: a broker answers that a user has no right to
// a topic, even if the topic does not exist.
var topicErrors = []*kerr.Error{
	kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InvalidTopicException, kerr.TopicAuthorizationFailed,
}

var fatalHints = map[*kerr.Error]string{
	kerr.UnknownTopicOrPartition: hintTopic, kerr.UnknownTopicID: hintTopic, kerr.InvalidTopicException: hintTopic,
	kerr.TopicAuthorizationFailed: hintRights, kerr.ClusterAuthorizationFailed: hintRights,
	kerr.SaslAuthenticationFailed: hintLogin, kerr.UnsupportedSaslMechanism: hintLogin, kerr.IllegalSaslState: hintLogin,
	kerr.UnsupportedForMessageFormat: hintCompression, kerr.UnsupportedCompressionType: hintCompression,
	kerr.PolicyViolation: hintPolicy,
}

// isOneOf reports whether err has one of Kafka's errors in its chain.
func isOneOf(err error, list []*kerr.Error) bool {
	code, ok := errors.AsType[*kerr.Error](err)
	return ok && slices.Contains(list, code)
}

// classify adds class and hint to an error. named is the topic if the message names it, or "". Errors that the list of
// fatal ones does not have can end by themselves.
func (t *Target) classify(err error, named string) error {
	code, answered := errors.AsType[*kerr.Error](err)
	if answered {
		err = secret.HideFromLog(err, "kafka: "+code.Error())
	}
	switch {
	case err == nil:
		return nil
	case slices.Contains(batchErrors, code):
		return sink.Permanentf("kafka: %w", err)
	case named != "" && slices.Contains(topicErrors, code):
		return sink.Permanentf("kafka: topic %s, which the message names: %w", named, err)
	}
	if hint, fatal := fatalHints[code]; fatal {
		return sink.Fatalf(hint, "kafka: %w", err)
	}
	return fmt.Errorf("kafka: %w", err)
}
