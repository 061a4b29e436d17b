package devstack

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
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

func newFakeGCS(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	installed, err := h.CachedFolder("fake-gcs-server-"+fakeGCSVersion, func(dir string) error {
		h.Progress("building fake-gcs-server " + fakeGCSVersion + " (once)")
		cmd := exec.Command("go", "install", "-tags=disable_grpc_modules", "github.com/fsouza/fake-gcs-server@v"+fakeGCSVersion)
		cmd.Env = append(cmd.Environ(), "GOBIN="+dir)
		return h.Run(ctx, cmd)
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "fake-gcs-server",
		Command: func(ports []int) *exec.Cmd {
			return exec.Command(filepath.Join(installed, "fake-gcs-server"), "-backend", "memory", "-scheme", "http", "-host", "127.0.0.1",
				"-port", strconv.Itoa(ports[0]), "-external-url", "http://"+servers.Loopback(ports[0]))
		},
		Ready:       answers("/storage/v1/b", "storage#buckets"),
		ReadyWithin: 2 * time.Minute,
	})
}

// Azurite starts Microsoft's emulator of Azure Blob Storage without containers, and returns its URL. It ends with the
// test.
func Azurite(t testing.TB) string { return ownServer(t, "Azurite", newAzurite).URL() }

func newAzurite(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	installed, err := h.CachedFolder("azurite-"+azuriteVersion, func(dir string) error {
		h.Progress("installing Azurite " + azuriteVersion + " with npm (once)")
		return h.Run(ctx, exec.Command("npm", "install", "--prefix", dir, "--ignore-scripts", "--no-audit", "--no-fund",
			"--no-update-notifier", "azurite@"+azuriteVersion))
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "azurite",
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command("node", filepath.Join(installed, "node_modules", ".bin", "azurite-blob"), "--blobHost", "127.0.0.1",
				"--blobPort", strconv.Itoa(ports[0]), "--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--silent")
			cmd.Env = []string{"AZURITE_ACCOUNTS=" + AzuriteAccount + ":" + AzuriteKey}
			return cmd
		},
		Ready:       answers("/"+AzuriteAccount+"?comp=list", "AuthorizationFailure"),
		ReadyWithin: 2 * time.Minute,
	})
}
