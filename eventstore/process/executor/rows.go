package executor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore/process"
)

// ReadRows returns the JSON of a column for each value, as of one moment. The rows include every change that the
// deciders have seen. The error wraps process.ErrNoRow if a row does not exist, and never contains a column's value.
type ReadRows func(ctx context.Context, values []process.RowValue) ([]json.RawMessage, error)

const (
	// rowsTimeout limits reading and storing the rows of a call. Together with maxQueued, it is below leaseMargin.
	rowsTimeout = 3 * time.Second
	// maxRowBytes limits the columns that one call reads.
	maxRowBytes = 1 << 20
)

// errRowLimit is wrapped by the error for columns above maxRowBytes. Reading them can take longer than rowsTimeout.
var errRowLimit = fmt.Errorf("a call may read %d", maxRowBytes)

// fixQuery stores a request with the values of its rows, unless another attempt has done that. It returns the stored
// request, and is durable before that is sent.
const fixQuery = `UPDATE lanternist.pending SET content = CASE WHEN content ? 'rows' THEN $3::text::jsonb ELSE content END
	WHERE stream = $1 AND name = $2 AND kind = 'call'
	RETURNING content, CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'local', true) END`

// fixRows reads the row values that a call uses and stores them in its request, so that every attempt sends the same
// values. If an earlier attempt has stored values, the call uses those. If fixed is false, the call must not be sent, and
// o is the outcome of this attempt.
func (x *Executor) fixRows(ctx context.Context, c *call) (o outcome, fixed bool) {
	ctx, cancel := context.WithTimeout(ctx, rowsTimeout)
	defer cancel()
	content, err := x.withRows(ctx, c.request)
	if err != nil && ctx.Err() != nil && !errors.Is(err, errRowLimit) { // the mirror is behind
		return outcome{class: deferred}, false
	} else if err != nil {
		return outcome{class: blocked, reason: "read rows: " + err.Error()}, false
	}
	var stored request
	switch err := x.pool.QueryRow(ctx, fixQuery, c.stream, c.id, string(content)).Scan(&stored, nil); {
	case errors.Is(err, pgx.ErrNoRows):
		return outcome{class: obsolete}, false
	case isRejected(err):
		return outcome{class: blocked, reason: "Postgres cannot store the values of the rows: SQLSTATE " + sqlState(err)}, false
	case err != nil:
		return outcome{class: failed, reason: "store the values of the rows: " + err.Error()}, false
	}
	c.request = stored
	return outcome{}, true
}

// withRows returns the JSON of a request with the values of its rows, or with the reason why it is refused.
func (x *Executor) withRows(ctx context.Context, r request) ([]byte, error) {
	if x.readRows == nil {
		return nil, errors.New("this program has no mirror")
	}
	columns, err := x.readRows(ctx, r.Rows)
	if errors.Is(err, process.ErrNoRow) {
		r.Rows, r.Refusal = nil, process.Printable(err.Error())
		return json.Marshal(r)
	} else if err != nil {
		return nil, err
	}
	size := 0
	for _, column := range columns {
		size += len(column)
	}
	if size > maxRowBytes {
		return nil, fmt.Errorf("the columns have %d bytes, and %w", size, errRowLimit)
	}
	filled, err := r.WithRows(columns)
	if err != nil {
		return nil, err
	}
	r.Request, r.Personal = *filled, true
	return json.Marshal(r)
}
