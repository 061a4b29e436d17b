package pgstate

import (
	"fmt"
	"hash/crc32"
	"testing"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/clustertest"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestBackend(t *testing.T) {
	t.Parallel()
	url := devstack.Postgres(t).URL()
	clustertest.Run(t, func(t *testing.T, home string) (cluster.Backend, error) {
		return Open(t.Context(), Config{URL: url, Schema: fmt.Sprint("state_", crc32.ChecksumIEEE([]byte(home)))}, quiet)
	})
}
