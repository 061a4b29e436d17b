package dev

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lanternist/lanternist/test/testplan"
)

// silentSource returns a configuration file whose source takes connections, and never answers.
func silentSource(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	text := "source: {url: 'postgres://u@" + listener.Addr().String() + "/d?connect_timeout=3600', tables: [public.t]}\nevents: {consumers: {q: {queue: {}}}}"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestPauseGivesUp(t *testing.T) {
	file := silentSource(t)
	_, f, err := loadFolders(file)
	if err != nil {
		t.Fatal(err)
	}
	dir, lock, err := f.create("run")
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(dir)
	defer lock.Close()
	synctest.Test(t, func(t *testing.T) {
		if _, err := Pause(t.Context(), Options{File: file}, []string{"true"}); err == nil || !strings.Contains(err.Error(), "within 1m0s") {
			t.Errorf("got %v", err)
		}
	})
}

func TestRemovalGivesUp(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	cfg, _, err := loadFolders(silentSource(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := remove(t.Context(), cfg, nil); err == nil || !strings.Contains(err.Error(), "deadline exceeded") {
		t.Errorf("got %v", err)
	}
}
