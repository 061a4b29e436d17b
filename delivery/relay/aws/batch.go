package aws

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
)

// batcher is what SQS and SNS have in common. Their batches have the same entries and answers, in different encodings.
type batcher struct{ *client }

// openBatcher returns the target of SQS or SNS. A message of more than requestBytes is sent alone.
func (k kind) openBatcher(ctx context.Context, address relay.Address, requestBytes int, build func(batcher) service) (relay.Target, error) {
	return k.open(ctx, address, relay.RequestLimits{Messages: 10, Bytes: requestBytes, Parallel: 10}, func(c *client) *target {
		return &target{
			service:      build(batcher{c}),
			capabilities: relay.Capabilities{Order: c.isFIFO(""), Deduplicate: c.isFIFO(""), MaxBytes: 1 << 20, MaxHeaders: maxHeaders},
		}
	})
}

// batchAnswer is the answer of SQS, in JSON, or of SNS, in XML.
type batchAnswer struct {
	Successful []storedEntry `xml:"PublishBatchResult>Successful>member"`
	Failed     []failedEntry `xml:"PublishBatchResult>Failed>member"`
}

// storedEntry is a message that SQS or SNS has stored.
type storedEntry struct {
	ID string `json:"Id" xml:"Id"`
}

// failedEntry is a message that SQS or SNS did not accept.
type failedEntry struct {
	ID          string `json:"Id" xml:"Id"`
	Code        string
	Message     string
	SenderFault bool // the message is the reason
}

// refusals returns the messages of a request that SQS or SNS did not accept.
func (b batcher) refusals(topic string, answer batchAnswer, messages int) (rejected []relay.Rejected, err error) {
	if n := len(answer.Successful) + len(answer.Failed); n != messages {
		return nil, fmt.Errorf("%s: the answer is about %d messages, %d were sent", b.path(topic), n, messages)
	}
	for _, f := range answer.Failed {
		i, err := strconv.Atoi(f.ID)
		if err != nil || i < 0 || i >= messages {
			return nil, fmt.Errorf("%s: the answer names message %q, which was not sent", b.path(topic), f.ID)
		}
		rejected = append(rejected, relay.Rejected{Index: i, Err: b.refusal(topic, f.Code, f.Message, f.SenderFault)})
	}
	return rejected, nil
}

// identifier returns a group id or a deduplication id: the text itself, or its SHA-256 if the services do not accept it.
func identifier(text string) string {
	if len(text) <= 128 && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return text
	}
	return relay.Digest(text)
}

// maxHeaders limits the user's headers. SQS accepts ten attributes, and the relay uses four.
const maxHeaders = 6

// attributes returns the attributes of a message in SQS and SNS, which accept no empty values.
func attributes(m *relay.Message) []relay.Header {
	all := []relay.Header{{Name: "id", Value: m.ID}, {Name: "type", Value: m.Type}, {Name: "subject", Value: m.Subject}}
	if identifier(m.Key) != m.Key {
		all = append(all, relay.Header{Name: "key", Value: m.Key})
	}
	for _, h := range m.Headers {
		if h.Name != "id" { // of the preset debezium
			all = append(all, h)
		}
	}
	kept := all[:0]
	for _, a := range all {
		if a.Value != "" {
			kept = append(kept, relay.Header{Name: a.Name, Value: strings.Map(printable, a.Value)})
		}
	}
	return kept
}

// size returns the size of a message with its attributes.
func (batcher) size(m *relay.Message) int {
	size := len(m.Body)
	for _, a := range attributes(m) {
		size += len(a.Name) + len("String") + len(a.Value)
	}
	return size
}

// printable replaces the characters that XML 1.0 does not have. SQS refuses them.
func printable(r rune) rune {
	if r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == '\uFFFE' || r == '\uFFFF' {
		return '\uFFFD'
	}
	return r
}

// nonCharacters escapes the only two characters that JSON may contain and XML 1.0 may not.
var nonCharacters = strings.NewReplacer("\uFFFE", `\ufffe`, "\uFFFF", `\uffff`)

// text returns the body of a message for SQS and SNS.
func text(m *relay.Message) string {
	if strings.Contains(m.ContentType, "json") {
		return nonCharacters.Replace(string(m.Body))
	}
	return string(m.Body)
}
