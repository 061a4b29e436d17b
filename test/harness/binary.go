package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/test/gobuild"
)

const (
	mainPackage = "github.com/lanternist/lanternist/cmd/lanternist"
	tags        = "-tags=faultpoint,disable_grpc_modules"
)

// Binary is BinaryPath for a test. It skips the test under -short.
func Binary(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("needs the daemon; run without -short")
	}
	path, err := BinaryPath()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// BinaryPath returns the path of the program lanternist. It has fault points, which do nothing unless its environment
// names them. The first call builds it, unless LANTERNIST_E2E_BINARY names it.
//
// Go's test cache records the variables that a test reads and the files that it examines. So the call also makes the
// cached result depend on the program. It must therefore come from a test, and not from TestMain.
func BinaryPath() (string, error) { return binaryPath() }

var binaryPath = sync.OnceValues(func() (string, error) {
	file := os.Getenv("LANTERNIST_E2E_BINARY")
	switch {
	case file == "":
		return build(context.Background())
	case os.Getenv("LANTERNIST_E2E_BUILD_ID") != "": // set by make, which renews the file's time at each run
		return file, nil
	}
	_, err := os.Stat(file)
	return file, err
})

// packageDir is the working directory before a test has changed it.
var packageDir, errPackageDir = os.Getwd()

// build brings the program in the module's folder build up to date. The packages of a run share that file.
func build(ctx context.Context) (string, error) {
	root, err := examineSources(ctx)
	if err != nil {
		return "", fmt.Errorf("list the sources of the daemon: %w", err)
	}
	lock, err := os.Open(filepath.Join(root, "Makefile")) // not go.mod, which the go command locks itself
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("wait for another build of the daemon: %w", err)
	}
	folder, flags := "e2e", []string{"-buildvcs=false", "-trimpath", "-ldflags=-w", tags} // as in the Makefile
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		folder, flags = "race", append(flags, "-race")
	}
	file := filepath.Join(root, "build", folder, "lanternist")
	cmd := gobuild.Command(ctx, mainPackage, file, flags...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the daemon: %w\n%s", err, out)
	}
	return file, nil
}

// examineSources calls Stat for the folders and files that the program is built from. It returns the module's folder.
func examineSources(ctx context.Context) (root string, err error) {
	if errPackageDir != nil {
		return "", errPackageDir
	}
	const format = `{{if and .Module .Module.Main}}{{println .Module.Dir}}{{println .Dir}}` +
		`{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`
	cmd := exec.CommandContext(ctx, "go", "list", tags, "-deps", "-f", format, mainPackage)
	cmd.Dir, cmd.Stderr = packageDir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", err
	}
	paths := strings.Split(strings.TrimSpace(string(out)), "\n")
	for _, path := range paths {
		if _, err := os.Stat(path); err != nil {
			return "", err
		}
	}
	return paths[0], nil
}
