package erasure

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// recordPrefix begins the keys of records in the control store. A hash of the subject's name follows.
const recordPrefix = "erasures/"

// Record is the stored record of a subject's erasures.
type Record struct {
	Subject privacy.Subject `json:"subject"`
	Asked   time.Time       `json:"asked"`         // when the last one was requested
	Done    time.Time       `json:"done,omitzero"` // zero until it has ended
	Keys    []Key           `json:"keys"`          // that the subject had until then, the oldest first
}

// Key is a key that was destroyed, or is to be.
type Key struct {
	keys.Ref
	Made time.Time `json:"made"`
}

func (r *Record) key() string {
	sum := sha256.Sum256([]byte(r.Subject.Name()))
	return recordPrefix + hex.EncodeToString(sum[:16])
}

// add notes another key.
func (r *Record) add(k *keys.Key) {
	if !slices.ContainsFunc(r.Keys, func(had Key) bool { return had.Ref == k.Ref }) {
		r.Keys = append(r.Keys, Key{k.Ref, k.Made})
	}
}

func save(ctx context.Context, store control.Store, r *Record) error {
	return jsonrecord.Write(ctx, store, r.key(), r)
}

// read returns the record of a subject. It has no keys if the subject was never erased.
func read(ctx context.Context, store control.Store, s privacy.Subject) (*Record, error) {
	r := &Record{Subject: s}
	_, err := jsonrecord.Read(ctx, store, r.key(), jsonrecord.First, r)
	return r, err
}

// Records returns the records of all subjects, in no particular order.
func Records(ctx context.Context, store control.Store) (all []Record, err error) {
	err = jsonrecord.Each(ctx, store, recordPrefix, jsonrecord.First, func(_ string, r *Record) error {
		all = append(all, *r)
		return nil
	})
	return all, err
}
