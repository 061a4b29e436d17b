package mirror

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/jackc/pglogrepl"
)

// formerKeys is the lineage of a row with unchanged values: the keys that it has had. A snapshot may have these values
// under any of them. A transaction is in a snapshot exactly when its commit LSN is less than the snapshot's consistent
// point S. So the snapshot has the row under the key of a keyPeriod when from < S ≤ until.
//
//	u ┆ table ┆ key → from, 8 bytes BE { ┆ from, 8 BE ┆ until, 8 BE ┆ length, 4 BE ┆ key }…
//
// The first from is when the row got its present key. It is 0 if the row is older than the stream.
type formerKeys struct {
	from  pglogrepl.LSN
	stays []keyPeriod
}

// keyPeriod is a period in which the row had another key than now.
type keyPeriod struct {
	from, until pglogrepl.LSN
	key         string
}

// moved returns the lineage after the row got another key, by a transaction that committed at lsn.
func (l formerKeys) moved(oldKey string, lsn pglogrepl.LSN) formerKeys {
	stays := append(slices.Clip(l.stays), keyPeriod{from: l.from, until: lsn, key: oldKey})
	return formerKeys{from: lsn, stays: stays}
}

// stayedAt reports whether a snapshot with consistent point s has the row under key, one of its former keys.
func (l formerKeys) stayedAt(key string, s pglogrepl.LSN) bool {
	return slices.ContainsFunc(l.stays, func(st keyPeriod) bool { return st.key == key && st.from < s && s <= st.until })
}

func (l formerKeys) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(l.from))
	for _, st := range l.stays {
		dst = binary.BigEndian.AppendUint64(dst, uint64(st.from))
		dst = binary.BigEndian.AppendUint64(dst, uint64(st.until))
		dst = binary.BigEndian.AppendUint32(dst, uint32(len(st.key)))
		dst = append(dst, st.key...)
	}
	return dst
}

func decodeLineage(b []byte) (formerKeys, error) {
	if len(b) < 8 {
		return formerKeys{}, fmt.Errorf("%w: lineage of %d bytes", ErrCorrupt, len(b))
	}
	l := formerKeys{from: pglogrepl.LSN(binary.BigEndian.Uint64(b))}
	for b = b[8:]; len(b) > 0; {
		if len(b) < 20 || uint64(len(b)-20) < uint64(binary.BigEndian.Uint32(b[16:])) {
			return formerKeys{}, fmt.Errorf("%w: lineage is incomplete", ErrCorrupt)
		}
		n := 20 + int(binary.BigEndian.Uint32(b[16:]))
		l.stays = append(l.stays, keyPeriod{
			from:  pglogrepl.LSN(binary.BigEndian.Uint64(b)),
			until: pglogrepl.LSN(binary.BigEndian.Uint64(b[8:])),
			key:   string(b[20:n]),
		})
		b = b[n:]
	}
	return l, nil
}
