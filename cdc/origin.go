package cdc

import "time"

// replaceOriginTime sets the commit time of an open transaction that has a replication origin to the time it was sent.
// Postgres reports only the origin's time, which may be from another clock, from an earlier transaction, or 2000-01-01.
//
// The new time is never before the commit, so no timer fires early. It differs each time that the transaction is sent.
func (a *assembler) replaceOriginTime(sent time.Time) {
	tx := a.open
	if tx == nil {
		return
	}
	tx.CommitTime, tx.estimated, tx.undone = sent, true, nil
	if tx.resumed {
		tx.CommitTime = a.position.CommitTime
	}
}

// boundEstimates lowers the estimated commit times of the preceding transactions to the commit time of tx. That is a
// closer bound if the reader is behind. It is called before tx is closed.
func (a *assembler) boundEstimates(tx *openTransaction) {
	if tx.estimated && !tx.resumed {
		a.estimates++
		return
	}
	for i := len(a.closed) - a.estimates; i < len(a.closed); i++ {
		a.closed[i].CommitTime = earlier(a.closed[i].CommitTime, tx.CommitTime)
	}
	a.estimates = 0
}
