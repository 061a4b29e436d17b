package natsconn

import (
	"context"
	"errors"
	"slices"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// codeConditionBusy means that another write with a condition on the same subject is being replicated.
const codeConditionBusy jetstream.ErrorCode = 10164

// Code returns the code with which a server has refused a request, or 0.
func Code(err error) jetstream.ErrorCode {
	if api, refused := errors.AsType[*jetstream.APIError](err); refused {
		return api.ErrorCode
	}
	return 0
}

// Conflicts reports whether a write was refused because of its expected sequence. The sequence may be right all the
// same: a server also refuses a write while another one with the same condition is being replicated.
func Conflicts(err error) bool {
	return Code(err) == jetstream.JSErrCodeStreamWrongLastSequence || Code(err) == codeConditionBusy
}

// Passes reports whether a request that failed may succeed later: no server answers, or the servers are choosing a
// leader.
func Passes(err error) bool {
	if api, refused := errors.AsType[*jetstream.APIError](err); refused {
		return api.Code >= 500
	}
	return slices.ContainsFunc([]error{
		nats.ErrTimeout, nats.ErrNoResponders, nats.ErrNoServers, nats.ErrDisconnected, nats.ErrConnectionReconnecting, nats.ErrReconnectBufExceeded,
		nats.ErrStaleConnection, jetstream.ErrNoStreamResponse, jetstream.ErrNoHeartbeat, context.DeadlineExceeded,
	}, func(passing error) bool { return errors.Is(err, passing) })
}
