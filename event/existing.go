package event

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
)

// appendRowDigest appends the last part of an existing row's id. It depends on the request, the table's definition and
// the row's key, but not on the offset. So a row that is read again after a crash keeps its id unless it has changed.
func (e *Event) appendRowDigest(dst []byte) []byte {
	named := binary.BigEndian.AppendUint64(make([]byte, 0, 128), uint64(e.Transaction.CommitTime.UnixMicro()))
	named = binary.BigEndian.AppendUint32(named, e.Schema.ID)
	digest := sha256.Sum256(e.AppendSubject(named))
	return hex.AppendEncode(append(dst, 'e'), digest[:12])
}
