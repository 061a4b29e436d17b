package executor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

const (
	// sqlTarget stands for all SQL steps where the name of a service is expected.
	sqlTarget = "sql"
	// sqlTimeout limits one attempt of an SQL step.
	sqlTimeout = 10 * time.Second
)

// MayEmit is a condition in SQL: the role may write messages to the log, as lanternist.context does. It finds the function
// by its name, because the parameters depend on the version of Postgres.
const MayEmit = `EXISTS (SELECT FROM pg_catalog.pg_proc WHERE proname = 'pg_logical_emit_message'
	AND proargtypes[2] = 'pg_catalog.text'::regtype AND pg_catalog.has_function_privilege(oid, 'EXECUTE'))`

const (
	stepSettings = `SELECT set_config('lanternist.instance', $1, true), set_config('statement_timeout', $2, true),
		CASE WHEN $3 THEN set_config('synchronous_commit', 'off', true) END,
		CASE WHEN $4::text IS NOT NULL AND ` + MayEmit + ` THEN lanternist.context($4::text::jsonb) END`
	finishQuery = "SELECT lanternist.finish_step($1, $2, $3, $4, $5, $6)"
)

// settings returns the arguments of stepSettings.
func (c *call) settings(timeout time.Duration) []any {
	return []any{c.stream, strconv.FormatInt(timeout.Milliseconds(), 10), c.followed, c.transactionContext()}
}

func (c *call) finishArguments(e eventstore.Event) []any {
	return []any{c.stream, c.id, e.ID.String(), e.Type, string(e.Data), e.CorrelationID}
}

// callSQL calls a function and stores the answer in one transaction. That fails if the call is no longer pending, so
// the function takes effect once, and never after its undo. The stream is locked last: a slow function delays no
// decision.
func (x *Executor) callSQL(ctx context.Context, c *call) outcome {
	ctx, cancel := context.WithTimeout(ctx, sqlTimeout+leaseMargin)
	defer cancel()
	conn, err := x.pool.Acquire(ctx)
	if err != nil {
		return outcome{class: failed, reason: err.Error()}
	}
	defer conn.Release()
	return c.outcomeOf(c.runOn(ctx, conn.Conn(), x.prepares()))
}

// outcomeOf returns the outcome of an SQL step that has ended with err, which may be nil.
func (c *call) outcomeOf(err error) outcome {
	o := sqlOutcome(err)
	_, fromServer := errors.AsType[*pgconn.PgError](err)
	if fromServer {
		o.summary = c.SQL.Function + " raised SQLSTATE " + sqlState(err)
	}
	if fromServer && c.Personal {
		o.reason = o.summary
	}
	o.open = err != nil && !fromServer && !pgconn.SafeToRetry(err)
	return o
}

func (c *call) runOn(ctx context.Context, conn *pgx.Conn, prepares bool) error {
	var batch pgx.Batch
	batch.Queue(stepSettings, c.settings(sqlTimeout)...)
	if !c.usesAnswer() {
		query, args, err := c.finishingInvocation(ctx, conn, prepares)
		if err != nil {
			return err
		}
		batch.Queue(query, args...)
		return conn.SendBatch(ctx, &batch).Close() // a batch is one transaction, and one round trip
	}
	query, args, err := invocation(ctx, conn, prepares, c.SQL, functionQuery)
	if err != nil {
		return err
	}
	o := outcome{class: answered}
	batch.Queue(query, args...).QueryRow(func(row pgx.Row) error { return row.Scan((*[]byte)(&o.answer)) })
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if err := tx.SendBatch(ctx, &batch).Close(); err != nil {
			return err
		}
		result, err := c.result(o)
		if err == nil {
			_, err = tx.Exec(ctx, finishQuery, c.finishArguments(result)...)
		}
		return err
	})
}

