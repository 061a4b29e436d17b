package devstack

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
)

// Virtualenv returns the Python of a virtual environment that has exactly the packages, given as NAME==VERSION. The
// first call installs them into the cache.
func Virtualenv(t testing.TB, name string, packages ...string) string {
	t.Helper()
	needServices(t)
	if _, err := exec.LookPath("python3"); err != nil {
		Missing(t, "python3", err)
	}
	python, err := installPython(t.Context(), report, "python3", name, packages)
	requireService(t, name, err)
	return python
}

// OldVirtualenv is Virtualenv with Python 3.11 from conda-forge, for old releases that do not run on today's Python.
func OldVirtualenv(t testing.TB, name string, packages ...string) string {
	t.Helper()
	return forTest(t, name, func(_ context.Context, h *servers.Host) (string, error) {
		return InstallOldVirtualenv(t.Context(), h, name, packages...)
	})
}

// InstallOldVirtualenv is OldVirtualenv for programs that are not tests.
func InstallOldVirtualenv(ctx context.Context, h *servers.Host, name string, packages ...string) (string, error) {
	dir, err := servers.CondaPackage(ctx, h, "python", "3.11")
	if err != nil {
		return "", err
	}
	return installPython(ctx, h.Progress, filepath.Join(dir, "bin", "python3"), name, packages)
}

// installPython returns the Python of a virtual environment in the cache that has exactly the packages.
func installPython(ctx context.Context, progress func(string), base, name string, packages []string) (string, error) {
	version, err := exec.CommandContext(ctx, base, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("%w: python3: %w", servers.ErrUnavailable, err)
	}
	c, err := servers.OpenCache(progress)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(string(version) + strings.Join(packages, " ")))
	python := func(dir string) string { return filepath.Join(dir, "bin", "python") }
	dir, err := c.Folder(fmt.Sprintf("%s-%x", name, sum[:4]), func(to string) error {
		progress("installing " + name + " with pip (once)")
		for _, command := range [][]string{
			{base, "-m", "venv", to},
			append([]string{python(to), "-m", "pip", "install", "-q", "--no-deps", "--no-compile"}, packages...),
		} {
			if out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %s: %w\n%s", servers.ErrUnavailable, command[2], err, out)
			}
		}
		return nil
	})
	return python(dir), err
}
