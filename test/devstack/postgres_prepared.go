package devstack

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// copyPrepared creates the data folder as a copy of a cached result of initdb, which is several times cheaper than
// Cluster.Init. The copy gets its own password and system identifier.
func copyPrepared(ctx context.Context, c servers.Cluster, h *servers.Host) error {
	program, err := os.Stat(filepath.Join(c.Bin, "postgres"))
	if err != nil {
		return err
	}
	key := sha256.Sum256(fmt.Append(nil, c.Bin, program.Size(), program.ModTime().Unix(), servers.InitOptions))
	prepared, err := h.CachedFolder(fmt.Sprintf("initdb-%x", key[:8]), func(dir string) error {
		if err := c.Init(ctx, h); err != nil {
			return err
		}
		return errors.Join(os.Chmod(dir, 0o700), os.CopyFS(dir, os.DirFS(c.Data)), os.RemoveAll(c.Data))
	})
	if err != nil {
		return err
	}
	if err := c.CopyIn(ctx, h, prepared); err != nil {
		return err
	}
	return renewIdentifier(c.Data)
}

// walIdentifierOffset is the offset of xlp_sysid in a segment of the log. No checksum covers it.
const walIdentifierOffset = 24

// renewIdentifier gives the data of a stopped server another system identifier. Otherwise the daemon would take two
// copies for the same server. Like that of initdb, the identifier begins with the time.
func renewIdentifier(data string) error {
	identifier := binary.NativeEndian.AppendUint64(nil, uint64(time.Now().Unix())<<32|uint64(rand.Uint32()))
	segments, err := filepath.Glob(filepath.Join(data, "pg_wal", "0*"))
	if err != nil {
		return err
	}
	for _, path := range segments {
		segment, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = segment.WriteAt(identifier, walIdentifierOffset)
		if err := errors.Join(err, segment.Close()); err != nil {
			return err
		}
	}
	path := filepath.Join(data, "global", "pg_control")
	control, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	// The record begins with the identifier and ends with its CRC-32C. Its length depends on the version.
	table := crc32.MakeTable(crc32.Castagnoli)
	for end := len(identifier); end+4 <= len(control); end += 4 {
		if crc32.Checksum(control[:end], table) == binary.NativeEndian.Uint32(control[end:]) {
			copy(control, identifier)
			binary.NativeEndian.PutUint32(control[end:], crc32.Checksum(control[:end], table))
			return os.WriteFile(path, control, 0o600)
		}
	}
	return fmt.Errorf("%s has no valid checksum", path)
}
