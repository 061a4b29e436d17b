package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/disk"
)

// folder is a store whose objects are the files of a folder. A file is written under a temporary name and then renamed.
type folder struct {
	dir string

	// creating is held from the check whether a file exists until the new one has been renamed.
	creating sync.Mutex
}

// OpenFolder opens a folder, which must exist.
func OpenFolder(dir string) (*Bucket, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil { // the files of a link would not be listed
		return nil, err
	}
	info, err := os.Stat(dir)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%s is not a folder", dir)
	}
	return NewBucket(&folder{dir: dir}), nil
}

func (f *folder) Close() error { return nil }

// path returns the path of an object's file. A key cannot lead out of the folder.
func (f *folder) path(key string) (string, error) {
	local, err := filepath.Localize(key)
	if err != nil || local == "." {
		return "", fmt.Errorf("%q cannot be the name of a file", key)
	}
	return filepath.Join(f.dir, local), nil
}

// failure turns errors of files into errors of a store.
func failure(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	return err
}

// stat finds the file of an object.
func (f *folder) stat(key string) (path string, info fs.FileInfo, err error) {
	if path, err = f.path(key); err != nil {
		return "", nil, err
	}
	if info, err = os.Stat(path); err != nil {
		return "", nil, failure(err)
	}
	if info.IsDir() {
		return "", nil, fmt.Errorf("%s is a folder: %w", path, ErrNotFound)
	}
	return path, info, nil
}

func (f *folder) List(ctx context.Context, opts ListOptions, _ string) ([]*ListObject, string, error) {
	root := f.dir
	if i := strings.LastIndex(opts.Prefix, "/"); i > 0 {
		var err error
		if root, err = f.path(opts.Prefix[:i]); err != nil {
			return nil, "", err
		}
	}
	var all []*ListObject
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // removed meanwhile, or nothing has the prefix
		}
		if err != nil || entry.IsDir() {
			return errors.Join(err, ctx.Err())
		}
		relative, err := filepath.Rel(f.dir, path)
		if err != nil {
			return err
		}
		key := filepath.ToSlash(relative)
		if !strings.HasPrefix(key, opts.Prefix) {
			return nil
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		all = append(all, &ListObject{Key: key, Size: info.Size(), ModTime: info.ModTime()})
		return nil
	})
	if err != nil {
		return nil, "", err
	}
	return group(all, opts), "", nil
}

func (f *folder) Attributes(_ context.Context, key string) (*Attributes, error) {
	_, info, err := f.stat(key)
	if err != nil {
		return nil, err
	}
	return &Attributes{Size: info.Size(), ModTime: info.ModTime()}, nil
}

func (f *folder) Read(_ context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	path, _, err := f.stat(key)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, failure(err)
	}
	if _, err := file.Seek(offset, io.SeekStart); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if length < 0 {
		return file, nil
	}
	return struct {
		io.Reader
		io.Closer
	}{io.LimitReader(file, length), file}, nil
}

func (f *folder) Create(ctx context.Context, key string, exclusive bool) (Writer, error) {
	path, err := f.path(key)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return nil, err
	}
	for {
		// os.CreateTemp would give the file another mode than new files usually have.
		name := path + "." + strconv.FormatInt(time.Now().UnixNano(), 16) + ".tmp"
		file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		return &folderWriter{File: file, ctx: ctx, folder: f, path: path, exclusive: exclusive}, nil
	}
}

type folderWriter struct {
	*os.File
	ctx       context.Context
	folder    *folder
	path      string
	exclusive bool
}

func (w *folderWriter) Close() error {
	if err := errors.Join(w.ctx.Err(), w.Sync()); err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.File.Close(); err != nil {
		return errors.Join(err, os.Remove(w.Name()))
	}
	if err := w.move(); err != nil {
		return errors.Join(err, os.Remove(w.Name()))
	}
	for dir := filepath.Dir(w.path); ; dir = filepath.Dir(dir) { // the folders may be new as well
		if err := disk.SyncDir(dir); err != nil || dir == w.folder.dir {
			return err
		}
	}
}

// move renames the file to its final name.
func (w *folderWriter) move() error {
	if w.exclusive {
		w.folder.creating.Lock()
		defer w.folder.creating.Unlock()
		if _, err := os.Stat(w.path); err == nil {
			return fmt.Errorf("%s: %w", w.path, ErrExists)
		}
	}
	return os.Rename(w.Name(), w.path)
}

func (w *folderWriter) Abort() error { return errors.Join(w.File.Close(), os.Remove(w.Name())) }

func (f *folder) Delete(_ context.Context, key string) error {
	path, _, err := f.stat(key)
	if err != nil {
		return err
	}
	return failure(os.Remove(path))
}
