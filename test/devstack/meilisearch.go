package devstack

import (
	"context"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

const meilisearchVersion = "1.5.1"

// newMeilisearch starts a Meilisearch from conda-forge. It needs no key, and sends no analytics.
func newMeilisearch(ctx context.Context, h *host, c *cache) (*daemon, error) {
	installed, err := condaPackage(ctx, h, c, "meilisearch", meilisearchVersion)
	if err != nil {
		return nil, err
	}
	dir, err := h.subdir("meilisearch")
	if err != nil {
		return nil, err
	}
	return startDaemon(ctx, h, daemonSpec{
		name:  "meilisearch",
		ports: 1,
		command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(filepath.Join(installed, "bin", "meilisearch"),
				"--no-analytics", "--http-addr", loopback(ports[0]), "--log-level", "WARN")
			cmd.Dir, cmd.Env = dir, serviceEnv(dir)
			return cmd
		},
		ready: func(ctx context.Context, ports []int, _ int) error {
			return answers(ctx, ports[0], "/health", "available")
		},
		url:         func(ports []int) string { return "http://" + loopback(ports[0]) },
		stopSignal:  syscall.SIGTERM,
		endSignal:   syscall.SIGKILL,
		deathSignal: syscall.SIGKILL,
		readyWithin: time.Minute,
		stopWithin:  10 * time.Second,
	})
}
