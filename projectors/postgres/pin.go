package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// Pin ties a client to one database.
type Pin interface {
	// Refusal returns why the database of a session must not be changed, or "".
	Refusal(ctx context.Context, conn *pgx.Conn) (string, error)
	// Deployments returns the names of the deployment. It is called after Refusal.
	Deployments() []string
}

// admit decides what a new session may do, and inspects it. Another database than the pinned one is only read, and only
// if it has generations of this deployment, as after an upgrade. The error is transient.
func (c *Client) admit(ctx context.Context, conn *pgx.Conn) (writable bool, err error) {
	refusal := ""
	if c.cfg.Pin != nil {
		if refusal, err = c.cfg.Pin.Refusal(ctx, conn); err != nil {
			return false, fmt.Errorf("compare the database with the source: %s", err.Error())
		}
		c.refusal.Store(&refusal)
	}
	if refusal != "" {
		copied := false
		err := conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM `+c.table(generationsTable)+` WHERE live AND info->>'deployment' = ANY ($1))`,
			c.cfg.Pin.Deployments()).Scan(&copied)
		if err != nil && !isMissing(err) {
			return false, fmt.Errorf("postgres.url: %s (%s)", refusal, err.Error())
		}
		if !copied {
			return false, fmt.Errorf("postgres.url: %s", refusal)
		}
	}
	return refusal == "", nil
}

// checkPinned returns an error if the last new session belonged to another database than the pinned one.
func (c *Client) checkPinned() error {
	refusal := c.refusal.Load()
	if refusal == nil || *refusal == "" {
		return nil
	}
	c.pool.conns.Reset() // only a new session can end the refusal
	return fmt.Errorf("postgres.url: %s", *refusal)
}
