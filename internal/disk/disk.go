package disk

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
)

// Limits of the delay between two attempts of an operation.
const (
	retryDelayMin = 20 * time.Millisecond
	retryDelayMax = time.Second
)

// Disk wraps the file operations of one store. It is safe for concurrent use.
type Disk struct {
	store string
	log   *slog.Logger
	lost  chan struct{} // closed when err is set

	mu      sync.Mutex
	waiting []*Waiting // operations that are waiting, the oldest first
	err     error      // the first permanent error
}

// Waiting is an operation that waits for a resource.
type Waiting struct {
	Store string    `json:"store" doc:"journal, mirror or control."`
	Path  string    `json:"path" doc:"The file that is to be written or opened."`
	Since time.Time `json:"since"`
	Error string    `json:"error" doc:"What is missing: room on the disk, or a file descriptor."`
}

// Reason returns a message with the store, the file and the error of waiting[0]. It returns "" for an empty list.
func Reason(waiting []Waiting) string {
	if len(waiting) == 0 {
		return ""
	}
	w := waiting[0]
	return fmt.Sprintf("%s waits for %s since %s: %s", w.Store, w.Path, w.Since.Format(time.RFC3339), w.Error)
}

// New returns a disk for the store with this name.
func New(store string, log *slog.Logger) *Disk {
	return &Disk{store: store, log: log, lost: make(chan struct{})}
}

// Waiting returns the operation that has waited longest. It returns false if none waits.
func (d *Disk) Waiting() (Waiting, bool) {
	if d == nil {
		return Waiting{}, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.waiting) == 0 {
		return Waiting{}, false
	}
	return *d.waiting[0], true
}

// Lost returns a channel that is closed after a permanent error, which Err then returns.
func (d *Disk) Lost() <-chan struct{} {
	if d == nil {
		return nil
	}
	return d.lost
}

// Err returns the first permanent error, or nil.
func (d *Disk) Err() error {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// isTemporary reports whether an error is temporary: it ends when there is free space or a file descriptor again.
func isTemporary(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) ||
		errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// Retry runs f, which opens a file or makes it larger. It repeats f while that fails with a temporary error. f must be
// safe to repeat.
func (d *Disk) Retry(path string, f func() error) error {
	err := f()
	if d == nil || err == nil || !isTemporary(err) {
		return err
	}
	w := d.begin(path, err)
	defer d.end(w)
	for delay := retryDelayMin; ; delay = min(2*delay, retryDelayMax) {
		<-time.After(delay)
		if err = f(); err == nil || !isTemporary(err) {
			return err
		}
	}
}

// WriteAll writes p with write, which returns how many bytes it has written. After a temporary error it continues where
// write stopped. A permanent error is stored.
func (d *Disk) WriteAll(path string, p []byte, write func(p []byte, written int) (int, error)) (n int, err error) {
	err = d.Retry(path, func() error {
		more, err := write(p[n:], n)
		n += max(more, 0)
		return err
	})
	return n, d.Failed("write", path, err)
}

// Sync runs f, which makes a file durable. Every error of f is permanent.
func (d *Disk) Sync(path string, f func() error) error {
	if d == nil {
		return f()
	}
	err := faultpoint.Error("disk", d.store, "sync")
	if err == nil {
		err = f()
	}
	return d.Failed("sync", path, err)
}

// Failed stores a permanent error, and returns it.
func (d *Disk) Failed(op, path string, err error) error {
	if d == nil || err == nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil {
		d.err = fmt.Errorf("%s: %s %s: %w", d.store, op, path, err)
		close(d.lost)
	}
	return err
}

func (d *Disk) begin(path string, cause error) *Waiting {
	w := &Waiting{Store: d.store, Path: path, Since: time.Now().UTC(), Error: cause.Error()}
	d.mu.Lock()
	d.waiting = append(d.waiting, w)
	first := len(d.waiting) == 1
	d.mu.Unlock()
	if first {
		d.log.Error("disk operation waits", "store", d.store, "path", path, "error", cause,
			"hint", "make room, or raise the limit of open files: it goes on by itself")
	}
	return w
}

func (d *Disk) end(w *Waiting) {
	d.mu.Lock()
	d.waiting = slices.DeleteFunc(d.waiting, func(other *Waiting) bool { return other == w })
	last := len(d.waiting) == 0
	d.mu.Unlock()
	if last {
		d.log.Info("disk operations go on", "store", d.store, "waited", time.Since(w.Since).Round(time.Millisecond))
	}
}
