package postgres

import "context"

// A GIN index collects new entries in a pending list. The write that fills the list merges it into the index, which takes
// 300 ms for the usual 4 MB, and delays all later changes of the view. So the lists are merged earlier, with a checkpoint,
// which no write waits for.
const (
	// pendingLeast is the number of documents that is worth a merge.
	pendingLeast = 256
	// pendingMost is the number of documents since the last merge that shows a backlog. Its writes then do the merging: a long
	// list costs less for each document, and a merge would not end while they add more than it removes.
	pendingMost = 4096
)

// mergePending merges the pending lists of the generation's indexes, if that is due. A failure only costs time.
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
