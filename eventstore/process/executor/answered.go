package executor

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore/process"
)

// MarkStore durably stores which services have answered. Its values are JSON. A control.Store is one.
type MarkStore interface {
	Get(ctx context.Context, key string) (value []byte, found bool, err error)
	Put(ctx context.Context, key string, value []byte) error
}

const (
	// answeredMarks begins the keys of the services that have answered. A digest of the URL follows.
	answeredMarks = "services/answered/"
	// searchedMarks begins the keys of the processes whose events were searched for answers. The name follows.
	searchedMarks = "services/searched/"
	// markValue is the value of every mark.
	markValue = `{"format":1}`
	// markTimeout bounds the work on marks during an attempt. It is below leaseMargin.
	markTimeout = 2 * time.Second
)

// marks is a set of keys that only grows. It is safe for concurrent use.
type marks struct {
	store  MarkStore // nil: they are only in memory
	stored sync.Map  // keys that the store is known to have
}

func (m *marks) has(ctx context.Context, key string) (found bool, err error) {
	if _, found = m.stored.Load(key); found || m.store == nil {
		return found, nil
	}
	if _, found, err = m.store.Get(ctx, key); found {
		m.stored.Store(key, true)
	}
	return found, err
}

func (m *marks) add(ctx context.Context, key string) error {
	if _, found := m.stored.Load(key); found {
		return nil
	}
	if m.store != nil {
		if err := m.store.Put(ctx, key, []byte(markValue)); err != nil {
			return err
		}
	}
	m.stored.Store(key, true)
	return nil
}

// answeredMark returns the key of a service. It changes with the URL, but not with the login in it.
func answeredMark(address string) string {
	if u, err := url.Parse(address); err == nil {
		u.User = nil
		address = u.String()
	}
	return fmt.Sprintf("%s%x", answeredMarks, sha256.Sum256([]byte(strings.TrimSuffix(address, "/"))))
}

// callHTTP makes one attempt. A 404 blocks the call until the service has once accepted a call, or refused one with
// another status. Before that, the URL may be wrong, or the service may not be deployed yet.
func (x *Executor) callHTTP(ctx context.Context, c *call) outcome {
	o := c.client.send(ctx, c)
	if o.status == 0 || o.class != answered && o.class != refused {
		return o
	}
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	if o.status != http.StatusNotFound {
		if err := x.marks.add(ctx, c.client.mark); err != nil { // the answer must not be lost for that
			x.log.Warn("first answer of a service not recorded; the next one will be", "service", c.HTTP.Service, "error", err)
		}
		return o
	}
	switch found, err := x.hasAnswered(ctx, c.client); {
	case err != nil:
		o.class, o.reason = blocked, o.reason+"; whether the service has answered before is not known: "+err.Error()
	case !found:
		o.class, o.reason = blocked, o.reason+"; the service has given no other answer yet, so check its URL"
	}
	return o
}

func (x *Executor) hasAnswered(ctx context.Context, service *client) (bool, error) {
	if found, err := x.marks.has(ctx, service.mark); err != nil || found {
		return found, err
	}
	if _, err := x.findAnswers(ctx); err != nil {
		return false, err
	}
	return x.marks.has(ctx, service.mark)
}

// findAnswers marks the services that have answered before marks were stored. It searches the events of each process
// only once, because they do not show which URL was called.
func (x *Executor) findAnswers(ctx context.Context) (pause time.Duration, err error) {
	now := x.now()
	for _, p := range now.processes {
		searched, err := x.marks.has(ctx, searchedMarks+p.Name)
		if err == nil && !searched {
			err = x.markAnswered(ctx, now, p)
		}
		if err != nil {
			return 0, fmt.Errorf("find the services that have answered %s: %w", p.Name, err)
		}
	}
	return pollInterval, nil
}

// maxSearched is how many events of a process are searched for answers.
const maxSearched = 100_000

// answeredStepsQuery returns the steps whose calls were accepted, or refused with another status than 404.
const answeredStepsQuery = `SELECT DISTINCT coalesce(data->>'step', '')
	FROM (SELECT type, data FROM lanternist.events WHERE ` + ofProcess + ` ORDER BY stream DESC LIMIT $2) e
	WHERE type = 'process.answered' OR type = 'process.refused' AND data->>'reason' ~ '^4(?!04)[0-9][0-9]'`

func (x *Executor) markAnswered(ctx context.Context, now *deployed, p *process.Process) error {
	rows, _ := x.pool.Query(ctx, answeredStepsQuery, p.Name, maxSearched) // CollectRows returns the error
	steps, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return err
	}
	for name, c := range now.callers {
		service := c.settings.Load().client
		if service == nil || !slices.ContainsFunc(steps, func(step string) bool { return p.MayCall(step, name) }) {
			continue
		}
		if err := x.marks.add(ctx, service.mark); err != nil {
			return err
		}
	}
	return x.marks.add(ctx, searchedMarks+p.Name)
}
