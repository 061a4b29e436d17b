package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/google/renameio/v2"

	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/servers"
)

// joinWithin is the longest time for a service to start, including its download.
const joinWithin = 10 * time.Minute

// demoSink is a service that the demo adds while it runs.
type demoSink struct {
	name    string // for messages
	section string // of the configuration
	options servers.Options
	url     func(*servers.Stack) string
}

var demoSinks = []demoSink{
	{"Redis", "redis", servers.Options{Redis: &servers.RedisOptions{}}, (*servers.Stack).Redis},
	{"Elasticsearch", "elasticsearch", servers.Options{Elasticsearch: &servers.ElasticsearchOptions{}}, (*servers.Stack).Elasticsearch},
}

// services start beside the demo. When a service answers, it is added to the daemon's configuration.
type services struct {
	files    []string // the configuration of each daemon
	progress io.Writer
	say      func(string, ...any)

	cancel  context.CancelFunc
	running sync.WaitGroup // done when each has joined or is known to be missing

	mu     sync.Mutex
	stacks []*servers.Stack
	errs   []error
}

// start starts the services. If one fails, the demo prints it and continues.
func (s *services) start(ctx context.Context, n deployment) {
	ctx, s.cancel = context.WithCancel(ctx)
	for _, service := range demoSinks {
		s.running.Go(func() {
			began := time.Now()
			err := s.join(ctx, n, service)
			switch {
			case ctx.Err() != nil:
			case err != nil:
				s.say("%s is not available here, and the demo continues without it: %s", service.name, strings.ReplaceAll(err.Error(), "\n", "; "))
			default:
				s.say("%s has joined after %s, with all views.", service.name, output.Duration(time.Since(began)))
			}
		})
	}
}

func (s *services) join(ctx context.Context, n deployment, service demoSink) error {
	ctx, cancel := context.WithTimeoutCause(ctx, joinWithin, fmt.Errorf("it was not up after %s", joinWithin))
	defer cancel()
	service.options.Progress = s.progress
	stack, err := servers.Start(ctx, service.options)
	if err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	s.mu.Lock()
	defer s.mu.Unlock() // one change of the configuration at a time
	s.stacks = append(s.stacks, stack)
	apply := func() error { return n.apply(ctx) }
	for _, file := range s.files {
		rest := apply
		apply = func() error { return addSection(file, service.section, service.url(stack), rest) }
	}
	return apply()
}

// addSection adds a section with a URL to the configuration, and calls apply. If that fails, it removes the section
// again, because it would make every later change fail too. The URL is in its own file, as a secret would be.
func addSection(file, section, url string, apply func() error) error {
	if err := os.WriteFile(file+"."+section, []byte(url), 0o600); err != nil {
		return err
	}
	line := fmt.Sprintf("%s: {url: \"${file:%s.%[1]s}\"}\n", section, file)
	if err := editFile(file, func(text string) string { return text + line }); err != nil {
		return err
	}
	if err := apply(); err != nil {
		return errors.Join(err, editFile(file, func(text string) string { return strings.Replace(text, line, "", 1) }))
	}
	return nil
}

func editFile(file string, edit func(string) string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return renameio.WriteFile(file, []byte(edit(string(text))), 0o600) // in one step, because commands may read it meanwhile
}

// wait blocks until each service has joined or is known to be missing.
func (s *services) wait(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		s.running.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// close stops all services. The daemon must have stopped before.
func (s *services) close() error {
	if s.cancel == nil {
		return nil
	}
	s.cancel()
	s.running.Wait()
	for _, stack := range s.stacks {
		s.errs = append(s.errs, stack.Close())
	}
	return errors.Join(s.errs...)
}
