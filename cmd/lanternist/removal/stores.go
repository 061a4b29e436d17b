package removal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	natsjetstream "github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/journal/archive"
	"github.com/lanternist/lanternist/store/journal/jetstream"
)

// streams returns the deployment's existing streams on the NATS servers: the journal, its large entries, and the
// control store.
func (r *Remover) streams(ctx context.Context) (there []string, err error) {
	url := r.cfg.Journal.URL
	conn, err := natsconn.Open(url.Reveal(), url.Renewable(), "lanternist remove", daemon.Quiet)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	js, err := natsjetstream.New(conn)
	if err != nil {
		return nil, err
	}
	journal := r.cfg.Journal.Stream
	for _, name := range []string{journal, journal + "-PIECES", natsconn.BucketStream + journal} {
		_, err := js.Stream(ctx, name)
		if errors.Is(err, natsjetstream.ErrStreamNotFound) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look for stream %s: %w", name, err)
		}
		there = append(there, name)
	}
	return there, nil
}

func (r *Remover) removeStream(name string) func(context.Context) error {
	return func(ctx context.Context) error {
		url := r.cfg.Journal.URL
		return jetstream.Remove(ctx, url.Reveal(), jetstream.Config{Stream: name, RenewableURL: url.Renewable()}, daemon.Quiet)
	}
}

// lookArchive finds the journal's archive and the copies of the mirror.
func (r *Remover) lookArchive(ctx context.Context) {
	if r.cfg.Archive == nil {
		return
	}
	where := r.cfg.Archive.URL.String()
	if !r.Archive {
		r.keep("archive %s; remove it with --archive", where)
		return
	}
	if r.journalID == "" {
		r.journalID = remote.LocalJournal(ctx, r.cfg)
	}
	if r.journalID == "" {
		r.keep("archive %s: nothing tells which of its journals is this deployment's; delete its folders %s and mirror/ by hand", where, archive.Prefix)
		return
	}
	folders := stores.ArchiveFolders(r.journalID)
	files, err := r.archived(ctx, folders)
	if err != nil {
		r.unreachable("Archive", err)
		return
	}
	if len(files) > 0 {
		r.remove("Archive", fmt.Sprintf("%s of journal %s in %s", output.Count(len(files), "file", "files"), r.journalID, where), func(ctx context.Context) error {
			return r.deleteArchived(ctx, folders)
		})
	}
}

// onArchive calls do with the blob store, and closes the store.
func (r *Remover) onArchive(ctx context.Context, do func(*blob.Bucket) error) (err error) {
	store := stores.ArchiveStore(r.cfg, r.journalID, daemon.Quiet)
	defer func() { err = errors.Join(err, store.Close()) }()
	bucket, err := store.Bucket(ctx)
	if err != nil {
		return err
	}
	return do(bucket)
}

// archived returns the files of folders in the blob store.
func (r *Remover) archived(ctx context.Context, folders []string) (files []string, err error) {
	err = r.onArchive(ctx, func(bucket *blob.Bucket) error {
		for _, folder := range folders {
			list := bucket.List(&blob.ListOptions{Prefix: folder})
			for {
				file, err := list.Next(ctx)
				if errors.Is(err, io.EOF) {
					break
				}
				if err != nil {
					return err
				}
				files = append(files, file.Key)
			}
		}
		return nil
	})
	return files, err
}

func (r *Remover) deleteArchived(ctx context.Context, folders []string) error {
	files, err := r.archived(ctx, folders)
	if err != nil {
		return err
	}
	return r.onArchive(ctx, func(bucket *blob.Bucket) error {
		for _, file := range slices.Backward(files) {
			if err := bucket.Delete(ctx, file); err != nil {
				return err
			}
		}
		return nil
	})
}

// lookJournal finds the journal, the mirror, and other data that is stored beside them.
func (r *Remover) lookJournal(ctx context.Context) {
	r.lookLeftFolders(ctx)
	switch {
	case r.stored != nil && r.stored.Backend != nil, r.cfg.Journal.InPostgres(): // it is removed with the control store
	case r.cfg.Journal.OnNATS():
		there, err := r.streams(ctx)
		if err != nil {
			r.unreachable("NATS", err)
		}
		for _, name := range there {
			if name != natsconn.BucketStream+r.cfg.Journal.Stream {
				r.remove("NATS", "stream "+name, r.removeStream(name))
			}
		}
	default:
		r.lookFolder(r.cfg.Path(r.cfg.Journal.Dir), "the journal")
		r.lookFolders(r.cfg.Path(r.cfg.Journal.Dir)+".before-*", "a journal that was replaced")
	}
	mirror := r.cfg.Path(r.cfg.Mirror.Dir)
	r.lookFolder(mirror, "the mirror")
	for _, copies := range []string{"asof", "verify", "checkpoint"} {
		r.lookFolders(mirror+"-"+copies, "a copy of the mirror")
	}
	r.lookFolders(mirror+"-vectors", "the vector store")
	if r.cfg.Privacy == nil {
		return
	}
	keys := r.cfg.Path(r.cfg.Privacy.Keys.Dir)
	if r.cfg.Archive != nil && !r.Archive {
		r.keep("keys %s: without them nobody can read the personal data in the archive", keys)
		return
	}
	r.lookFolder(keys, "the keys of personal data")
}

// lookControl finds the control store. It is removed last.
func (r *Remover) lookControl(ctx context.Context) error {
	if r.stored == nil {
		return nil
	}
	if keep, err := r.keepsKeys(ctx); keep || err != nil {
		return err
	}
	if err := r.stored.OpenLetters(ctx); err != nil {
		return err
	}
	count := int64(0)
	depths, err := r.stored.Letters.Depths(ctx)
	if err != nil {
		return err
	}
	for _, d := range depths {
		count += int64(d.Letters)
	}
	what := fmt.Sprintf("with %s, table definitions and positions", output.Count(count, "dead letter", "dead letters"))
	last := func(remove func(context.Context) error) func(context.Context) error {
		return func(ctx context.Context) error {
			if len(r.Left) > 0 {
				return errors.New("it is needed to find the rest")
			}
			return errors.Join(r.closeControl(), remove(ctx))
		}
	}
	switch stream := r.cfg.Journal.Stream; {
	case r.cfg.Journal.InPostgres():
		r.remove("Postgres", "the journal in "+r.controlPlace()+", "+what, last(r.removeState))
	case r.stored.Backend != nil:
		r.remove("NATS", "the journal's streams, and "+r.controlPlace()+" "+what, last(r.removeStreams))
	case r.cfg.Journal.OnNATS():
		r.remove("NATS", "bucket "+stream+" "+what, last(r.removeStream(natsconn.BucketStream+stream)))
	default:
		dir := r.cfg.Path(r.cfg.Control.Dir)
		r.remove("Disk", dir+", "+what, last(func(context.Context) error { return removeFolder(dir) }))
	}
	return nil
}
