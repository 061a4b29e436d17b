package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
)

// lineAccess is the name of the workload, and the sample.Sink that connects its lines.
const lineAccess = "access"

// accessTurns is how often each daemon is measured. They take turns, because the speed of a machine varies.
const accessTurns = 5

// measureAccess measures the rate of reads by id with a JWT and a rule, and then also with claims from a view. Their
// limit is the rate of the same reads from a daemon without an access section.
func measureAccess(ctx context.Context, r *round) (_ []sample, err error) {
	provider := r.users.serveKeys()
	defer provider.Close()
	open, err := r.startNotes(ctx, "open", "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, open.stop()) }()
	ruled, err := r.startNotes(ctx, "ruled", provider.URL)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, ruled.stop()) }()
	teamed, err := r.startNotes(ctx, "teamed", provider.URL, withTeams)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, teamed.stop()) }()

	limit := sample{Name: "open read", About: fmt.Sprintf("by id, %d clients, no access section", queryClients), Sink: lineAccess, Limit: "open", Apart: true}
	own := sample{Name: "read with a rule", Sink: lineAccess, Apart: true}
	claimed := sample{Name: "claims from a view", Sink: lineAccess, Apart: true}
	var ratios, claimedRatios []float64
	for range accessTurns {
		without, err := open.readNotes(ctx, "open")
		if err != nil {
			return nil, err
		}
		with, err := ruled.readNotes(ctx, "ruled")
		if err != nil {
			return nil, err
		}
		limit.add(without)
		own.add(with)
		ratios = append(ratios, sample{phase: with}.rate()/sample{phase: without}.rate())
		if with, err = teamed.readNotes(ctx, "teamed"); err != nil {
			return nil, err
		}
		claimed.add(with)
		claimedRatios = append(claimedRatios, sample{phase: with}.rate()/sample{phase: without}.rate())
	}
	own.About = fmt.Sprintf("the same with the JWTs of %s users; %.2f to %.2f in %d turns",
		thousands(float64(r.options.users)), slices.Min(ratios), slices.Max(ratios), accessTurns)
	claimed.About = fmt.Sprintf("the same with three teams for each user; %.2f to %.2f", slices.Min(claimedRatios), slices.Max(claimedRatios))
	return []sample{limit, own, claimed}, nil
}

// add adds a later phase of the same process. It leaves out the latency, so that ratios compare rates.
func (p *phase) add(later phase) {
	p.Seconds += later.Seconds
	p.Operations += later.Operations
	p.CPUSeconds += later.CPUSeconds
	p.PeakBytes = later.PeakBytes
}

// readNotes reads notes by id as fast as possible. If the daemon needs a credential, the owner of each note reads it.
func (d *daemon) readNotes(ctx context.Context, view string) (p phase, err error) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	connections, bodies := make([]*connection, queryClients), make([]bytes.Buffer, queryClients)
	for i := range connections {
		if connections[i], err = connectHTTP(ctx, new(net.Dialer), d.base); err != nil {
			return p, err
		}
	}
	notes := d.options.users * notesOfUser
	stride := strideFor(notes)
	return d.withUsage(func() (phase, error) {
		return d.ask(ctx, queryClients, func(_ context.Context, n int) (time.Duration, error) {
			return timed(func() error {
				return d.readNote(connections[n%queryClients], &bodies[n%queryClients], view, n*stride%notes)
			})
		})
	})
}

// readNote reads a note into body, and checks that it has the hidden field only without a rule.
func (d *daemon) readNote(c *connection, body *bytes.Buffer, view string, id int) error {
	var token string
	if d.key != "" {
		token = d.users.tokens[id/notesOfUser]
	}
	res, err := c.get("/v1/views/"+view+"/"+strconv.Itoa(id), token)
	if err != nil {
		return err
	}
	body.Reset()
	_, err = body.ReadFrom(res.Body)
	if err := errors.Join(err, res.Body.Close()); err != nil {
		return err
	}
	if numberAfter(body.Bytes(), `"id":`) != id || (numberAfter(body.Bytes(), `"margin":`) < 0) != (token != "") {
		return fmt.Errorf("note %d of view %s is %s", id, view, body)
	}
	return nil
}

// numberAfter returns the digits after the first occurrence of a key as a number, or -1 if the text lacks the key.
func numberAfter(text []byte, key string) int {
	_, rest, found := bytes.Cut(text, []byte(key))
	if !found {
		return -1
	}
	n := 0
	for ; len(rest) > 0 && rest[0] >= '0' && rest[0] <= '9'; rest = rest[1:] {
		n = n*10 + int(rest[0]-'0')
	}
	return n
}
