package cdc

import (
	"context"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// waitReportKey is the key of a context's wait report.
type waitReportKey struct{}

// WithWaitReport returns a context with which the creation of a slot reports what it waits for. The server first waits
// for the end of every open transaction. report is called with the reason, again whenever that changes, and with ""
// when the wait is over. A creation that takes less than a second reports nothing.
func WithWaitReport(ctx context.Context, report func(reason string)) context.Context {
	return context.WithValue(ctx, waitReportKey{}, report)
}

// waitReportEvery is how often the reason of a wait is looked up.
const waitReportEvery = time.Second

// reportWait reports what the server process pid waits for until the returned function is called.
func reportWait(ctx context.Context, cfg Config, pid uint32) (stop func()) {
	report, ok := ctx.Value(waitReportKey{}).(func(string))
	if !ok {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		last := ""
		for backoff.Sleep(ctx, waitReportEvery) == nil {
			transactions, err := blockingTransactions(ctx, cfg, pid)
			if err != nil || len(transactions) == 0 {
				continue // the next query may name them
			}
			if reason := waitReason(transactions); reason != last {
				last = reason
				report(reason)
			}
		}
		if last != "" {
			report("")
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}
