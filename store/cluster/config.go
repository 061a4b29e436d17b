package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// DefaultTimeout is the default of Config.Timeout.
const DefaultTimeout = 2500 * time.Millisecond

// minTimeout keeps the shortest interval, a twentieth of the timeout, at a millisecond.
const minTimeout = 20 * time.Millisecond

// Config of a Member.
type Config struct {
	// Node is the node's name. Required.
	Node string
	// Address and Version are sent with each heartbeat.
	Address, Version string
	// Timeout is how long a node may send no heartbeat before another one takes its duties. All other times derive from
	// it. If nodes have different timeouts, the longer one applies. Default 2.5s.
	Timeout time.Duration
	// Report sets the fields Ready to Unreachable of the next heartbeat. The first call is made by Join. While a later
	// call is blocked, heartbeats repeat the previous values. May be nil.
	Report func(*Node)
	// Evict ends the connections of a node before its duty is taken. The take-over continues if Evict fails or is slow.
	// May be nil.
	Evict func(context.Context, Node) error
	// Clock reads the clocks. Default: those of the system.
	Clock func() Moment
}

// Moment is a reading of both clocks. Each can fail alone: Wall can be set, and Running stops while a machine is
// suspended.
type Moment struct {
	Wall    time.Duration // since the Unix epoch
	Running time.Duration // since an arbitrary start
}

// since returns the time since an earlier moment, by the clock that has advanced further.
func (m Moment) since(earlier Moment) time.Duration {
	return max(m.Wall-earlier.Wall, m.Running-earlier.Running)
}

func systemClock() func() Moment {
	start := time.Now()
	return func() Moment {
		now := time.Now()
		return Moment{Wall: time.Duration(now.UnixNano()), Running: now.Sub(start)}
	}
}

func (c Config) withDefaults() (Config, error) {
	c.Timeout = cmp.Or(c.Timeout, DefaultTimeout)
	if c.Clock == nil {
		c.Clock = systemClock()
	}
	var problems []error
	if c.Node == "" {
		problems = append(problems, errors.New("the node has no name: set cluster.node"))
	}
	if c.Timeout < minTimeout {
		problems = append(problems, fmt.Errorf("cluster.timeout is %s: set it to at least %s", c.Timeout, minTimeout))
	}
	return c, errors.Join(problems...)
}

// timing derives all times from a timeout. The comments give the values for the default.
type timing time.Duration

// timeout is the silence after which a duty is taken, and the limit of a Swap: 2.5s.
func (t timing) timeout() time.Duration { return time.Duration(t) }

// poll is the interval in which the roster is read: 125ms.
func (t timing) poll() time.Duration { return t.timeout() / 20 }

// beat is the interval of heartbeats: 500ms.
func (t timing) beat() time.Duration { return t.timeout() / 5 }

// pause is the age of the last acknowledged heartbeat at which a holder pauses: 1.5s. It also limits each heartbeat, so
// that one lost request causes no take-over.
func (t timing) pause() time.Duration { return 3 * t.beat() }

// patience limits Join and Alone: 30s.
func (t timing) patience() time.Duration { return 12 * t.timeout() }

// forget is the silence after which a node is removed from the roster: one hour.
func (t timing) forget() time.Duration { return 1440 * t.timeout() }
