package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
)

// contentType is the header with the content type of a CloudEvent in binary mode.
const contentType = "ce-datacontenttype"

// Send implements relay.Target. It publishes all messages, and then waits for the confirmation of each.
func (t *target) Send(ctx context.Context, messages []relay.Message) (rejected []relay.Rejected, err error) {
	defer t.watch(ctx)()
	if _, err := t.connect(); err != nil {
		return nil, err
	}
	first, errs := t.inbox.begin(len(messages)), make([]error, len(messages))
	var d draft
	for i := range messages {
		msg, err := t.message(&d, &messages[i])
		if err == nil {
			msg.Reply = t.inbox.subject(first + uint64(i))
			err = t.conn.PublishMsg(msg)
		}
		errs[i] = cmp.Or(err, errPending)
	}
	t.await(ctx, messages, first, errs)
	ctx, cancel := context.WithTimeout(ctx, confirmWithin) // for all questions that this needs
	defer cancel()
	for i, err := range errs {
		if err != nil {
			rejected = append(rejected, relay.Rejected{Index: i, Err: t.classify(ctx, &messages[i], err)})
		}
	}
	return rejected, nil
}

// errPending marks a message that is published and has no reply yet.
var errPending = errors.New("not confirmed")

// await replaces each errPending in errs with the outcome of its message.
func (t *target) await(ctx context.Context, messages []relay.Message, first uint64, errs []error) {
	ctx, cancel := context.WithTimeoutCause(ctx, confirmWithin, jetstream.ErrAsyncPublishTimeout)
	defer cancel()
	// settle sets the pending messages to an error, or to their denial if there is one.
	settle := func(err error) {
		for i := range errs {
			if errors.Is(errs[i], errPending) {
				errs[i] = cmp.Or(t.denial(t.subjectOf(&messages[i])), err)
			}
		}
	}
	settle(errPending)
	for oldest := range errs {
		for errors.Is(errs[oldest], errPending) {
			select {
			case reply := <-t.inbox.replies:
				if i, ok := t.inbox.index(reply, first); ok && errors.Is(errs[i], errPending) {
					errs[i] = replyError(reply)
				}
			case <-t.denials:
				settle(errPending)
			case <-t.inbox.lost:
				settle(nats.ErrDisconnected)
			case <-ctx.Done():
				settle(context.Cause(ctx))
			}
		}
	}
}

// draft is the memory of one message. The client copies a message when it is published, so the next can reuse it.
type draft struct {
	msg    nats.Msg
	values []string // of the headers
}

func (d *draft) reset(subject string, data []byte, headers int) {
	if d.msg.Header == nil {
		d.msg.Header = nats.Header{}
	}
	clear(d.msg.Header)
	d.msg.Subject, d.msg.Data, d.values = subject, data, slices.Grow(d.values[:0], headers)
}

func (d *draft) set(name, value string) {
	d.values = append(d.values, value)
	d.msg.Header[name] = d.values[len(d.values)-1:]
}

// message returns the form in which a message is published, in the memory of d.
func (t *target) message(d *draft, m *relay.Message) (*nats.Msg, error) {
	subject := t.subjectOf(m)
	if problem := wrongSubject(subject); problem != "" {
		return nil, fmt.Errorf("%w: %s", nats.ErrBadSubject, problem)
	}
	d.reset(subject, m.Body, len(m.Headers)+2)
	for _, h := range m.Headers {
		d.set(h.Name, h.Value)
	}
	if d.msg.Header.Get(contentType) == "" {
		d.set("Content-Type", m.ContentType)
	}
	d.set(jetstream.MsgIDHeader, url.PathEscape(m.ID)+"@"+subject)
	return &d.msg, nil
}

// subjectOf returns the subject that a message names, or else that of the address.
func (t *target) subjectOf(m *relay.Message) string {
	if m.Topic != "" {
		return escape(m.Topic)
	}
	return t.subject
}
