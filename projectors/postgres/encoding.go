package postgres

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Documents are sent as UTF-8 without conversion. A database in another encoding returns the same bytes, so the API is
// right, but SQL takes them for other characters. SQL_ASCII does not interpret bytes.

// wrongEncoding returns the encoding of the database, or "" if it can hold UTF-8.
func wrongEncoding(ctx context.Context, from querier) (encoding string, err error) {
	err = from.QueryRow(ctx, `SELECT CASE WHEN name IN ('UTF8', 'SQL_ASCII') THEN '' ELSE name END FROM current_setting('server_encoding') AS name`).Scan(&encoding)
	return encoding, err
}

// checkEncoding refuses a database in another encoding, unless it has views already.
func (c *Client) checkEncoding(ctx context.Context, from querier) error {
	encoding, err := wrongEncoding(ctx, from)
	if err != nil || encoding == "" {
		return err
	}
	if exists, err := c.exists(ctx, from); err != nil || exists {
		return err
	}
	return sink.Fatalf(hintEncoding, "the database has the encoding %s, and views need UTF8", encoding)
}

// Warnings returns the problems of a database that Check accepts.
func (c *Client) Warnings(ctx context.Context) ([]string, error) {
	warnings, err := encodingWarnings(ctx, c.pool)
	return warnings, classify(err)
}

func encodingWarnings(ctx context.Context, from querier) ([]string, error) {
	encoding, err := wrongEncoding(ctx, from)
	if err != nil || encoding == "" {
		return nil, err
	}
	return []string{fmt.Sprintf("the database has the encoding %s, so SQL views show wrong characters outside ASCII; %s", encoding, hintEncoding)}, nil
}
