package httpapi

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/internal/disk"
)

// SlotStatus is what the source keeps for the daemon's slot.
type SlotStatus struct {
	Restart       string      `json:"restart" doc:"The beginning of the log that the source keeps for the slot."`
	RetainedBytes uint64      `json:"retained_bytes" doc:"Size of the log that the source keeps for the slot."`
	LimitBytes    uint64      `json:"limit_bytes,omitempty" doc:"max_slot_wal_keep_size: the source invalidates a slot that retains more. Absent without a limit."`
	WALStatus     string      `json:"wal_status" doc:"As in pg_replication_slots: reserved, extended, unreserved or lost."`
	Seen          time.Time   `json:"seen" doc:"When the source was asked."`
	Holder        *SlotHolder `json:"holder,omitempty" doc:"The oldest open transaction that writes, when it is older than ten seconds: the source keeps its log from that transaction's beginning."`
	Refused       []string    `json:"refused_writes,omitempty" doc:"Tables on which the server refuses updates and deletes because they are published, each with the reason and the fix."`
}

// SlotHolder is an open transaction on the source.
type SlotHolder struct {
	PID         int     `json:"pid,omitempty" doc:"Process id of the session; absent for a prepared transaction."`
	Prepared    string  `json:"prepared,omitempty" doc:"The name of a prepared transaction."`
	XID         uint32  `json:"xid"`
	Database    string  `json:"database,omitempty"`
	User        string  `json:"user,omitempty"`
	Application string  `json:"application,omitempty"`
	State       string  `json:"state,omitempty" doc:"As in pg_stat_activity, if the daemon's role may see it."`
	Seconds     float64 `json:"seconds,omitempty" doc:"Age of the transaction, if the daemon's role may see it."`
	Text        string  `json:"text" doc:"A description of the transaction, and how to end it."`
}

// disks returns the stores that wait for their disk.
func (s *Server) disks() []disk.Waiting {
	waiting := []disk.Waiting{}
	if s.waitingDisks == nil {
		return waiting
	}
	return append(waiting, s.waitingDisks()...)
}

// slot returns what the source keeps for the slot, or nil if that is not known.
func (s *Server) slot() *SlotStatus {
	if s.slotStatus == nil {
		return nil
	}
	return s.slotStatus()
}

// resourceMetrics returns the gauges of disks and slot, which are read at each scrape.
func (s *Server) resourceMetrics() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "lanternist_disk_waiting_seconds", Help: "For how long a store has been waiting for room on its disk, or for a file descriptor; 0 when none does.",
		}, func() float64 {
			longest := 0.0
			for _, w := range s.disks() {
				longest = max(longest, time.Since(w.Since).Seconds())
			}
			return longest
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "lanternist_slot_retained_bytes", Help: "Bytes of log that the source keeps for the slot.",
		}, func() float64 {
			if slot := s.slot(); slot != nil {
				return float64(slot.RetainedBytes)
			}
			return 0
		}),
		newGauge("lanternist_slot_limit_bytes", "Bytes of log above which the source invalidates the slot; 0 without a limit.", func() float64 {
			if slot := s.slot(); slot != nil {
				return float64(slot.LimitBytes)
			}
			return 0
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "lanternist_slot_holder_seconds", Help: "Age of the oldest open transaction that makes the source keep its log; 0 when there is none older than ten seconds.",
		}, func() float64 {
			if slot := s.slot(); slot != nil && slot.Holder != nil {
				return slot.Holder.Seconds
			}
			return 0
		}),
	}
}
