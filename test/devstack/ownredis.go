package devstack

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
)

// OwnRedis starts a server for one test, with a configuration file that has the lines. At each start, args returns
// further arguments. A node of a cluster has a second port for its bus.
func OwnRedis(t testing.TB, name string, clustered bool, lines []string, args func() []string) *OwnServer {
	t.Helper()
	return ownServer(t, "Redis", func(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
		binary, err := exec.LookPath("redis-server")
		if err != nil {
			return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
		}
		dir, err := h.Subdir(name)
		if err != nil {
			return nil, err
		}
		file, err := h.WriteFile(dir, "redis.conf", strings.Join(lines, "\n")+"\n")
		if err != nil {
			return nil, err
		}
		s, err := servers.StartRedisIn(ctx, h, binary, dir, clustered, func() []string { return append([]string{file}, args()...) })
		return s.Daemon, err
	})
}

// SharedRedis returns the URL of the server that all tests share. An imitation is not shared, because it lives in the
// process of the test.
func SharedRedis(t testing.TB) string {
	t.Helper()
	const variable = "LANTERNIST_REDIS_URL"
	if _, err := exec.LookPath("redis-server"); err != nil && servers.Imitate != nil && os.Getenv(variable) == "" {
		return PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}}).Redis()
	}
	return sharedService(t, request{Service: "redis"}, variable)
}
