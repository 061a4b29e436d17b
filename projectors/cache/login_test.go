package cache

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// startSentinel starts a sentinel that knows a server as "main", and returns its address.
func startSentinel(t *testing.T, primary string) string {
	ports, err := servers.FreePorts(1)
	must(t, err)
	file := filepath.Join(t.TempDir(), "sentinel.conf")
	text := fmt.Sprintf("bind 127.0.0.1\nport %d\nsentinel monitor main %s 2\n", ports[0], strings.Replace(primary, ":", " ", 1))
	must(t, os.WriteFile(file, []byte(text), 0o600))
	cmd := exec.CommandContext(t.Context(), "redis-server", file, "--sentinel")
	must(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	return fmt.Sprint("127.0.0.1:", ports[0])
}

// passwordSetter returns a function that replaces the password of a user, and ends the user's connections.
func passwordSetter(t *testing.T, address, user string) func(password string) {
	admin := redis.NewClient(&redis.Options{Addr: address, PoolSize: 1})
	t.Cleanup(func() { admin.Close() })
	devstack.Eventually(t, time.Minute, func() error { return admin.Ping(t.Context()).Err() })
	return func(password string) {
		must(t, admin.Do(t.Context(), "ACL", "SETUSER", user, "on", "resetpass", ">"+password, "~*", "&*", "+@all").Err())
		must(t, admin.Do(t.Context(), "CLIENT", "KILL", "USER", user).Err())
	}
}

func TestPasswordIsReadAgain(t *testing.T) {
	t.Parallel()
	start := func(t *testing.T) string {
		stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Program: "redis-server"}})
		return strings.TrimPrefix(stack.Redis(), "redis://")
	}
	t.Run("single", func(t *testing.T) {
		address := start(t)
		changePasswords(t, "redis://:PASSWORD@"+address+"/2", passwordSetter(t, address, "default"))
	})
	t.Run("cluster", func(t *testing.T) {
		address := strings.TrimPrefix(oneNodeCluster(t), "redis+cluster://")
		changePasswords(t, "redis+cluster://app:PASSWORD@"+address, passwordSetter(t, address, "app"))
	})
	t.Run("sentinel", func(t *testing.T) {
		primary := start(t)
		sentinel := startSentinel(t, primary)
		atPrimary, atSentinel := passwordSetter(t, primary, "default"), passwordSetter(t, sentinel, "default")
		must(t, clientOf(t, "redis+sentinel://:needless@"+sentinel+"?master_name=main", "", nil).Ping(t.Context()))
		url := "redis+sentinel://:s-PASSWORD@" + sentinel + "/1?master_name=main&client_name=n&username=default&password=PASSWORD"
		changePasswords(t, url, func(password string) {
			atSentinel("s-" + password)
			atPrimary(password)
		})
	})
}

// changePasswords changes the password of a client's file and of its servers, in both orders.
func changePasswords(t *testing.T, pattern string, require func(password string)) {
	file, url := filepath.Join(t.TempDir(), "password"), strings.ReplaceAll(pattern, "PASSWORD", "first")
	require("first")
	c := clientOf(t, url, "", func(cfg *Config) {
		cfg.RenewableURL = secret.New(url, func() (string, error) {
			password, err := os.ReadFile(file)
			return strings.ReplaceAll(pattern, "PASSWORD", string(password)), err
		})
	})
	s, g := liveStore(t, c, orders)

	must(t, os.WriteFile(file, []byte("second"), 0o600))
	require("first")
	mustWrite(t, g, 1, order("1", "7", "", "1"))
	require("second")
	mustWrite(t, g, 2, order("1", "7", "", "2"))

	must(t, os.Remove(file))
	require("third")
	var stopped interface{ Corrected(context.Context) bool }
	if err := c.Ping(t.Context()); sink.Class(err) != sink.Fatal || !strings.Contains(err.Error(), file) || !errors.As(err, &stopped) {
		t.Fatalf("refusal with a missing file: %v", err)
	}
	must(t, os.WriteFile(file, []byte("third"), 0o600))
	if !stopped.Corrected(t.Context()) {
		t.Error("the projector stays stopped after the file has changed")
	}
	must(t, c.Check(t.Context()))
	wantDocument(t, s, "1", "2 @2")
}
