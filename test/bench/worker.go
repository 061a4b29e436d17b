package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/daemon/resources"
)

// workerFlag begins the command line of a worker. A worker is this binary, started again to do one task in its own
// process. It reads the task as JSON and prints a report as JSON.
const workerFlag = "-worker"

// workers has the functions of workers by name.
var workers = map[string]func(context.Context, task) (report, error){
	"receive":       receive,
	"journal-load":  onPath(loadJournal),
	"journal-drain": onPath(drainJournal),
	"copy":          copyToNothing,
	"load":          onPath(load),
	"views":         onPath(drainViews),
	"compose":       onPath(compose),
	"redis":         writeRedis,
	"upsert":        writePostgres,
	"bulk":          writeBulk,
	"produce":       produce,
}

// task is the work of a worker. Each worker uses the fields that it needs.
type task struct {
	Source        string        `json:"source,omitempty"` // URL of the database
	Slot          string        `json:"slot,omitempty"`
	Subject       subject       `json:"subject"`
	Mark          pglogrepl.LSN `json:"mark,omitempty"` // see backlog.mark
	Dir           string        `json:"dir,omitempty"`
	Postgres      string        `json:"postgres,omitempty"` // URL of the database for views
	Redis         string        `json:"redis,omitempty"`
	Elasticsearch string        `json:"elasticsearch,omitempty"`
	Prefix        string        `json:"prefix,omitempty"`
	Kind          string        `json:"kind,omitempty"`   // of raw writes, or the name of a broker
	Broker        string        `json:"broker,omitempty"` // its URL
	From          string        `json:"from,omitempty"`   // topic to read
	To            string        `json:"to,omitempty"`     // topic to write; "" for none
	Operations    int           `json:"operations,omitempty"`
	Writers       int           `json:"writers,omitempty"`
	Views         int           `json:"views,omitempty"`
	Profile       string        `json:"profile,omitempty"` // file for a CPU profile
}

// report is the result of a task.
type report struct {
	Phases []phase `json:"phases"`
}

// phase is one measured part of a task.
type phase struct {
	Name       string  `json:"name,omitempty"`
	Seconds    float64 `json:"seconds"`
	Operations int     `json:"operations"`
	Bytes      int     `json:"bytes,omitzero"` // received
	// Latency summarizes the operations, or some of them. It is nil if it was not measured.
	Latency *latency `json:"latency,omitempty"`
	usage
}

// stopwatch measures a phase of a process.
type stopwatch struct {
	pid    int
	began  time.Time
	before usage
	source sourceWatch // optional
}

func startWatch() (stopwatch, error) { return watchProcess(os.Getpid()) }

func watchProcess(pid int) (stopwatch, error) {
	before, err := usageOf(pid)
	return stopwatch{pid: pid, began: time.Now(), before: before}, err
}

func (w stopwatch) stop(operations int) (phase, error) {
	seconds := time.Since(w.began).Seconds()
	now, err := usageOf(w.pid)
	if err == nil {
		now.SourceCPUSeconds, err = w.source.seconds()
	}
	return phase{Seconds: seconds, Operations: operations, usage: now.since(w.before)}, err
}

// timeProcess measures a process while work runs.
func timeProcess(pid, operations int, work func() error) (phase, error) {
	watch, err := watchProcess(pid)
	if err != nil {
		return phase{}, err
	}
	if err := work(); err != nil {
		return phase{}, err
	}
	return watch.stop(operations)
}

// timeWorker measures this process while work runs, and returns a report with that phase.
func timeWorker(operations int, work func() error) (report, error) {
	p, err := timeProcess(os.Getpid(), operations, work)
	return report{Phases: []phase{p}}, err
}

// timeWriters measures this process while concurrent writers send batches. Each takes the next one that is not sent yet.
func timeWriters(ctx context.Context, writers, batches, operations int, send func(ctx context.Context, writer, batch int) error) (phase, error) {
	return timeProcess(os.Getpid(), operations, func() error {
		var next atomic.Int64
		g, ctx := errgroup.WithContext(ctx)
		for writer := range writers {
			g.Go(func() error {
				for i := int(next.Add(1)) - 1; i < batches; i = int(next.Add(1)) - 1 {
					if err := send(ctx, writer, i); err != nil {
						return err
					}
				}
				return nil
			})
		}
		return g.Wait()
	})
}

// work is the main function of a worker.
func work(ctx context.Context, name string, in io.Reader, out io.Writer) (err error) {
	do, ok := workers[name]
	if !ok {
		return fmt.Errorf("no worker %q", name)
	}
	var t task
	if err := json.NewDecoder(in).Decode(&t); err != nil {
		return fmt.Errorf("worker %s: read task: %w", name, err)
	}
	profiled, err := resources.ProfileCPU(t.Profile)
	if err != nil {
		return fmt.Errorf("worker %s: %w", name, err)
	}
	defer func() { err = errors.Join(err, profiled()) }()
	r, err := do(ctx, t)
	if err != nil {
		return fmt.Errorf("worker %s: %w", name, err)
	}
	return json.NewEncoder(out).Encode(r)
}

// workerBinary returns the file that workers are started from.
var workerBinary = os.Executable

// worker runs a task in its own process.
func (s *session) worker(ctx context.Context, name string, t task) (r report, err error) {
	binary, err := workerBinary()
	if err != nil {
		return r, err
	}
	t.Profile = s.profile(name)
	in, err := json.Marshal(t)
	if err != nil {
		return r, err
	}
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, workerFlag, name)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = bytes.NewReader(in), &out, io.MultiWriter(&errs, s.log), ownedChild()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	// The kernel sends the parent-death signal when the thread that started the process ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := cmd.Run(); err != nil {
		return r, errors.Join(fmt.Errorf("worker %s: %w", name, err), errors.New(tail(errs.String(), 20)))
	}
	if err := json.Unmarshal(out.Bytes(), &r); err != nil {
		return r, fmt.Errorf("worker %s: read report %q: %w", name, out.String(), err)
	}
	return r, nil
}
