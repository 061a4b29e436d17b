// Package imitation provides a Redis for tests on machines without redis-server: miniredis, an imitation inside the
// test's process. Test files import it for its side effect. The product does not import it, so it is not linked with
// the imitation.
package imitation

import (
	"github.com/alicebob/miniredis/v2"

	"github.com/lanternist/lanternist/internal/servers"
)

func init() {
	servers.Imitate = func(address string) (servers.Imitation, error) {
		m := miniredis.NewMiniRedis()
		return m, m.StartAddr(address)
	}
}
