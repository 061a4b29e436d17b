package servers

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// errChecksum means that a file has another content than expected.
var errChecksum = errors.New("checksum mismatch")

// Cache keeps downloaded archives and their unpacked contents, for all stacks of this user.
type Cache struct {
	dir      string
	client   *http.Client
	progress func(line string)
}

// artifact is an archive that can be downloaded.
type artifact struct {
	file   string // its name in the cache
	sha256 string // pinned, hex; "" if fetch compares with a published checksum
	// fetch writes the archive to a file that does not exist yet.
	fetch func(ctx context.Context, path string) error
}

// OpenCache opens the user's cache folder, or a folder in /var/tmp if the services could not read that one.
func OpenCache(progress func(string)) (*Cache, error) {
	parent, err := os.UserCacheDir()
	if err != nil {
		parent = os.TempDir()
	}
	dir, err := ownFolder(parent, "lanternist-cache-"+strconv.Itoa(os.Geteuid()))
	if err != nil {
		return nil, err
	}
	client := &http.Client{Transport: &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		ResponseHeaderTimeout: 30 * time.Second,
		DisableKeepAlives:     true,
	}}
	return &Cache{dir: dir, client: client, progress: progress}, nil
}

// CacheDir returns the folder that keeps downloads for all stacks of this user. Tools may keep their own files in it.
func CacheDir() (string, error) {
	c, err := OpenCache(func(string) {})
	if err != nil {
		return "", err
	}
	return c.dir, nil
}

// unpacked returns the folder with the contents of a. It downloads and unpacks the archive if that is missing.
func (c *Cache) unpacked(ctx context.Context, a artifact, unpack func(archive, dir string) error) (string, error) {
	return c.Folder(a.file, func(dir string) error {
		archive, err := c.archive(ctx, a)
		if err != nil {
			return err
		}
		c.progress("unpacking " + a.file)
		if err := unpack(archive, dir); err != nil {
			return fmt.Errorf("unpack %s: %w", a.file, err)
		}
		return nil
	})
}

// Folder returns a folder of the cache. If it is missing, fill writes its contents. Processes that need the same folder
// wait until one of them has it.
func (c *Cache) Folder(name string, fill func(dir string) error) (string, error) {
	l, err := lock(filepath.Join(c.dir, name+".lock"))
	if err != nil {
		return "", err
	}
	defer l.unlock()
	dir := filepath.Join(c.dir, name+".unpacked")
	if _, err := os.Stat(dir); err == nil { // the folder has this name only when it is complete
		return dir, nil
	}
	partial := dir + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return "", fmt.Errorf("remove unfinished folder: %w", err)
	}
	if err := os.Mkdir(partial, 0o755); err != nil {
		return "", fmt.Errorf("make folder in the cache: %w", err)
	}
	if err := fill(partial); err != nil {
		return "", err
	}
	if err := os.Rename(partial, dir); err != nil {
		return "", fmt.Errorf("name folder in the cache: %w", err)
	}
	return dir, nil
}

// archive returns the path of a verified archive. A cached file with another checksum is not used, and is downloaded
// again.
func (c *Cache) archive(ctx context.Context, a artifact) (string, error) {
	path := filepath.Join(c.dir, a.file)
	err := c.verify(path, a)
	if err == nil {
		return path, nil
	}
	if errors.Is(err, errChecksum) {
		c.progress(fmt.Sprintf("refused cached file: %v", err))
	} else if !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	partial := path + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return "", fmt.Errorf("remove unfinished download: %w", err)
	}
	if err := a.fetch(ctx, partial); err != nil {
		return "", errors.Join(fmt.Errorf("fetch %s: %w", a.file, err), os.RemoveAll(partial))
	}
	sum, err := fileSHA256(partial)
	if err != nil {
		return "", err
	}
	if a.sha256 != "" && sum != a.sha256 {
		return "", errors.Join(fmt.Errorf("fetch %s: %w: sha256 is %s, must be %s", a.file, errChecksum, sum, a.sha256), os.Remove(partial))
	}
	if err := os.WriteFile(path+".sha256", []byte(sum+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("record checksum: %w", err)
	}
	if err := os.Rename(partial, path); err != nil {
		return "", fmt.Errorf("keep download: %w", err)
	}
	return path, nil
}

// verify compares the checksum of a cached file with the pinned one, or else the recorded one. A file without a
// recorded checksum counts as missing.
func (c *Cache) verify(path string, a artifact) error {
	want := a.sha256
	if want == "" {
		recorded, err := os.ReadFile(path + ".sha256")
		if err != nil {
			return fmt.Errorf("read recorded checksum: %w", err)
		}
		want = strings.TrimSpace(string(recorded))
	}
	sum, err := fileSHA256(path)
	if err != nil {
		return err
	}
	if sum != want {
		return fmt.Errorf("%s: %w: sha256 is %s, must be %s", path, errChecksum, sum, want)
	}
	return nil
}

func fileSHA256(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("open download: %w", err)
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return "", fmt.Errorf("read download: %w", err)
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// CachedFolder is Folder in the user's cache.
func (h *Host) CachedFolder(name string, fill func(dir string) error) (string, error) {
	c, err := OpenCache(h.Progress)
	if err != nil {
		return "", err
	}
	return c.Folder(name, fill)
}
