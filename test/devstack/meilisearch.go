package devstack

import (
	"context"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

const meilisearchVersion = "1.5.1"

// StartMeilisearch starts a Meilisearch from conda-forge. It needs no key, and sends no analytics.
func StartMeilisearch(ctx context.Context, h *servers.Host, c *servers.Cache) (*servers.Daemon, error) {
	installed, err := servers.CondaPackage(ctx, h, c, "meilisearch", meilisearchVersion)
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("meilisearch")
	if err != nil {
		return nil, err
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name:  "meilisearch",
		Ports: 1,
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(filepath.Join(installed, "bin", "meilisearch"),
				"--no-analytics", "--http-addr", servers.Loopback(ports[0]), "--log-level", "WARN")
			cmd.Dir, cmd.Env = dir, servers.ServiceEnv(dir)
			return cmd
		},
		Ready: func(ctx context.Context, ports []int, _ int) error {
			return answers(ctx, ports[0], "/health", "available")
		},
		URL:         func(ports []int) string { return "http://" + servers.Loopback(ports[0]) },
		StopSignal:  syscall.SIGTERM,
		EndSignal:   syscall.SIGKILL,
		DeathSignal: syscall.SIGKILL,
		ReadyWithin: time.Minute,
		StopWithin:  10 * time.Second,
	})
}
