package cache

import (
	"context"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/projectors/sink"
)

type movedError struct{}

func (movedError) Error() string { return "MOVED 7 127.0.0.1:7001" }
func (movedError) RedisError()   {}

func TestRedirectionStopsOnlyAClientOfOneServer(t *testing.T) {
	inCluster := slotWatch{}.ProcessHook(func(context.Context, redis.Cmder) error { return movedError{} })(t.Context(), nil)
	if class := sink.Class(classify("write", inCluster)); class != sink.Transient {
		t.Errorf("in a cluster, the class is %v", class)
	}
	if class := sink.Class(classify("write", movedError{})); class != sink.Fatal {
		t.Errorf("with one server, the class is %v", class)
	}
}
