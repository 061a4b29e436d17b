package executor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// When SQL steps queue up, a worker sends several in one pipeline, which saves a round trip for each. Each step still
// has its own transaction.
const (
	// pipelineTimeout limits a step in a pipeline, because it delays those behind it. A step that exceeds the limit is
	// rolled back and deferred.
	pipelineTimeout = 100 * time.Millisecond
	// slowPeriod is for how long the steps of its function then run alone.
	slowPeriod = time.Minute

	codeCanceled = "57014"
)

// slowFunctions has the functions that were canceled in a pipeline. It is safe for concurrent use.
type slowFunctions struct{ until sync.Map }

func (s *slowFunctions) add(function string) { s.until.Store(function, time.Now().Add(slowPeriod)) }

func (s *slowFunctions) has(function string) bool {
	until, _ := s.until.Load(function)
	end, ok := until.(time.Time)
	return ok && time.Now().Before(end)
}

// fitsPipeline reports whether a call is a fast SQL step that needs only one round trip.
func (x *Executor) fitsPipeline(c *call) bool {
	return c.SQL != nil && c.Rows == nil && c.Refusal == "" && !c.usesAnswer() && x.prepares() && !x.slow.has(c.SQL.Function)
}

// group divides calls into groups for one worker each. Groups are small enough to give work to all workers.
func (x *Executor) group(calls []*call, workers int) (groups [][]*call) {
	var fitting []*call
	for _, c := range calls {
		if x.fitsPipeline(c) {
			fitting = append(fitting, c)
		} else {
			groups = append(groups, []*call{c})
		}
	}
	size := min(max((len(fitting)+workers-1)/workers, 1), aheadFactor)
	return append(slices.Collect(slices.Chunk(fitting, size)), groups...)
}

// callPipeline makes calls that fit a pipeline, and returns an outcome for each. If the connection is lost, the running
// call has failed and the later ones are deferred.
func (x *Executor) callPipeline(ctx context.Context, calls []*call) []outcome {
	ctx, cancel := context.WithTimeout(ctx, sqlTimeout)
	defer cancel()
	conn, err := x.pool.Acquire(ctx)
	if err != nil {
		return slices.Repeat([]outcome{{class: failed, reason: err.Error()}}, len(calls))
	}
	defer conn.Release()

	outcomes := slices.Repeat([]outcome{{class: deferred}}, len(calls))
	steps := make([][]statement, len(calls)) // nil for a call that cannot be sent
	for n, c := range calls {
		if steps[n], err = c.statements(ctx, conn.Conn()); err != nil {
			if outcomes[n] = c.outcomeOf(err); conn.Conn().IsClosed() {
				return outcomes
			}
		}
	}
	pipeline := conn.Conn().PgConn().StartPipeline(ctx)
	defer pipeline.Close() // its error is that of a step
	sendErr := sendTransactions(pipeline, steps)
	for n, c := range calls {
		if steps[n] == nil {
			continue
		}
		if err = sendErr; err == nil {
			err = awaitTransaction(pipeline)
		}
		if sqlState(err) == codeCanceled {
			x.slow.add(c.SQL.Function)
		} else {
			outcomes[n] = c.outcomeOf(err)
		}
		if sendErr != nil || conn.Conn().IsClosed() {
			break
		}
	}
	return outcomes
}

// statement is a prepared statement with encoded arguments.
type statement struct {
	prepared  *pgconn.StatementDescription
	arguments pgx.ExtendedQueryBuilder
}

// statements returns the statements of the call's transaction in a pipeline.
func (c *call) statements(ctx context.Context, conn *pgx.Conn) ([]statement, error) {
	query, args, err := c.finishingInvocation(ctx, conn, true)
	if err != nil {
		return nil, err
	}
	all := make([]statement, 2)
	if err := all[0].prepare(ctx, conn, stepSettings, c.settings(pipelineTimeout)); err != nil {
		return nil, err
	}
	if err := all[1].prepare(ctx, conn, query, args); err != nil {
		return nil, err
	}
	return all, nil
}

func (s *statement) prepare(ctx context.Context, conn *pgx.Conn, query string, args []any) (err error) {
	if s.prepared, err = conn.Prepare(ctx, query, query); err != nil {
		return err
	}
	return s.arguments.Build(conn.TypeMap(), s.prepared, args)
}

// sendTransactions sends lists of statements, each as one transaction. It skips empty lists.
func sendTransactions(pipeline *pgconn.Pipeline, transactions [][]statement) error {
	for _, statements := range transactions {
		for _, s := range statements {
			pipeline.SendQueryStatement(s.prepared, s.arguments.ParamValues, s.arguments.ParamFormats, s.arguments.ResultFormats)
		}
		if len(statements) > 0 {
			pipeline.SendPipelineSync()
		}
	}
	return pipeline.Flush()
}

// awaitTransaction reads the results of the next transaction. It returns the error of a statement, of the commit or of
// the connection.
func awaitTransaction(pipeline *pgconn.Pipeline) (failure error) {
	for {
		result, err := pipeline.GetResults()
		if reader, ok := result.(*pgconn.ResultReader); ok {
			_, err = reader.Close()
		} else if _, ok := result.(*pgconn.PipelineSync); ok {
			return failure
		} else if err == nil {
			return fmt.Errorf("unexpected result in a pipeline: %T", result)
		}
		// After an ordinary error, the server skips to the end of the transaction.
		if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.SeverityUnlocalized == "ERROR" {
			failure = err
		} else if err != nil {
			return err
		}
	}
}
