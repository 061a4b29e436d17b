package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/backoff"
)

// program is an installed contender. A peer uses daemon only for its process and its log.
type program struct {
	*daemon
	to     place
	begin  func(context.Context) error // starts the process
	loaded func(context.Context) error // waits for the end of the first load
	// reported waits until the program reports that its sink has all commits. It is nil for peers.
	reported func(context.Context, *pgx.Conn) error
	end      func() error
}

// installDaemon installs the daemon as a contender.
func installDaemon(ctx context.Context, r *round, c contest) (*program, error) {
	d, err := r.install(ctx, c.sink, "peers-"+c.name, c.what)
	if err != nil {
		return nil, err
	}
	p := &program{daemon: d, to: r.place(c.sink, c.what), begin: d.start, loaded: d.ready, end: d.stop}
	p.reported = func(ctx context.Context, conn *pgx.Conn) error {
		_, err := d.applied(ctx, conn)
		return err
	}
	return p, nil
}

// peer returns a program that runs a command in the round's folder. The caller sets loaded.
func (r *round) peer(cmd *exec.Cmd, to place) *program {
	p := &program{daemon: &daemon{round: r, dead: true}, to: to}
	cmd.Dir = r.dir
	p.begin, p.end = func(ctx context.Context) error { return p.launch(ctx, cmd) }, p.killIfRunning
	return p
}

// runPeer runs a command of a peer's installation in the round's folder.
func (r *round) runPeer(cmd *exec.Cmd) error {
	cmd.Dir = r.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", filepath.Base(cmd.Path), err, tail(string(out), 20))
	}
	return nil
}

func (d *daemon) killIfRunning() error {
	if d.dead {
		return nil
	}
	return d.kill()
}

// watchWithSource starts to measure the program and the source.
func (p *program) watchWithSource(ctx context.Context) (stopwatch, error) {
	source, err := p.database.watchSource(ctx)
	if err != nil {
		return stopwatch{}, err
	}
	watch, err := p.watch()
	watch.source = source
	return watch, err
}

// whileRunning calls wait. If the program ends meanwhile, it cancels wait and returns an error with the program's log.
func (p *program) whileRunning(ctx context.Context, wait func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- wait(ctx) }()
	select {
	case err := <-done:
		return err
	case <-p.process.Ended():
		cancel()
		return errors.Join(p.died(), <-done)
	}
}

// poll calls done until it returns true, as often as the daemon's status is read.
func (p *program) poll(ctx context.Context, done func() (bool, error)) error {
	return p.whileRunning(ctx, func(ctx context.Context) error {
		var failed error
		err := backoff.Until(ctx, statusEvery, func() (ok bool) {
			ok, failed = done()
			return ok || failed != nil
		})
		return cmp.Or(failed, err)
	})
}

// catchUp commits one more change, and waits until the sink has it.
func (p *program) catchUp(ctx context.Context, what subject) error {
	conn, err := pgx.Connect(ctx, p.database.url)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	p.stretches++
	mark := fmt.Sprintf("caught up %d.", p.stretches)
	if _, err := conn.Exec(ctx, what.Change, lastKey, mark); err != nil {
		return fmt.Errorf("commit a change: %w", err)
	}
	if p.reported != nil {
		if err := p.reported(ctx, conn); err != nil {
			return err
		}
	}
	return p.await(ctx, lastKey, mark)
}

// await waits until a document in the sink contains a text.
func (p *program) await(ctx context.Context, id int, text string) (err error) {
	if p.to.sink == sinkElasticsearch {
		return p.poll(ctx, func() (bool, error) {
			answer, code, err := get(ctx, p.to.at+"/_source/"+strconv.Itoa(id))
			if err != nil || code != http.StatusOK {
				return false, refused("read a document", answer, code, err)
			}
			return strings.Contains(string(answer), text), nil
		})
	}
	client, err := openRedis(p.stack.Redis())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	return p.poll(ctx, func() (bool, error) {
		value, err := client.Get(ctx, p.to.at+strconv.Itoa(id)).Result()
		if errors.Is(err, redis.Nil) {
			return false, nil
		}
		return strings.Contains(value, text), err
	})
}
