package relaytest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

const (
	// cancelAfter is how long a call of Send can wait for a silent server before it is canceled.
	cancelAfter = 300 * time.Millisecond
	// hangsAfter is when a call counts as hanging. The timeouts of the targets and their libraries are longer.
	hangsAfter = 25 * time.Second
)

// Proxy returns a proxy for a server, given as host:port. It is closed with the test.
func Proxy(t *testing.T, server string) *faultproxy.Proxy {
	t.Helper()
	p, err := faultproxy.New(server)
	must(t, err)
	t.Cleanup(func() { must(t, p.Close()) })
	return p
}

// Closes stops a target as a relay does, in each state of its server: it cancels Send and calls Close. Both must return,
// and no goroutine and no connection may be left. open returns a new target that connects only to the proxy.
func Closes(t *testing.T, proxy *faultproxy.Proxy, open func() (relay.Target, error)) {
	t.Helper()
	hold := func() error {
		proxy.Hold(faultproxy.Both)
		return nil
	}
	for _, test := range []struct {
		name      string
		connected bool         // before the fault
		fault     func() error // may be nil
		sending   bool         // after the fault
	}{
		{name: "unused"},
		{name: "connected", connected: true},
		{name: "refused", fault: proxy.Refuse, sending: true},
		{name: "never answered", fault: hold, sending: true},
		{name: "silent while idle", connected: true, fault: hold},
		{name: "silent while sending", connected: true, fault: hold, sending: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			defer func() { must(t, proxy.Heal()) }()
			var target relay.Target
			call(t, "Open", func() (err error) {
				target, err = open()
				return err
			})
			if test.connected {
				call(t, "the first Send", func() error {
					rejected, err := target.Send(t.Context(), []relay.Message{Message(target, "a", 0)})
					if proxy.Stats().Open == 0 {
						return fmt.Errorf("no connection is open; rejected %v, error %w", rejected, err)
					}
					return nil
				})
			}
			if test.fault != nil {
				must(t, test.fault())
			}
			if test.sending {
				call(t, "the canceled Send", func() error { return sendCanceled(t.Context(), target) })
			}
			call(t, "Close", target.Close)
			devstack.Eventually(t, hangsAfter, func() error { return goroutinesLeft(t) })
			must(t, proxy.Heal()) // the end of a connection can pass now
			devstack.Eventually(t, hangsAfter, func() error {
				if open := proxy.Stats().Open; open > 0 {
					return fmt.Errorf("%d connections are open", open)
				}
				return nil
			})
		})
	}
}

// sendCanceled sends as much as a target takes, up to more than the buffers of a connection hold, and cancels the call.
func sendCanceled(ctx context.Context, target relay.Target) error {
	const size = 200 << 10
	count, limits := 40, target.Capabilities()
	if limits.MaxRequestBytes > 0 {
		count = min(count, limits.MaxRequestBytes/size)
	}
	messages := make([]relay.Message, count)
	for i := range messages {
		messages[i] = Message(target, strconv.Itoa(i), i+1)
		messages[i].Body = append(messages[i].Body, bytes.Repeat([]byte{' '}, size)...)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(cancelAfter, cancel).Stop()
	if rejected, err := target.Send(ctx, messages); err == nil && len(rejected) < count {
		return fmt.Errorf("%d messages count as stored without an answer", count-len(rejected))
	}
	return nil
}

// call fails if f fails or hangs. The goroutines that f starts inherit the name of the test as a label.
func call(t *testing.T, what string, f func() error) {
	t.Helper()
	done := make(chan error, 1)
	go pprof.Do(t.Context(), pprof.Labels("test", t.Name()), func(context.Context) { done <- f() })
	select {
	case err := <-done:
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	case <-time.After(hangsAfter):
		t.Fatalf("%s hangs: %v", what, goroutinesLeft(t))
	}
}

// goroutinesLeft returns an error with the stacks of the goroutines that have the label of call.
func goroutinesLeft(t *testing.T) error {
	var profile strings.Builder
	if err := pprof.Lookup("goroutine").WriteTo(&profile, 1); err != nil {
		return err
	}
	var left []error
	for stack := range strings.SplitSeq(profile.String(), "\n\n") {
		if strings.Contains(stack, strconv.Quote(t.Name())) {
			left = append(left, fmt.Errorf("a goroutine is left:\n%s", stack))
		}
	}
	return errors.Join(left...)
}
