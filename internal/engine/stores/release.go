package stores

import (
	"context"

	"github.com/lanternist/lanternist/internal/base/edition"
	"github.com/lanternist/lanternist/internal/base/jsonrecord"
)

const (
	keyRelease    = "deployment/release"
	releaseFormat = 1
)

// releaseRecord exists in a deployment that has skipped 0.5.0, which changed the meaning of some definitions.
type releaseRecord struct {
	Format  int `json:"format"`
	Edition int `json:"edition"`
}

// releaseMarks has a key that each release has introduced, the oldest first. Releases did not store their version.
var releaseMarks = []struct {
	key     string
	edition int
}{{"deployment/record", edition.OfRelease3}, {"join-repair", edition.OfRelease4}, {"identity/addresses", 0}}

// findKeptEdition sets KeptEdition. It reads in the reverse of the order in which a leader may be writing.
func findKeptEdition(ctx context.Context, s *Stores) error {
	var record releaseRecord
	for _, mark := range releaseMarks {
		if _, found, err := s.Control.Get(ctx, mark.key); err != nil {
			return err
		} else if found {
			record.Edition = mark.edition
		}
	}
	_, err := jsonrecord.Read(ctx, s.Control, keyRelease, releaseFormat, &record)
	s.KeptEdition = record.Edition
	return err
}

// storeKeptEdition must run before this version writes the newest of releaseMarks.
func (s *Stores) storeKeptEdition(ctx context.Context) error {
	if s.KeptEdition == 0 {
		return nil
	}
	return jsonrecord.Write(ctx, s.Control, keyRelease, releaseRecord{releaseFormat, s.KeptEdition})
}
