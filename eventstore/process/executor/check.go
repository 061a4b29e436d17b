package executor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore/process"
)

const installHint = "run: lanternist migrations apply; then grant the role the rights that this shows: lanternist migrations print"

// Check returns what keeps the processes from running: missing migrations or privileges, and instances that the
// definitions would strand. err is set if the database cannot be asked.
func (x *Executor) Check(ctx context.Context) (problems []error, err error) {
	processes := x.Processes()
	if len(processes) == 0 {
		return nil, nil
	}
	var allowed, typed bool
	err = x.pool.QueryRow(ctx, `SELECT
		(SELECT bool_and(has_function_privilege(('lanternist.' || f)::regproc, 'EXECUTE')) FROM unnest('{append,advance,finish_step,fire,grant_locks}'::text[]) f) AND
		(SELECT bool_and(has_table_privilege('lanternist.' || t, 'SELECT')) FROM unnest('{events,streams,instances,pending,pauses}'::text[]) t) AND
		has_table_privilege('lanternist.pending', 'UPDATE') AND has_table_privilege('lanternist.pending', 'DELETE'),
		(SELECT coalesce(array_agg(type) @> $1::text[], true) FROM lanternist.event_types)`, process.OwnTypes()).Scan(&allowed, &typed)
	switch {
	case isMissing(err), err == nil && !allowed:
		return []error{errors.New("the tables of processes are missing, or the role may not use them; " + installHint)}, nil
	case err != nil:
		return nil, fmt.Errorf("check the tables of processes: %w", err)
	case !typed:
		problems = append(problems, errors.New("the database refuses the event types process.*; run: lanternist migrations apply"))
	}
	for _, p := range processes {
		for _, check := range []func(context.Context, *process.Process) ([]error, error){x.checkEmit, x.strandedStates, x.strandedCalls} {
			some, err := check(ctx, p)
			if err != nil {
				return nil, err
			}
			problems = append(problems, some...)
		}
	}
	return problems, nil
}

// checkEmit returns a problem if the process emits to other streams and the database does not allow that. Other
// processes run without migration 8.
func (x *Executor) checkEmit(ctx context.Context, p *process.Process) (problems []error, err error) {
	uses := p.Uses()
	at := slices.IndexFunc(uses, func(u process.Use) bool { return u.Elsewhere })
	if at < 0 {
		return nil, nil
	}
	var allowed bool
	const query = "SELECT coalesce(has_function_privilege(to_regproc('lanternist.advance_and_emit'), 'EXECUTE'), false)"
	if err := x.pool.QueryRow(ctx, query).Scan(&allowed); err != nil {
		return nil, fmt.Errorf("check the functions of processes: %w", err)
	}
	if !allowed {
		problems = append(problems, p.Problemf(uses[at].Line, `emit with "to" needs the function lanternist.advance_and_emit; %s`, installHint))
	}
	return problems, nil
}

// Group is a number of instances that have something in common.
type Group struct {
	Name  string
	Count int64
	Keys  []string // the first five
}

// String returns a text such as "2 instances (41, 42)".
func (g Group) String() string {
	noun, keys := "instances", strings.Join(g.Keys, ", ")
	if g.Count == 1 {
		noun = "instance"
	} else if g.Count > int64(len(g.Keys)) {
		keys += ", …"
	}
	return fmt.Sprintf("%d %s (%s)", g.Count, noun, keys)
}

// groups counts the rows of a process by a column. from ends with WHERE or AND.
func (x *Executor) groups(ctx context.Context, name, by, from string) ([]Group, error) {
	rows, err := x.pool.Query(ctx, "SELECT "+by+", count(*), (array_agg(substr(stream, length($1::text) + 2) ORDER BY stream))[1:5] FROM "+
		from+" "+ofProcess+" GROUP BY 1 ORDER BY 1", name)
	if err != nil {
		return nil, fmt.Errorf("count the instances of %s: %w", name, err)
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Group])
}

// Active returns the instances of a process that have not ended. The process need not be configured.
func (x *Executor) Active(ctx context.Context, name string) (Group, error) {
	all, err := x.groups(ctx, name, "$1::text", "lanternist.instances WHERE")
	if isMissing(err) {
		return Group{}, nil
	}
	if len(all) == 0 {
		return Group{}, err
	}
	return all[0], nil
}

