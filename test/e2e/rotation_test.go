package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestStoppedRelayGetsNewPassword changes a password at the broker, and in the file only after the relay has stopped.
func TestStoppedRelayGetsNewPassword(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Program: "redis-server"}})
	address := strings.TrimPrefix(stack.Redis(), "redis://")
	admin := redis.NewClient(&redis.Options{Addr: address})
	defer admin.Close()
	require := func(password string) {
		check(t, admin.Do(t.Context(), "ACL", "SETUSER", "app", "on", "resetpass", ">"+password, "~*", "+@all").Err())
		check(t, admin.Do(t.Context(), "CLIENT", "KILL", "USER", "app").Err())
	}
	require("first")
	c := installCluster(t, clusterOptions{
		alone: true, tables: []string{"public.notes"}, files: map[string][]byte{"password": []byte("first")},
		views: map[string][]byte{"notes": []byte("view: notes\nfrom: public.notes\nfields: {id: }\npostgres: {}\n")},
		more:  "events: {consumers: {copy: {types: [notes.*], to: 'redis://app:${file:password}@" + address + "/0?stream=notes'}}}\n",
	})
	c.database.Exec("CREATE TABLE notes (id int PRIMARY KEY)")
	c.start()

	require("second")
	c.database.Exec("INSERT INTO notes VALUES (1)")
	devstack.Eventually(t, reachWithin, func() error { return c.shows("/v1/status", "WRONGPASS") })
	c.write("password", []byte("second"))
	devstack.Eventually(t, reachWithin, func() error {
		if n, err := admin.XLen(t.Context(), "notes").Result(); n != 1 {
			return fmt.Errorf("the stream has %d events: %w", n, err)
		}
		return nil
	})
}
