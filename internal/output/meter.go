package output

import (
	"math"
	"time"
)

// This file estimates the rate of work and how long the rest takes. It observes how much was done at which time.
//
// The rate is a mean, weighted by time: an observation from 15 seconds ago counts about a third of a current one. So a
// burst does not make the rate jump, and a change of speed shows within half a minute. If nothing is done for longer
// than usual, the rate falls, and the remaining time becomes unknown.

const (
	memory   = 15 * time.Second       // the age at which the weight of an observation is 1/e
	shortest = 200 * time.Millisecond // shortest time between two observations; earlier ones are added to the next
	stalled  = 30 * time.Second       // without progress for this long, the remaining time is unknown
)

// Meter measures one piece of work. The zero value is ready. It is not safe for concurrent use.
type Meter struct {
	done, total int64

	begun   bool
	at      time.Time // time of the last observation that counted for the rate
	counted int64     // the amount done at that time
	rate    float64   // weighted sum of the rates seen
	weight  float64   // sum of the weights
	gap     time.Duration
	moved   time.Time // when the last observation counted for the rate
	grown   time.Time // when done last grew
}

// Reading is the progress of work at one moment.
type Reading struct {
	Done    int64   `json:"done"`
	Total   int64   `json:"total" doc:"About how much there is; 0 while it is not known."`
	Percent float64 `json:"percent" doc:"0 while the total is not known."`
	Rate    float64 `json:"rate" doc:"Per second, lately."`
	// Left is how many seconds the rest takes at this rate; nil if that is unknown.
	Left *float64 `json:"left_seconds,omitempty" doc:"How long the rest takes at this rate; none when that is not known."`
}

// Observe stores how much is done, and the total. A total below 1 means that it is unknown. If less is done than
// before, the work or another phase of it has begun, and the measurement begins again.
func (m *Meter) Observe(done, total int64) {
	now := time.Now()
	if !m.begun || done < m.done {
		*m = Meter{begun: true, at: now, counted: done, moved: now}
	}
	if done > m.done {
		m.grown = now
	}
	m.done, m.total = done, max(total, 0)
	gap := now.Sub(m.at)
	if gap < shortest || (done == m.counted && gap < m.patience()) {
		return // work in large steps has not stopped between them
	}
	decay := math.Exp(-gap.Seconds() / memory.Seconds())
	m.rate = m.rate*decay + (1-decay)*float64(done-m.counted)/gap.Seconds()
	m.weight = m.weight*decay + (1 - decay)
	m.gap, m.at, m.counted = gap, now, done
	m.moved = now
}

// patience returns how long the work may seem to stand still before that lowers the rate. It is twice the time between
// the last two observations, and at least a second.
func (m *Meter) patience() time.Duration {
	if m.gap == 0 {
		return memory
	}
	return max(2*m.gap, time.Second)
}

// Read returns the current progress. Before the first observation it is 0 of 0.
func (m *Meter) Read() Reading {
	r := Reading{Done: m.done, Total: m.total, Rate: m.now()}
	if m.total < 1 {
		return r
	}
	r.Percent = math.Min(100, float64(m.done)*100/float64(m.total))
	left := math.Max(0, float64(m.total-m.done))
	if seconds := left / r.Rate; left == 0 || seconds < longest.Seconds() && time.Since(m.grown) < stalled {
		if left == 0 {
			seconds = 0
		}
		r.Left = &seconds
	}
	return r
}

// longest is the longest remaining time that is reported.
const longest = 1000 * 24 * time.Hour

// now returns the rate, which falls while nothing is done.
func (m *Meter) now() float64 {
	if m.weight == 0 {
		return 0
	}
	rate := m.rate / m.weight
	if idle := time.Since(m.moved) - m.patience(); idle > 0 {
		rate *= math.Exp(-idle.Seconds() / memory.Seconds())
	}
	return rate
}
