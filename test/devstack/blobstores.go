package devstack

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// The versions of the emulators that FakeGCS and Azurite start.
const (
	fakeGCSVersion = "1.56.1"
	azuriteVersion = "3.38.0"
)

// The only storage account of Azurite, and its key.
const (
	AzuriteAccount = "lanternist"
	AzuriteKey     = "bGFudGVybmlzdA=="
)

// FakeGCS starts an emulator of Google Cloud Storage without buckets, and returns its URL. It ends with the test.
func FakeGCS(t testing.TB) string { return ownServer(t, "fake-gcs-server", newFakeGCS).URL() }

func newFakeGCS(ctx context.Context, h *servers.Host, c *servers.Cache) (*servers.Daemon, error) {
	installed, err := c.Folder("fake-gcs-server-"+fakeGCSVersion, func(dir string) error {
		h.Progress("building fake-gcs-server " + fakeGCSVersion + " (once)")
		cmd := exec.Command("go", "install", "-tags=disable_grpc_modules", "github.com/fsouza/fake-gcs-server@v"+fakeGCSVersion)
		cmd.Env = append(cmd.Environ(), "GOBIN="+dir)
		return h.Run(ctx, cmd)
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	return startBlobStore(ctx, h, "fake-gcs-server", "/storage/v1/b", "storage#buckets", func(port string) *exec.Cmd {
		return exec.Command(filepath.Join(installed, "fake-gcs-server"), "-backend", "memory", "-scheme", "http", "-host", "127.0.0.1",
			"-port", port, "-external-url", "http://127.0.0.1:"+port)
	})
}

// Azurite starts Microsoft's emulator of Azure Blob Storage without containers, and returns its URL. It ends with the
// test.
func Azurite(t testing.TB) string { return ownServer(t, "Azurite", newAzurite).URL() }

func newAzurite(ctx context.Context, h *servers.Host, c *servers.Cache) (*servers.Daemon, error) {
	installed, err := c.Folder("azurite-"+azuriteVersion, func(dir string) error {
		h.Progress("installing Azurite " + azuriteVersion + " with npm (once)")
		return h.Run(ctx, exec.Command("npm", "install", "--prefix", dir, "--ignore-scripts", "--no-audit", "--no-fund",
			"--no-update-notifier", "azurite@"+azuriteVersion))
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	return startBlobStore(ctx, h, "azurite", "/"+AzuriteAccount+"?comp=list", "AuthorizationFailure", func(port string) *exec.Cmd {
		cmd := exec.Command("node", filepath.Join(installed, "node_modules", ".bin", "azurite-blob"), "--blobHost", "127.0.0.1",
			"--blobPort", port, "--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--silent")
		cmd.Env = []string{"AZURITE_ACCOUNTS=" + AzuriteAccount + ":" + AzuriteKey}
		return cmd
	})
}

// startBlobStore starts an emulator that keeps its objects in memory. It is ready when its answer for path has text.
func startBlobStore(ctx context.Context, h *servers.Host, name, path, text string, command func(port string) *exec.Cmd) (*servers.Daemon, error) {
	dir, err := h.Subdir(name)
	if err != nil {
		return nil, err
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name:  name,
		Ports: 1,
		Command: func(ports []int) *exec.Cmd {
			cmd := command(strconv.Itoa(ports[0]))
			cmd.Dir, cmd.Env = dir, append(servers.ServiceEnv(dir), cmd.Env...)
			return cmd
		},
		Ready:       func(ctx context.Context, ports []int, _ int) error { return answers(ctx, ports[0], path, text) },
		URL:         func(ports []int) string { return "http://" + servers.Loopback(ports[0]) },
		StopSignal:  syscall.SIGTERM,
		EndSignal:   syscall.SIGKILL,
		DeathSignal: syscall.SIGKILL,
		ReadyWithin: 2 * time.Minute,
		StopWithin:  10 * time.Second,
	})
}
