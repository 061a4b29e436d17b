package postgres

import "context"

// A GIN index collects new entries in a pending list. The write that fills the list merges it into the index, which takes
// 300 ms for the usual 4 MB, and delays all later changes of the view. So SaveCheckpoint merges the lists earlier. Writes
// do not wait for it.
const (
	// pendingLeast is how many documents must be written before a merge.
	pendingLeast = 256
	// pendingMost is the number of written documents above which mergePending leaves the merge to the writes. In such a
	// backlog, a long list costs less for each document, and writes may add entries faster than a merge removes them.
	pendingMost = 4096
)

// mergePending merges the pending lists of the generation's indexes, if that is due. It logs the first failure, after
// which the writes merge the lists.
func (g *generation) mergePending(ctx context.Context) {
	if !g.Searched || g.unmerged.Load() < pendingLeast || g.unmerged.Swap(0) > pendingMost {
		return
	}
	c := g.store.client
	_, err := c.pool.Exec(ctx, `SELECT gin_clean_pending_list(i.indexrelid)
		FROM pg_index AS i JOIN pg_class AS c ON c.oid = i.indexrelid JOIN pg_am AS a ON a.oid = c.relam
		WHERE i.indrelid = to_regclass($1) AND i.indisvalid AND a.amname = 'gin' AND pg_has_role(c.relowner, 'USAGE')`, g.table)
	if err != nil && ctx.Err() == nil && !g.mergeFailed.Swap(true) {
		c.log.Warn("pending lists of indexes not merged; some writes will be slow", "view", g.store.view, "error", err)
	}
}
