package nats

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// inbox receives the confirmations of one connection. It replaces the client's PublishMsgAsync, which needs a timer, two
// channels and a JSON decoder for each message.
type inbox struct {
	prefix  string // of reply subjects; the number of the message follows
	next    uint64 // number of the next message
	replies chan *nats.Msg
	lost    chan nats.Status // has a value after the connection broke
}

func newInbox(conn *nats.Conn) (*inbox, error) {
	in := &inbox{
		prefix:  conn.NewInbox() + ".",
		replies: make(chan *nats.Msg, 4*maxMessages), // with room for late replies to earlier calls
		lost:    conn.StatusChanged(nats.RECONNECTING, nats.CLOSED),
	}
	if _, err := conn.ChanSubscribe(in.prefix+"*", in.replies); err != nil {
		return nil, fmt.Errorf("nats: subscribe to confirmations: %w", err)
	}
	return in, nil
}

// begin forgets earlier losses of the connection, and returns the first number of some new messages.
func (in *inbox) begin(messages int) (first uint64) {
	for len(in.lost) > 0 {
		<-in.lost
	}
	first = in.next
	in.next += uint64(messages)
	return first
}

// subject returns the reply subject of a message.
func (in *inbox) subject(number uint64) string {
	return in.prefix + string(strconv.AppendUint(make([]byte, 0, 20), number, 10))
}

// index returns the index of the message that a reply belongs to. It returns false for a reply to an earlier call.
func (in *inbox) index(reply *nats.Msg, first uint64) (int, bool) {
	number, err := strconv.ParseUint(strings.TrimPrefix(reply.Subject, in.prefix), 10, 64)
	return int(number - first), err == nil && number >= first && number < in.next
}

// replyError returns nil if a reply confirms that a stream has stored the message, now or earlier.
func replyError(reply *nats.Msg) error {
	if isPlainConfirmation(reply.Data) {
		return nil
	}
	if len(reply.Data) == 0 && reply.Header.Get("Status") == "503" {
		return jetstream.ErrNoStreamResponse
	}
	var answer struct {
		Error  *jetstream.APIError
		Stream string
	}
	switch err := json.Unmarshal(reply.Data, &answer); {
	case err == nil && answer.Error != nil:
		return answer.Error
	case err != nil || answer.Stream == "":
		return jetstream.ErrInvalidJSAck
	}
	return nil
}

// isPlainConfirmation reports whether a reply has exactly the usual form, {"stream":"ORDERS","seq":7}.
func isPlainConfirmation(text []byte) bool {
	rest, hasStream := bytes.CutPrefix(text, []byte(`{"stream":"`))
	name, rest, _ := bytes.Cut(rest, []byte(`"`))
	rest, hasSequence := bytes.CutPrefix(rest, []byte(`,"seq":`))
	return hasStream && len(name) > 0 && hasSequence && len(rest) > 1 && string(bytes.TrimLeft(rest, "0123456789")) == "}"
}
