// Command release builds the files that users install: archives for Linux and macOS, Debian packages, container images,
// the Helm chart, the packages of the clients, a list of the modules in the program, and checksums. All have the
// version of package buildversion. The same commit and the same versions of Go, npm and Python give the same bytes.
//
// It writes image and chart itself, because both are only tar archives. So it needs no container engine, no base image
// and no Helm. `make release-test` gives the results to buildah, Helm, npm and pip.
package main

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/test/gobuild"
)

var (
	//go:embed files
	files embed.FS
	//go:embed files/lanternist.service
	unit []byte
	//go:embed files/environment
	environment []byte
)

// platforms are those for which a release can be built.
var platforms = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64"}

// product has the properties of one build.
type product struct {
	version string // "1.2.3", or a pre-release between releases
	commit  string
	time    time.Time // time of the commit; all files have it
	out     string
}

func main() {
	out := flag.String("out", "build/release", "folder for the results")
	targets := flag.String("targets", strings.Join(platforms, ","), "platforms, separated by commas")
	clients := flag.Bool("clients", true, "build the packages of the clients, with npm and python3")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *out, strings.Split(*targets, ","), *clients); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

func run(ctx context.Context, out string, targets []string, clients bool) error {
	p, err := describeCheckout(ctx)
	if err := errors.Join(err, checkRequest(targets, clients)); err != nil {
		return err
	}
	p.out = out
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	packers := []func(context.Context) (string, error){p.chart}
	if clients {
		packers = append(packers, p.npmPackage, p.wheel)
	}
	var names []string
	for _, packer := range packers {
		name, err := packer(ctx)
		if err != nil {
			return err
		}
		names = append(names, name)
	}
	for _, target := range targets {
		goos, arch, _ := strings.Cut(target, "/")
		made, err := p.build(ctx, goos, arch)
		if err != nil {
			return fmt.Errorf("%s: %w", target, err)
		}
		names = append(names, made...)
	}
	return p.checksums(names)
}

// checkRequest returns all problems that can be found before the first compilation.
func checkRequest(targets []string, clients bool) error {
	var problems []error
	for _, target := range targets {
		if !slices.Contains(platforms, target) {
			problems = append(problems, fmt.Errorf("unknown platform %q; choose from %s", target, strings.Join(platforms, ",")))
		}
	}
	for _, program := range []string{"npm", "python3"} {
		if _, err := exec.LookPath(program); err != nil && clients {
			problems = append(problems, fmt.Errorf("the clients need %s; install it, or run: make release CLIENTS=false", program))
		}
	}
	return errors.Join(problems...)
}

// build compiles the program for a platform and packs it. It returns the names of the created files.
func (p *product) build(ctx context.Context, goos, arch string) ([]string, error) {
	binary := filepath.Join(p.out, "bin", goos+"-"+arch, "lanternist")
	cmd := gobuild.Release(ctx, "./cmd/lanternist", binary, "-buildvcs=true", "-ldflags=-s -w -X main.version="+p.version)
	cmd.Env = append(cmd.Env, "GOOS="+goos, "GOARCH="+arch)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("build: %w", err)
	}
	program, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	archive, err := p.archive(goos, arch, program)
	if err != nil {
		return nil, err
	}
	list, err := p.moduleList(goos, arch, binary)
	if err != nil {
		return nil, err
	}
	made := []string{archive, list}
	if goos == "linux" {
		deb, err := p.debian(arch, program)
		if err != nil {
			return nil, err
		}
		image, err := p.image(arch, program)
		if err != nil {
			return nil, err
		}
		made = append(made, deb, image)
	}
	return made, nil
}

// name returns the name of a file without its extension.
func (p *product) name(goos, arch string) string {
	return "lanternist-" + p.version + "-" + goos + "-" + arch
}

func (p *product) write(name string, content []byte) (string, error) {
	return name, os.WriteFile(filepath.Join(p.out, name), content, 0o644)
}

// checksums writes the file that sha256sum --check reads.
func (p *product) checksums(names []string) error {
	slices.Sort(names)
	var text strings.Builder
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(p.out, name))
		if err != nil {
			return err
		}
		fmt.Fprintf(&text, "%x  %s\n", sha256.Sum256(content), name)
	}
	_, err := p.write("SHA256SUMS", []byte(text.String()))
	fmt.Print(text.String())
	return err
}

// output runs a program in a folder, and returns what it has printed.
func output(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s%s", strings.Join(cmd.Args, " "), err, out, exit.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}
