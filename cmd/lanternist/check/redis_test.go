package check

import (
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestFixOfAnEvictionPolicy(t *testing.T) {
	url := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}}).Redis()
	server := redis.NewClient(&redis.Options{Addr: strings.TrimPrefix(url, "redis://")})
	defer server.Close()
	for name, value := range map[string]string{"maxmemory": "100mb", "maxmemory-policy": "allkeys-lru"} {
		if err := server.ConfigSet(t.Context(), name, value).Err(); err != nil {
			t.Fatal(err)
		}
	}
	problems := checkSinks(t.Context(), &config.Config{Redis: &config.Redis{URL: config.NewSecret(url), Prefix: new("")}})
	if len(problems) != 1 || !strings.Contains(problems[0].Fix, "noeviction") {
		t.Errorf("%+v", problems)
	}
}
