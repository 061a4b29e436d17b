package verify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

const (
	queryBytesMax = 1 << 20
	queryTimeout  = time.Hour // of each run; its snapshot keeps vacuum from removing dead rows
)

// Query is a user's SELECT, whose rows are the expected documents.
type Query struct {
	File   string // for messages
	SQL    string
	Source cdc.Config
}

// ReadQuery reads a query from a file.
func ReadQuery(file string) (Query, error) {
	f, err := os.Open(file)
	if err != nil {
		return Query{}, diag.BadInput(err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, queryBytesMax+1))
	if err != nil {
		return Query{}, diag.BadInput(err)
	}
	q := Query{File: file, SQL: string(yamlfile.DecodeText(text))}
	switch {
	case len(text) > queryBytesMax:
		return q, q.mistake(0, "a query may have up to 1 MiB")
	case strings.IndexByte(q.SQL, 0) >= 0:
		return q, q.mistake(0, "the file has a zero byte; save it as UTF-8")
	}
	return q, nil
}

// run runs the query under a snapshot of its own, and returns the position of that.
func (q Query) run(ctx context.Context, s cdc.Select) (pglogrepl.LSN, error) {
	session, err := cdc.OpenSession(ctx, q.Source)
	if err != nil {
		return 0, fmt.Errorf("open snapshot: %w", err)
	}
	s.SQL, s.Timeout = q.SQL, queryTimeout
	return session.ConsistentPoint(), errors.Join(q.explain(session.Select(ctx, s)), session.Close())
}

// explain adds the file and the line to the server's refusal of the query. It returns other errors as they are.
func (q Query) explain(err error) error {
	refused, ok := errors.AsType[*cdc.StatementError](err)
	if !ok {
		return err
	}
	e := refused.Refusal
	text := e.Message
	switch {
	case e.Routine == "exec_parse_message" && e.Code == "42601":
		text = "the file has several statements; keep one SELECT"
	case e.Code == "25006": // read_only_sql_transaction
		text += "; the query may only read"
	case e.Code == "42501": // insufficient_privilege
		text += "; the query runs as the role of source.url, which must be allowed to read all its rows"
	case e.Code == "57014": // query_canceled
		return fmt.Errorf("%s: %s; a query may run for one hour", q.File, output.EscapeLine(text))
	case cdc.Retryable(e):
		return fmt.Errorf("%s: %w", q.File, e)
	case e.Hint != "":
		text += "; hint: " + e.Hint
	}
	return q.mistake(lineAt(q.SQL, int(e.Position)), "%s", text)
}

// lineAt returns the line of the character at a position. Both count from 1, and 0 is unknown.
func lineAt(text string, position int) int {
	if position <= 0 {
		return 0
	}
	before := []rune(strings.TrimRight(text, " \t\r\n"))
	return 1 + strings.Count(string(before[:min(position-1, len(before))]), "\n")
}

func (q Query) mistake(line int, format string, args ...any) error {
	return diag.BadInput(diag.Problem{File: q.File, Line: line, Text: output.EscapeLine(fmt.Sprintf(format, args...))})
}
