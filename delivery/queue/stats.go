package queue

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/projectors"
)

// Stats is the state of a queue at one moment.
type Stats struct {
	Queue         string  `json:"queue"`
	Waiting       int     `json:"waiting" doc:"Messages that wait for a worker, a delay, or an earlier message of their key."`
	Leased        int     `json:"leased" doc:"Messages that workers have."`
	Held          int     `json:"held" doc:"Dead letters, and the later messages of their keys."`
	ReadyKeys     int     `json:"ready_keys" doc:"Keys whose messages can be pulled now."`
	Full          bool    `json:"full" doc:"The queue has max_messages messages. Further events wait in the journal."`
	OldestSeconds float64 `json:"oldest_seconds" doc:"How long the oldest waiting or leased message has been in the queue."`
	Totals
}

// Totals counts messages since the daemon started.
type Totals struct {
	Delivered uint64 `json:"delivered" doc:"Messages pulled since the daemon started."`
	Acked     uint64 `json:"acked" doc:"Messages acknowledged since the daemon started."`
	Nacked    uint64 `json:"nacked" doc:"Attempts that ended with a nack since the daemon started."`
	Expired   uint64 `json:"expired" doc:"Attempts that ended with an expired lease since the daemon started."`
}

// snapshot is the result of the last operation. It never changes, so readers do not wait for I/O.
type snapshot struct {
	stats    Stats
	oldest   time.Time
	err      error
	replaced chan struct{} // closed when there is a newer snapshot
}

// publish replaces the snapshot if the operation has changed it. After an error, it keeps the last numbers.
func (q *Queue) publish(err error) {
	old := q.published.Load()
	stats, oldest := old.stats, old.oldest
	if s := q.state; s != nil {
		oldest, stats = s.oldest, Stats{
			Queue: q.Name(), Waiting: len(s.messages) - s.leased - s.held, Leased: s.leased, Held: s.held,
			ReadyKeys: len(s.ready), Full: len(s.messages) >= q.cfg.MaxMessages, Totals: q.totals,
		}
	}
	if err == nil && old.err == nil && stats == old.stats && oldest.Equal(old.oldest) {
		return
	}
	q.published.Store(&snapshot{stats: stats, oldest: oldest, err: err, replaced: make(chan struct{})})
	close(old.replaced)
}

// await blocks until a snapshot meets a condition.
func (q *Queue) await(ctx context.Context, met func(*snapshot) bool) error {
	for ctx.Err() == nil {
		s := q.published.Load()
		if met(s) {
			return nil
		}
		select {
		case <-s.replaced:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// Stats returns the state of the queue. It does no I/O.
func (q *Queue) Stats() Stats {
	s := q.published.Load()
	stats := s.stats
	if !s.oldest.IsZero() && stats.Waiting+stats.Leased > 0 {
		stats.OldestSeconds = max(0, q.parts.Now().Sub(s.oldest).Seconds())
	}
	return stats
}

// Status completes the status of the queue's projector: waiting and leased messages count as lag.
func (q *Queue) Status(s projectors.Status) projectors.Status {
	stats := q.Stats()
	s.LagEvents += int64(stats.Waiting + stats.Leased)
	s.LagSeconds = max(s.LagSeconds, stats.OldestSeconds)
	s.Documents = stats.Acked
	s.Parked = q.parts.Letters.Count(q.projector)
	if s.State != projectors.StateRunning {
		return s
	}
	if err := q.published.Load().err; err != nil {
		s.State, s.Error = projectors.StateRetrying, err.Error()
	} else if stats.Full {
		s.Error = "the queue is full, so further events wait in the journal"
		s.Hint = "start workers, redrive or discard dead letters, or raise events.consumers." + q.Name() + ".queue.max_messages"
	}
	return s
}
