package ingest

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestStagesIgnoreASourceClockThatIsAhead(t *testing.T) {
	p, began := &Pump{stages: newStages()}, time.Now().Add(-time.Hour)
	p.stages.observe(began.Add(-2*time.Second), began, time.Second)
	p.stages.observe(began.Add(time.Minute), began, 3*time.Second)
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(p.Stages())
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	sums := map[string]float64{}
	for _, m := range families[0].Metric {
		sums[m.Label[0].GetValue()] = m.GetHistogram().GetSampleSum()
	}
	if len(sums) != 3 || sums["source"] != 2 || sums["journal"] != 4 {
		t.Errorf("seconds by stage: %v", sums)
	}
}
