package dev

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"os/exec"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/output"
)

// lockClass is the first key of the advisory lock of a run: "ldev" in ASCII.
const lockClass = 0x6c646576

// lockKey returns the second key.
func lockKey(name string) int32 { return int32(crc32.ChecksumIEEE([]byte(name)) >> 1) }

// Clean removes what killed runs have left for the configured database.
func Clean(ctx context.Context, o Options) error {
	cfg, f, err := loadFolders(o.File)
	if err != nil {
		return err
	}
	conn, err := cdc.Connect(ctx, capture.SourceConfig(withName(cfg, newName())))
	if err != nil {
		return err
	}
	defer capture.CloseQuietly(conn)
	removed, err := sweep(ctx, conn, cfg, f, &printer{to: o.Output})
	fmt.Fprintf(o.Output, "Removed the leftovers of %s.\n", output.Count(removed, "run", "runs"))
	return err
}

// cleanAfterKill starts a shell that runs Clean if this process ends without a call of cancel.
func cleanAfterKill(ctx context.Context, file string) (cancel func() error, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "/bin/sh", "-c", `read -r line || exec "$0" dev --clean --config="$1"`, program, file)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // signals for the group must not reach it
	pipe, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	return func() error {
		_, err := io.WriteString(pipe, "\n")
		return errors.Join(err, cmd.Wait())
	}, cmd.Start()
}

// sweep removes the leftovers of runs that have ended, and returns the number of these runs.
func sweep(ctx context.Context, conn *pgx.Conn, user *config.Config, f folders, out *printer) (removed int, err error) {
	rows, _ := conn.Query(ctx, `SELECT pubname::text FROM pg_publication WHERE pubname ~ $1 AND pg_has_role(pubowner, 'USAGE')`, namePattern.String()) // CollectRows returns the error
	published, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return 0, fmt.Errorf("list publications: %w", err)
	}
	used, left, err := f.list()
	if err != nil {
		return 0, err
	}
	for _, name := range published {
		if _, ok := left[name]; !ok {
			left[name] = nil
		}
	}
	var errs []error
	for name, dirs := range left {
		if IsName(name) && !used[name] {
			ended, err := removeIfEnded(ctx, conn, withName(user, name), out)
			if errs = append(errs, err); !ended || err != nil {
				continue
			}
			removed++
		}
		for _, dir := range dirs {
			errs = append(errs, os.RemoveAll(dir))
		}
	}
	return removed, errors.Join(errs...)
}

// removeIfEnded removes what a run has on servers, unless its lock is held. The lock counts in every database, because
// a copy of a database has the publications of the original.
func removeIfEnded(ctx context.Context, conn *pgx.Conn, cfg *config.Config, out *printer) (ended bool, err error) {
	key := lockKey(cfg.Source.Slot)
	err = conn.QueryRow(ctx, `
		SELECT CASE WHEN EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND classid = $1::int::oid AND objid = $2::int::oid)
		            THEN false ELSE pg_try_advisory_lock($1::int, $2::int) END`, lockClass, key).Scan(&ended)
	if err != nil || !ended {
		return false, err
	}
	err = remove(ctx, cfg, out)
	_, unlocking := conn.Exec(ctx, `SELECT pg_advisory_unlock($1, $2)`, lockClass, key)
	return true, errors.Join(err, unlocking)
}
