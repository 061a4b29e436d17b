package demo

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/output"
)

// liveLine shows the rate of changes and the lag of the projectors. On a terminal it updates one line every second;
// elsewhere it prints a new line every five seconds.
type liveLine struct {
	done, ended chan struct{}
}

func newLiveLine(w io.Writer, n deployment, traffic workload) *liveLine {
	l := &liveLine{done: make(chan struct{}), ended: make(chan struct{})}
	go l.run(w, n, traffic)
	return l
}

func (l *liveLine) stop() {
	close(l.done)
	<-l.ended
}

func (l *liveLine) run(w io.Writer, n deployment, traffic workload) {
	defer close(l.ended)
	every, show := 5*time.Second, func(text string) { fmt.Fprintln(w, text) }
	if output.IsTerminal(w) {
		every, show = time.Second, func(text string) { output.ReplaceLine(w, text) }
		defer fmt.Fprintln(w)
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	var last sample
	last.take(n, traffic)
	for {
		select {
		case <-l.done:
			return
		case <-tick.C:
		}
		var now sample
		now.take(n, traffic)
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

func (s *sample) take(n deployment, traffic workload) {
	s.at = time.Now()
	s.transactions = traffic.Counts().Committed
	s.events, _ = n.progress()
	s.sinks = takeSinks(n)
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
