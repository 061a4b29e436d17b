package faultproxy

import (
	"errors"
	"fmt"
	"syscall"
	"time"
)

// Direction is one or both of the directions of a connection.
type Direction int

// Directions. Stats is indexed by the first two.
const (
	ToServer Direction = iota
	ToClient
	Both
)

// each calls f with each single direction.
func (d Direction) each(f func(Direction)) {
	if d != ToClient {
		f(ToServer)
	}
	if d != ToServer {
		f(ToClient)
	}
}

// faults has the current faults of one direction.
type faults struct {
	delay  time.Duration
	rate   int // bytes per second; 0: no bound
	hold   bool
	vanish bool
	budget int64 // bytes until a connection is reset, while armed
	armed  bool
}

// Delay makes each byte arrive d later than it was sent. 0 ends the delay.
func (p *Proxy) Delay(dir Direction, d time.Duration) {
	p.change(dir, func(w *faults) { w.delay = d })
}

// Throttle limits each connection to so many bytes per second. 0 means no limit.
func (p *Proxy) Throttle(dir Direction, bytesPerSecond int) {
	p.change(dir, func(w *faults) { w.rate = bytesPerSecond })
}

// Hold stops passing bytes on until Heal. Nothing is lost: bytes that were sent meanwhile arrive then, as after a short
// interruption that TCP survives.
func (p *Proxy) Hold(dir Direction) { p.change(dir, func(w *faults) { w.hold = true }) }

// Vanish loses all bytes without informing either side, so connections become half-open. After Heal, new connections
// work. Those that have lost bytes stay half-open until one side gives up.
func (p *Proxy) Vanish(dir Direction) { p.change(dir, func(w *faults) { w.vanish = true }) }

// ResetAfter resets the connection that passes the n-th byte from now, directly after this byte. It happens once.
func (p *Proxy) ResetAfter(dir Direction, n int64) {
	p.change(dir, func(w *faults) { w.budget, w.armed = n, true })
}

// Cut resets all connections and returns their number. New ones are accepted.
func (p *Proxy) Cut() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cut()
}

// Refuse resets all connections, and refuses new ones until Heal.
func (p *Proxy) Refuse() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut()
	return p.unlisten()
}

// cut is Cut for a caller that holds mu.
func (p *Proxy) cut() int {
	for l := range p.links {
		l.reset()
	}
	p.stats.Resets += len(p.links)
	return len(p.links)
}

// Heal ends all faults. Connections that lost bytes stay half-open.
func (p *Proxy) Heal() error {
	p.change(Both, func(w *faults) { *w = faults{} })
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listener != nil || p.closed {
		return nil
	}
	listener, err := listenOn(p.address)
	// A child process of another test holds a copy of the closed listener until it calls exec.
	for began, tick := time.Now(), time.Tick(time.Millisecond); errors.Is(err, syscall.EADDRINUSE) && time.Since(began) < 5*time.Second; <-tick {
		listener, err = listenOn(p.address)
	}
	if err != nil {
		return fmt.Errorf("fault proxy: heal: %w", err)
	}
	p.accepting(listener)
	return nil
}

func (p *Proxy) change(dir Direction, f func(*faults)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	dir.each(func(d Direction) { f(&p.ways[d]) })
	close(p.changed)
	p.changed = make(chan struct{})
}

// faults returns the current faults of a direction, and a channel that is closed when they change.
func (p *Proxy) faults(dir Direction) (faults, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ways[dir], p.changed
}

// arrive counts n bytes that are about to be passed on. It returns how many may be, and whether the connection is reset
// after them.
func (p *Proxy) arrive(dir Direction, n int) (may int, cut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if w := &p.ways[dir]; w.armed {
		if int64(n) >= w.budget {
			n, cut = int(w.budget), true
			w.armed = false
			p.stats.Resets++
		} else {
			w.budget -= int64(n)
		}
	}
	p.stats.Bytes[dir] += int64(n)
	return n, cut
}

func (p *Proxy) lost(dir Direction, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stats.Lost[dir] += int64(n)
}