// strandedStates returns a problem for each state that has instances and no longer exists.
func (x *Executor) strandedStates(ctx context.Context, p *process.Process) (problems []error, err error) {
	states, err := x.groups(ctx, p.Name, "state", "lanternist.instances WHERE status <> 'undoing' AND")
	if err != nil {
		return nil, err
	}
	for _, g := range states {
		if !p.Continues(g.Name) {
			problems = append(problems, p.Problemf(0, "%s has no state or step %q any more, which would strand %v; keep it until they have left it, "+
				"or give its new name: moved: {%s: NEW}", p.Name, g.Name, g, g.Name))
		}
	}
	return problems, nil
}

// strandedCalls returns a problem for each service that has open calls and no longer exists.
func (x *Executor) strandedCalls(ctx context.Context, p *process.Process) (problems []error, err error) {
	targets, err := x.groups(ctx, p.Name, "target", "lanternist.pending WHERE kind = 'call' AND")
	for _, g := range targets {
		if x.now().callers[g.Name] == nil {
			problems = append(problems, p.Problemf(0, "the service %q is not configured any more, which would strand %v of %s; "+
				"keep it until their calls have ended", g.Name, g, p.Name))
		}
	}
	return problems, err
}

// CheckUndos returns a problem for each of some removed services that the stored undo of an open instance would call.
// It reads all events of the open instances of a process.
func (x *Executor) CheckUndos(ctx context.Context, p *process.Process, removed []string) (problems []error, err error) {
	if len(removed) == 0 {
		return nil, nil
	}
	// An undo is not needed any more when it was done, or when process.heard has replaced it.
	services, err := x.groups(ctx, p.Name, "service", `(
		SELECT DISTINCT stream, e.data #>> '{undo,request,http,service}' AS service FROM lanternist.instances JOIN lanternist.events e USING (stream)
		 WHERE starts_with(e.type, 'process.') AND e.data #>> '{undo,request,http,service}' IS NOT NULL AND NOT EXISTS (
		       SELECT FROM lanternist.events l WHERE l.stream = e.stream AND l.version > e.version AND e.data #>> '{undo,step}' =
		              CASE l.type WHEN 'process.moved' THEN l.data ->> 'undone' WHEN 'process.heard' THEN l.data #>> '{undo,step}' END)) undos WHERE`)
	if isMissing(err) {
		return nil, nil // Check reports it
	}
	for _, g := range services {
		if slices.Contains(removed, g.Name) {
			problems = append(problems, p.Problemf(0, "the service %q is not configured any more, but %v of %s would call it to undo a step; "+
				"keep it until they have ended", g.Name, g, p.Name))
		}
	}
	return problems, err
}

// CheckCategory returns a problem if the name of a new process is the category of streams that no process has written.
// It looks at the first 1,000 streams.
func (x *Executor) CheckCategory(ctx context.Context, p *process.Process) (problems []error, err error) {
	var foreign *string
	err = x.pool.QueryRow(ctx, `SELECT min(stream) FILTER (WHERE NOT own) FROM (
		SELECT stream, bool_or(starts_with(type, 'process.')) OVER () AS own FROM (
			SELECT stream, type FROM lanternist.events WHERE version = 1 AND `+ofProcess+` ORDER BY stream LIMIT 1000) heads) marked`, p.Name).Scan(&foreign)
	switch {
	case isMissing(err): // Check reports it
	case err != nil:
		return nil, fmt.Errorf("look for streams of the category %s: %w", p.Name, err)
	case foreign != nil:
		problems = append(problems, p.Problemf(0, "the process %s would append to the streams %[1]s-*, which the application uses, such as %q; "+
			"give the process another name", p.Name, *foreign))
	}
	return problems, nil
}

// CheckFunction returns an error if an SQL step cannot call a function with arguments of these names. It does not call
// the function.
func (x *Executor) CheckFunction(ctx context.Context, function string, arguments []string) error {
	conn, err := x.pool.Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	if _, err := conn.Conn().Prepare(ctx, "", functionQuery(function, arguments)); err != nil {
		return errors.New(sqlOutcome(err).reason)
	}
	var allowed bool
	schema, name, _ := strings.Cut(function, ".")
	err = conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_proc WHERE pronamespace = to_regnamespace($1) AND proname = $2
		AND has_function_privilege(oid, 'EXECUTE'))`, schema, name).Scan(&allowed)
	if err == nil && !allowed {
		err = fmt.Errorf("permission denied for function %s", function)
	}
	return err
}
