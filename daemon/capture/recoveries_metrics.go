package capture

import (
	"errors"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/wire"
)

// register adds the metrics of the last recovery.
func (t *RecoveryTracker) register(r prometheus.Registerer) error {
	gauge := func(name, help string, of func(StoredRecovery) float64) error {
		return r.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return of(t.last()) }))
	}
	total := prometheus.CounterOpts{Name: "lanternist_recoveries_total", Help: "Accepted gaps of the source, also those before this start."}
	return errors.Join(
		r.Register(prometheus.NewCounterFunc(total, func() float64 { return float64(t.last().Number) })),
		gauge("lanternist_recovery_tables_left", "Tables that the running recovery has not finished.", StoredRecovery.tablesLeft),
		gauge("lanternist_recovery_differences", "Differences that the last recovery has found.", func(e StoredRecovery) float64 { return float64(e.Differences) }),
		gauge("lanternist_recovery_age_seconds", "Time since the last recovery ended; 0 while it runs, and +Inf before the first.", StoredRecovery.age),
	)
}

func (e StoredRecovery) age() float64 {
	switch e.State {
	case "":
		return math.Inf(1)
	case wire.RecoveryRunning:
		return 0
	}
	return time.Since(e.Ended).Seconds()
}

func (e StoredRecovery) tablesLeft() float64 {
	if e.State != wire.RecoveryRunning {
		return 0
	}
	return float64(e.TablesTotal - e.TablesDone)
}
