package stores

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/disk"
)

// Disks has the disks of the daemon's stores. With journal.url that is only the mirror's.
type Disks struct{ journal, mirror, control *disk.Disk }

// NewDisks returns the disks that a configuration uses.
func NewDisks(c *config.Config, log *slog.Logger) Disks {
	d := Disks{mirror: disk.New("mirror", log)}
	if c.Journal.URL.Reveal() == "" {
		d.journal, d.control = disk.New("journal", log), disk.New("control", log)
	}
	return d
}

func (d *Disks) all() []*disk.Disk { return []*disk.Disk{d.journal, d.mirror, d.control} }

// Waiting returns the stores that wait for room or for a file descriptor.
func (d *Disks) Waiting() (all []disk.Waiting) {
	for _, one := range d.all() {
		if w, ok := one.Waiting(); ok {
			all = append(all, w)
		}
	}
	return all
}

// Err returns the error of a disk that has failed permanently, or nil.
func (d *Disks) Err() error {
	for _, one := range d.all() {
		if err := one.Err(); err != nil {
			return err
		}
	}
	return nil
}

// ErrDisk is wrapped by the error that ends the daemon because of a disk.
var ErrDisk = errors.New("a disk failed; nothing was acknowledged that is not on it")

// Lost returns the error of a failed disk, which ends the process. After a failed sync the system may treat data as
// written that is not, so the next process reads it again.
func (d *Disks) Lost() error {
	if err := d.Err(); err != nil {
		return fmt.Errorf("%w: %w; look at the disk (dmesg), then start again: what is on it is checked, and the source sends the rest again", ErrDisk, err)
	}
	return nil
}

// Failures returns the channels that are closed when a disk fails permanently.
func (d *Disks) Failures() (journal, mirror, control <-chan struct{}) {
	return d.journal.Lost(), d.mirror.Lost(), d.control.Lost()
}

// ErrWaits is wrapped by the error of a daemon that was stopped while a store waited for its disk.
var ErrWaits = errors.New("the stores were not closed")

// Stuck returns an error if a failed or full disk keeps the stores from being opened or closed. They are then left as
// after a crash, which they are designed for.
func (d *Disks) Stuck() error {
	if err := d.Lost(); err != nil {
		return err
	}
	waiting := d.Waiting()
	if len(waiting) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s; nothing is lost, the next start goes on from what is on the disk", ErrWaits, disk.Reason(waiting))
}
