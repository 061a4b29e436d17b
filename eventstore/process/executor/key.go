package executor

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// digestPrefix and an Idempotency-Key name the pending row that has the digest of the body that was sent with that key.
const digestPrefix = "sent/"

func (c *call) digest() string {
	sum := sha256.Sum256(append([]byte(c.Key), c.HTTP.Body...))
	return hex.EncodeToString(sum[:])
}

// digestQuery adds the row that lets a resumed undo notice changed rows. It is deleted when the instance ends. The table
// has no kind for it, and nothing reads an early event without a target.
const digestQuery = `INSERT INTO lanternist.pending (stream, name, kind, target, due, content)
	SELECT stream, $2, 'early', '', now(), to_jsonb($3::text) FROM lanternist.instances WHERE stream = $1 ON CONFLICT DO NOTHING`

// storeWithDigest stores the failure of an undo that has values of rows. The result locks the stream first, so the
// instance cannot end before the digest is stored.
func (x *Executor) storeWithDigest(ctx context.Context, c *call, result *change) error {
	text, err := encode(result)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var batch pgx.Batch // one transaction
	batch.Queue(advanceQuery, text)
	batch.Queue(digestQuery, c.stream, digestPrefix+c.Key, c.digest())
	return x.pool.SendBatch(ctx, &batch).Close()
}

// renewKey gives a resumed undo its own ID as its key if the values of its rows are not those that the old key had.
func (x *Executor) renewKey(ctx context.Context, c *call) error {
	if !c.Personal || c.Key == c.id {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, rowsTimeout)
	defer cancel()
	var sent string
	err := x.pool.QueryRow(ctx, "SELECT content #>> '{}' FROM lanternist.pending WHERE stream = $1 AND name = $2",
		c.stream, digestPrefix+c.Key).Scan(&sent)
	if errors.Is(err, pgx.ErrNoRows) || err == nil && sent == c.digest() {
		return nil
	}
	if err == nil {
		_, err = x.pool.Exec(ctx, `UPDATE lanternist.pending SET content = content || jsonb_build_object('key', name)
			WHERE stream = $1 AND name = $2`, c.stream, c.id)
	}
	if err != nil {
		return fmt.Errorf("compare the request with the earlier one: %w", err)
	}
	x.log.Warn("undo sent with a new key, because its rows have changed; check whether the old key had an effect",
		"stream", c.stream, "step", c.Step, "old_key", c.Key, "key", c.id)
	c.Key = c.id
	return nil
}
