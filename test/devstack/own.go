package devstack

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// OwnServer is a server that belongs to one test, which may kill it and start it again.
type OwnServer struct{ daemon *daemon }

// URL returns the address of the server. It stays the same.
func (s *OwnServer) URL() string { return s.daemon.url() }

// Ports returns the ports of the server. They stay the same.
func (s *OwnServer) Ports() []int {
	s.daemon.mu.Lock()
	defer s.daemon.mu.Unlock()
	return s.daemon.fixed
}

// Kill ends the server with SIGKILL and returns when it has ended.
func (s *OwnServer) Kill() error { return s.daemon.kill() }

// Start starts the server again with its data and returns when it answers.
func (s *OwnServer) Start(ctx context.Context) error { return s.daemon.start(ctx) }

// ownServer starts a server for one test, and ends it when the test ends.
func ownServer(t testing.TB, program string, start func(context.Context, *host, *cache) (*daemon, error)) *OwnServer {
	t.Helper()
	return &OwnServer{forTest(t, program, start)}
}

// forTest calls start with a new host, which is closed when the test ends.
func forTest[T any](t testing.TB, program string, start func(context.Context, *host, *cache) (T, error)) T {
	t.Helper()
	needServices(t)
	ctx, cancel := context.WithTimeout(context.Background(), serviceWithin)
	defer cancel()
	dir, err := newDir("", "own-*")
	requireService(t, program, err)
	h, err := newHost(dir, nil, report)
	if err != nil {
		requireService(t, program, errors.Join(err, dir.remove()))
	}
	t.Cleanup(func() {
		if err := h.close(); err != nil {
			t.Errorf("close %s: %v", program, err)
		}
	})
	c, err := openCache(h.progress)
	requireService(t, program, err)
	started, err := start(ctx, h, c)
	requireService(t, program, err)
	return started
}

// startOwn starts a server with the programs in the cache.
func startOwn(ctx context.Context, h *host, start func(context.Context, *host, *cache) (*daemon, error)) (*daemon, error) {
	c, err := openCache(h.progress)
	if err != nil {
		return nil, err
	}
	return start(ctx, h, c)
}

// mavenLibraries returns a folder with the jar files of Maven artifacts, GROUP:ARTIFACT:VERSION, and of everything that
// they need. The first one gives the folder its name.
func mavenLibraries(ctx context.Context, h *host, c *cache, artifacts ...string) (string, error) {
	maven, err := exec.LookPath("mvn")
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	var dependencies strings.Builder
	for _, artifact := range artifacts {
		p := strings.Split(artifact, ":")
		fmt.Fprintf(&dependencies, "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>", p[0], p[1], p[2])
	}
	first := strings.Split(artifacts[0], ":")
	dir, err := c.folder(first[1]+"-"+first[2], func(dir string) error {
		pom := `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
<groupId>lanternist</groupId><artifactId>libraries</artifactId><version>1</version><packaging>pom</packaging>
<dependencies>` + dependencies.String() + `</dependencies></project>`
		if err := writeFile(filepath.Join(dir, "pom.xml"), strings.NewReader(pom), 0); err != nil {
			return err
		}
		h.progress("copying " + artifacts[0] + " with Maven (once)")
		cmd := exec.Command(maven, "-B", "-q", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+dir)
		cmd.Dir = dir
		return h.run(ctx, cmd)
	})
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return dir, nil
}
