package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
)

func testProduct(t *testing.T) *product {
	t.Helper()
	t.Chdir("../../..") // the texts are those of the repository
	return &product{version: "1.2.3-dev.20260102030405.gabcdef123456", time: time.Unix(1_700_000_000, 0).UTC(), out: t.TempDir()}
}

func TestPackagesAreReproducible(t *testing.T) {
	p := testProduct(t)
	for _, make := range []func() (string, error){
		func() (string, error) { return p.archive("linux", "amd64", []byte("program")) },
		func() (string, error) { return p.debian("amd64", []byte("program")) },
		func() (string, error) { return p.image("amd64", []byte("program")) },
		func() (string, error) { return p.chart(t.Context()) },
	} {
		var first []byte
		for range 2 {
			name, err := make()
			if err != nil {
				t.Fatal(err)
			}
			content, err := os.ReadFile(filepath.Join(p.out, name))
			if err != nil {
				t.Fatal(err)
			}
			if first != nil && !bytes.Equal(first, content) {
				t.Errorf("%s has other bytes the second time", name)
			}
			first = content
		}
	}
}

func TestArchiveHasTheProgram(t *testing.T) {
	p := testProduct(t)
	name, err := p.archive("linux", "arm64", []byte("program"))
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(filepath.Join(p.out, name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	compressed, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	archive, names := tar.NewReader(compressed), ""
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		names += header.Name + "\n"
	}
	if folder := strings.TrimSuffix(name, ".tar.gz"); !strings.Contains(names, folder+"/lanternist\n") || !strings.Contains(names, folder+"/LICENSE\n") {
		t.Errorf("%s has\n%s", name, names)
	}
}

// TestDebianPackage reads the package with dpkg-deb, if that is installed.
func TestDebianPackage(t *testing.T) {
	dpkg, err := exec.LookPath("dpkg-deb")
	if err != nil {
		devstack.Missing(t, "dpkg-deb", err)
	}
	p := testProduct(t)
	name, err := p.debian("amd64", []byte("program"))
	if err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"--field":    "Version: 1.2.3~dev.20260102030405.gabcdef123456",
		"--contents": "./etc/lanternist/data -> /var/lib/lanternist",
	} {
		out, err := exec.Command(dpkg, args, filepath.Join(p.out, name)).CombinedOutput()
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf("dpkg-deb %s: %v, want %q:\n%s", args, err, want, out)
		}
	}
}

// TestShellReadsTheEnvironmentFile fills in the example, and reads it as docs/start/installation.md does.
func TestShellReadsTheEnvironmentFile(t *testing.T) {
	const password = "a&b$c;d"
	example, err := os.ReadFile("files/environment")
	if err != nil {
		t.Fatal(err)
	}
	filled := strings.NewReplacer("#DATABASE_URL", "DATABASE_URL", "PASSWORD", password).Replace(string(example))
	file := filepath.Join(t.TempDir(), "environment")
	if err := os.WriteFile(file, []byte(filled), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `set -a; . "$0"; printenv DATABASE_URL`, file).CombinedOutput()
	if err != nil || !strings.HasPrefix(string(out), "postgres://lanternist:"+password+"@") {
		t.Errorf("DATABASE_URL is %q (%v)", out, err)
	}
}
