package inspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/diag"
)

// Filter selects a page of instances. Zero values select all, but Limit must be positive.
type Filter struct {
	State  string
	Status process.Status // stuck also selects overdue instances
	Reason string         // a part of it
	Before time.Time      // the state was entered before this time
	Newest bool           // reverses the order
	Cursor string
	Limit  int
}

// InstancePage is a page of instances.
type InstancePage struct {
	Instances []InstanceRow `json:"instances" doc:"Ordered by since."`
	Total     int           `json:"total" doc:"Matching instances on all pages."`
	Next      string        `json:"next,omitempty" doc:"The cursor of the next page."`
}

// List returns instances of a process. A state that neither the definition nor an instance has is an error.
func (i *Inspector) List(ctx context.Context, name string, f Filter) (InstancePage, error) {
	p, err := i.process(name)
	if err != nil {
		return InstancePage{}, err
	}
	found, err := newPager(f)
	if err != nil {
		return InstancePage{}, err
	}
	states := []string{string(process.Cancelled)}
	for _, n := range p.Diagram().Nodes[1:] {
		states = append(states, n.Label)
	}
	known := f.State == "" || slices.Contains(states, f.State)
	err = i.scan(ctx, name, func(r InstanceRow) {
		known = known || r.State == f.State
		found.add(r)
	})
	if err == nil && !known {
		err = fmt.Errorf("%w: %s has no state %q%s", executor.ErrInvalid, name, f.State, diag.Suggestion(f.State, states))
	}
	return found.page(), err
}

// pager keeps the first matching instances after a cursor.
type pager struct {
	Filter
	after *InstanceRow
	rows  []InstanceRow // sorted; one more than a page
	total int
}

func newPager(f Filter) (*pager, error) {
	if f.Cursor == "" {
		return &pager{Filter: f}, nil
	}
	since, key, cut := strings.Cut(f.Cursor, "_")
	micros, err := strconv.ParseInt(since, 10, 64)
	if err != nil || !cut {
		return nil, fmt.Errorf("%w: the cursor must be the member next of a page", executor.ErrInvalid)
	}
	return &pager{Filter: f, after: &InstanceRow{Since: time.UnixMicro(micros), Key: key}}, nil
}

func (f *Filter) matches(r *InstanceRow) bool {
	return (f.State == "" || f.State == r.State) &&
		(f.Status == "" || f.Status == r.Status || f.Status == process.Stuck && r.Overdue) &&
		(f.Before.IsZero() || r.Since.Before(f.Before)) && strings.Contains(r.Reason, f.Reason)
}

func (f *Filter) compare(a, b InstanceRow) int {
	if f.Newest {
		a, b = b, a
	}
	return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Key, b.Key))
}

func (p *pager) add(r InstanceRow) {
	if !p.matches(&r) {
		return
	}
	p.total++
	if p.after != nil && p.compare(r, *p.after) <= 0 {
		return
	}
	if at, _ := slices.BinarySearchFunc(p.rows, r, p.compare); at <= p.Limit {
		p.rows = slices.Insert(p.rows[:min(len(p.rows), p.Limit)], at, r)
	}
}

func (p *pager) page() InstancePage {
	page := InstancePage{Instances: append([]InstanceRow{}, p.rows[:min(len(p.rows), p.Limit)]...), Total: p.total}
	if len(p.rows) > p.Limit {
		last := p.rows[p.Limit-1]
		page.Next = fmt.Sprintf("%d_%s", last.Since.UnixMicro(), last.Key)
	}
	return page
}
