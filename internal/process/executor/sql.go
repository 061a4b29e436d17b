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
	"github.com/lanternist/lanternist/internal/process"
)

const (
	// sqlTarget stands for all SQL steps where the name of a service is expected.
	sqlTarget = "sql"
	// sqlTimeout limits one attempt of an SQL step.
	sqlTimeout = 10 * time.Second
)

const (
	stepSettings = `SELECT set_config('lanternist.instance', $1, true), set_config('statement_timeout', $2, true),
		CASE WHEN $3 THEN set_config('synchronous_commit', 'off', true) END`
	finishQuery = "SELECT lanternist.finish_step($1, $2, $3, $4, $5, $6)"
)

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
	err = c.runOn(ctx, conn.Conn())
	o := sqlOutcome(err)
	if _, fromServer := errors.AsType[*pgconn.PgError](err); fromServer && c.Personal {
		o.reason = c.SQL.Function + " raised SQLSTATE " + sqlState(err)
	}
	return o
}

func (c *call) runOn(ctx context.Context, conn *pgx.Conn) error {
	function, args, err := invocation(ctx, conn, c.SQL)
	if err != nil {
		return err
	}
	var batch pgx.Batch
	batch.Queue(stepSettings, c.stream, strconv.FormatInt(sqlTimeout.Milliseconds(), 10), c.followed)
	o := outcome{class: answered}
	batch.Queue(function, args...).QueryRow(func(row pgx.Row) error { return row.Scan((*[]byte)(&o.answer)) })
	store := func(batch *pgx.Batch) error {
		result, err := c.result(o)
		if err != nil {
			return err
		}
		batch.Queue(finishQuery, c.finishArguments(result)...)
		return conn.SendBatch(ctx, batch).Close()
	}
	if !c.usesAnswer() {
		return store(&batch) // a batch is one transaction, and one round trip
	}
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if err := tx.SendBatch(ctx, &batch).Close(); err != nil {
			return err
		}
		return store(&pgx.Batch{})
	})
}

// invocation returns a query for the first row of a function as JSON, and its arguments.
func invocation(ctx context.Context, conn *pgx.Conn, r *process.SQLRequest) (query string, args []any, err error) {
	var with map[string]json.RawMessage
	if len(r.With) > 0 {
		if err := json.Unmarshal(r.With, &with); err != nil {
			return "", nil, fmt.Errorf("arguments of %s: %w", r.Function, err)
		}
	}
	names := slices.Sorted(maps.Keys(with))
	query = functionQuery(r.Function, names)
	statement := query
	if conn.Config().DefaultQueryExecMode != pgx.QueryExecModeCacheStatement { // a pooler keeps no statements
		statement = ""
	}
	described, err := conn.Prepare(ctx, statement, query)
	if err != nil {
		return "", nil, err
	}
	for n, name := range names {
		args = append(args, argument(with[name], described.ParamOIDs[n]))
	}
	return query, args, nil
}

func functionQuery(function string, names []string) string {
	parameters := make([]string, len(names))
	for n, name := range names {
		parameters[n] = pgx.Identifier{name}.Sanitize() + " => $" + strconv.Itoa(n+1)
	}
	return "SELECT coalesce(jsonb_agg(f) -> 0, 'null') FROM " + pgx.Identifier(strings.Split(function, ".")).Sanitize() +
		"(" + strings.Join(parameters, ", ") + ") f"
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