// finishingInvocation returns one query that calls the function and stores the result, and its arguments. It is for
// steps whose answer is not used.
func (c *call) finishingInvocation(ctx context.Context, conn *pgx.Conn, prepares bool) (string, []any, error) {
	query, args, err := invocation(ctx, conn, prepares, c.SQL, finishingQuery)
	if err != nil {
		return "", nil, err
	}
	result, err := c.result(outcome{class: answered})
	return query, append(args, c.finishArguments(result)...), err
}

// queryForm returns a query that calls a function. Its first parameters are the arguments with these names.
type queryForm func(function string, names []string) string

// invocation returns a query that makes a request, and the arguments of the function.
func invocation(ctx context.Context, conn *pgx.Conn, prepares bool, r *process.SQLRequest, form queryForm) (string, []any, error) {
	var with map[string]json.RawMessage
	if len(r.With) > 0 {
		if err := json.Unmarshal(r.With, &with); err != nil {
			return "", nil, fmt.Errorf("arguments of %s: %w", r.Function, err)
		}
	}
	names := slices.Sorted(maps.Keys(with))
	query := form(r.Function, names)
	statement := query
	if !prepares {
		statement = ""
	}
	described, err := conn.Prepare(ctx, statement, query)
	if err != nil {
		return "", nil, err
	}
	var args []any
	for n, name := range names {
		args = append(args, argument(with[name], described.ParamOIDs[n]))
	}
	return query, args, nil
}

// functionQuery returns a query for the first row of a function as JSON.
func functionQuery(function string, names []string) string {
	return "SELECT coalesce(jsonb_agg(f) -> 0, 'null') FROM " + functionCall(function, names) + " f"
}

// finishingQuery returns a query that runs a function to its end, and then lanternist.finish_step. The aggregate ensures
// that order, and one result for any number of rows.
func finishingQuery(function string, names []string) string {
	n := len(names)
	return fmt.Sprintf("SELECT lanternist.finish_step($%d, $%d, $%d, $%d, $%d, $%d) FROM %s f HAVING count(f) >= 0",
		n+1, n+2, n+3, n+4, n+5, n+6, functionCall(function, names))
}

func functionCall(function string, names []string) string {
	parameters := make([]string, len(names))
	for n, name := range names {
		parameters[n] = pgx.Identifier{name}.Sanitize() + " => $" + strconv.Itoa(n+1)
	}
	return pgx.Identifier(strings.Split(function, ".")).Sanitize() + "(" + strings.Join(parameters, ", ") + ")"
}

// argument returns the text of a JSON value for a parameter of a type, or nil for null. A list becomes an array, unless
// the parameter is JSON or text.
func argument(value json.RawMessage, oid uint32) any {
	var text string
	var list []json.RawMessage
	switch {
	case string(value) == "null":
		return nil
	case oid == pgtype.JSONOID || oid == pgtype.JSONBOID:
	case value[0] == '"' && json.Unmarshal(value, &text) == nil:
		return text
	case value[0] == '[' && oid != pgtype.TextOID && json.Unmarshal(value, &list) == nil:
		elements := make([]string, len(list))
		for n, element := range list {
			elements[n] = "NULL"
			if text, ok := argument(element, pgtype.TextOID).(string); ok {
				elements[n] = `"` + arrayEscapes.Replace(text) + `"`
			}
		}
		return "{" + strings.Join(elements, ",") + "}"
	}
	return string(value)
}

var arrayEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// sqlOutcome classifies the error of an SQL step. A function may raise any code, so unknown ones are refusals.
func sqlOutcome(err error) outcome {
	if err == nil {
		return outcome{class: answered}
	}
	o, code := outcome{class: refused, reason: err.Error()}, sqlState(err)
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok {
		o.reason = pgErr.Message
	}
	switch {
	case code == codeGone:
		o.class = obsolete
	case isMissing(err), code[:2] == "0A":
		o.class = blocked
	case code == "LN003", slices.Contains([]string{"00", "08", "25", "26", "40", "53", "55", "57", "58", "XX"}, code[:2]):
		o.class = failed
	}
	return o
}
