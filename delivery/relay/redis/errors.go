package redis

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

var (
	errNoStream = errors.New("neither the URL nor the message names a stream")
	errNoAnswer = errors.New("the server has not answered")
	errTooLarge = errors.New("the server has the limit proto-max-bulk-len")
)

// classify returns the error of a message with its class.
func classify(m *relay.Message, stream string, err error) error {
	if answer, ok := errors.AsType[redis.Error](err); ok {
		code, _, _ := strings.Cut(answer.Error(), " ")
		err = secret.HideFromLog(err, "redis: "+code)
	}
	err = fmt.Errorf("redis stream %q: %w", stream, err)
	is := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return redis.HasErrorPrefix(err, prefix) })
	}
	switch {
	case errors.Is(err, errNoStream):
		return relay.NoTopic(m, "write ?stream=NAME at the end of the URL, or give the relay a topic", err)
	case redis.IsAuthError(err):
		return sink.Fatalf("check the user and password in the URL", "%w", err)
	case redis.IsPermissionError(err) && strings.Contains(err.Error(), "permissions to run"):
		return sink.Fatalf("allow the user the command that the error names", "%w", err)
	case redis.IsPermissionError(err):
		return relay.WrongTopic(m, "allow the user to write to the key of the stream", err)
	case is("WRONGTYPE"):
		return relay.WrongTopic(m, "choose another stream: the key has another kind of value", err)
	case errors.Is(err, errTooLarge), is("Protocol error: invalid bulk length", "string exceeds maximum allowed size", "Elements are too large"):
		return sink.Permanentf("%w: the event has %d bytes", err, len(m.Body))
	case is("unknown command"):
		return sink.Fatalf("use Redis 5 or later, or a compatible server", "%w", err)
	case is("MOVED", "ASK", "CROSSSLOT"):
		return sink.Fatalf("use a Redis that is not a cluster", "%w", err)
	case is("DB index is out of range"):
		return sink.Fatalf("write another number of a database in the URL", "%w", err)
	}
	return err
}

// isUnknownOption reports whether a server does not know the option IDMP. Redis then reads the word as the id of the entry.
func isUnknownOption(err error) bool {
	return redis.HasErrorPrefix(err, "Invalid stream ID") || redis.HasErrorPrefix(err, "syntax error") || redis.HasErrorPrefix(err, "wrong number of arguments")
}
