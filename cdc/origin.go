package cdc

import "time"

// replaceOriginTime dates the open transaction, which has a replication origin, by when the server sent it. Postgres
// reports only the origin's time for it. That is another clock, the time of an earlier transaction, or 2000-01-01.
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

// boundEstimates is called before tx is closed. Its time is a closer bound for the estimated ones before it, if the
// reader is behind.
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
