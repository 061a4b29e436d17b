package httpapi

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/disk"
)

// disks returns the stores that wait for their disk.
func (s *Server) disks() []disk.Waiting {
	waiting := []disk.Waiting{}
	if s.parts.Disks == nil {
		return waiting
	}
	return append(waiting, s.parts.Disks()...)
}

// slot returns what the source keeps for the slot, or nil if that is not known.
func (s *Server) slot() *wire.SlotStatus {
	if s.parts.Slot == nil {
		return nil
	}
	return s.parts.Slot()
}

// resourceMetrics returns the gauges of disks and slot, which are read at each scrape.
func (s *Server) resourceMetrics() []prometheus.Collector {
	return []prometheus.Collector{
		route.NewGauge("lanternist_disk_waiting_seconds", "For how long a store has been waiting for room on its disk, or for a file descriptor; 0 when none does.", func() float64 {
			longest := 0.0
			for _, w := range s.disks() {
				longest = max(longest, time.Since(w.Since).Seconds())
			}
			return longest
		}),
		route.NewGauge("lanternist_slot_retained_bytes", "Bytes of log that the source keeps for the slot.", func() float64 {
			if slot := s.slot(); slot != nil {
				return float64(slot.RetainedBytes)
			}
			return 0
		}),
		route.NewGauge("lanternist_slot_limit_bytes", "Bytes of log above which the source invalidates the slot; 0 without a limit.", func() float64 {
			if slot := s.slot(); slot != nil {
				return float64(slot.LimitBytes)
			}
			return 0
		}),
		route.NewGauge("lanternist_slot_holder_seconds", "Age of the oldest open transaction that makes the source keep its log; 0 when there is none older than ten seconds.", func() float64 {
			if slot := s.slot(); slot != nil && slot.Holder != nil {
				return slot.Holder.Seconds
			}
			return 0
		}),
	}
}
