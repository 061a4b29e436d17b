package devstack

import (
	"crypto/sha256"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Virtualenv returns the Python of a virtual environment that has exactly the packages, given as NAME==VERSION. The
// first call installs them into the cache.
func Virtualenv(t testing.TB, name string, packages ...string) string {
	t.Helper()
	needServices(t)
	version, err := exec.CommandContext(t.Context(), "python3", "--version").Output()
	if err != nil {
		Missing(t, "python3", err)
	}
	c, err := openCache(report)
	requireService(t, name, err)
	sum := sha256.Sum256([]byte(string(version) + strings.Join(packages, " ")))
	python := func(dir string) string { return filepath.Join(dir, "bin", "python") }
	dir, err := c.folder(fmt.Sprintf("%s-%x", name, sum[:4]), func(to string) error {
		report("installing " + name + " with pip (once)")
		for _, command := range [][]string{
			{"python3", "-m", "venv", to},
			append([]string{python(to), "-m", "pip", "install", "-q", "--no-deps", "--no-compile"}, packages...),
		} {
			if out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %s: %w\n%s", ErrUnavailable, command[2], err, out)
			}
		}
		return nil
	})
	requireService(t, name, err)
	return python(dir)
}
