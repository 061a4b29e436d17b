package devstack

import (
	"context"
	"os/exec"
	"path/filepath"

	"github.com/lanternist/lanternist/internal/servers"
)

const meilisearchVersion = "1.5.1"

// StartMeilisearch starts a Meilisearch from conda-forge. It needs no key, and sends no analytics.
func StartMeilisearch(ctx context.Context, h *servers.Host, c *servers.Cache) (*servers.Daemon, error) {
	installed, err := servers.CondaPackage(ctx, h, c, "meilisearch", meilisearchVersion)
	if err != nil {
		return nil, err
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "meilisearch",
		Command: func(ports []int) *exec.Cmd {
			return exec.Command(filepath.Join(installed, "bin", "meilisearch"),
				"--no-analytics", "--http-addr", servers.Loopback(ports[0]), "--log-level", "WARN")
		},
		Ready: answers("/health", "available"),
	})
}
