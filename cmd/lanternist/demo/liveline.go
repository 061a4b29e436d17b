package demo

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/output"
)

// startLiveLine shows the rate of changes and the lag of the projectors, until stop is called. On a terminal it
// updates one line every second; elsewhere it prints a new line every five seconds.
func startLiveLine(w io.Writer, n deployment, traffic workload) (stop func()) {
	done := make(chan struct{})
	var showing sync.WaitGroup
	showing.Go(func() { showLiveLine(w, n, traffic, done) })
	return func() {
		close(done)
		showing.Wait()
	}
}

func showLiveLine(w io.Writer, n deployment, traffic workload, done <-chan struct{}) {
	every, show := 5*time.Second, func(text string) { fmt.Fprintln(w, text) }
	if output.IsTerminal(w) {
		every, show = time.Second, func(text string) { output.ReplaceLine(w, text) }
		defer fmt.Fprintln(w)
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	last := takeSample(n, traffic)
	for {
		select {
		case <-done:
			return
		case <-tick.C:
		}
		now := takeSample(n, traffic)
		seconds := now.at.Sub(last.at).Seconds()
		text := fmt.Sprintf("%5.0f tx/s %6.0f changes/s", float64(now.transactions-last.transactions)/seconds, float64(now.events-last.events)/seconds)
		for _, name := range slices.Sorted(maps.Keys(now.sinks)) {
			s := now.sinks[name]
			text += fmt.Sprintf(" | %s %5.0f docs/s, behind %4.0f ms", sinks.Titles[name], float64(s.written-min(s.written, last.sinks[name].written))/seconds, s.lag*1000)
		}
		show(text)
		last = now
	}
}

// sample has the counters and lags of one moment.
type sample struct {
	at           time.Time
	transactions int64
	events       uint64
	sinks        map[string]sinkSample // by name
}

type sinkSample struct {
	written uint64
	lag     float64 // seconds; the largest of the sink's projectors
}

func takeSample(n deployment, traffic workload) sample {
	events, _ := n.progress()
	return sample{at: time.Now(), transactions: traffic.Counts().Committed, events: events, sinks: takeSinks(n)}
}

func takeSinks(n deployment) map[string]sinkSample {
	all := map[string]sinkSample{}
	_, statuses := n.progress()
	for _, status := range statuses {
		s := all[status.Sink]
		if status.Build != nil {
			continue // it is being built, and traffic need not wait for it
		}
		s.written += status.Documents + status.Deletes
		s.lag = max(s.lag, status.LagSeconds)
		all[status.Sink] = s
	}
	return all
}

// FreeAddress returns the address, or one with another port if the port is in use.
func FreeAddress(ctx context.Context, address string) string {
	var config net.ListenConfig
	for _, try := range []string{address, "127.0.0.1:0"} {
		l, err := config.Listen(ctx, "tcp", try)
		if err != nil {
			continue
		}
		free := l.Addr().String()
		if l.Close() == nil {
			return free
		}
	}
	return address
}
