package search

import (
	"context"

	"github.com/lanternist/lanternist/internal/text/terms"
)

// Formats of an index: its _meta, its checkpoint document and its tokens. An index keeps its format, and is read and
// written by it, until the view is rebuilt.
const (
	metaFormat = 1
	// secondTermsFormat is that of indices whose terms have format 2.
	secondTermsFormat = 2
	// companionsFormat is that of new indices with companions (see companions.go), or with terms of format 3.
	companionsFormat = 3
)

// format returns the format of the store's indices.
func (s *Store) format() int {
	if s.companions != nil || s.fields.Text != nil && s.fields.Text.Format == terms.Format {
		return companionsFormat
	}
	if s.fields.Text == nil || s.fields.Text.IsFirstFormat() {
		return metaFormat
	}
	return secondTermsFormat
}

// inFormat returns the store of the same definition that writes and searches the indices of a format.
func (s *Store) inFormat(format int) *Store {
	for _, other := range s.formats {
		if other.format() <= max(format, metaFormat) {
			return other
		}
	}
	return s
}

// addEarlier adds the store of an earlier format than all that the definition has.
func (s *Store) addEarlier(earlier *Store) {
	if s.formats == nil {
		s.formats = []*Store{s}
	}
	s.formats = append(s.formats, earlier)
	for _, other := range s.formats {
		other.formats = s.formats
	}
}

// sawLiveFormat makes the next search ask for the live index if another process has promoted one of another format.
func (h *sharedState) sawLiveFormat(format int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.live != nil && h.live.format() != format {
		h.live = nil
	}
}

// findLiveFormat asks for the live index, unless its format is known or does not matter.
func (s *Store) findLiveFormat(ctx context.Context) (err error) {
	if s.formats != nil {
		_, _, err = s.reader(ctx, s)
	}
	return err
}

// formatWarnings advises a rebuild if the live index is known to have terms of format 1.
func (s *Store) formatWarnings() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live == nil || s.live.terms == nil || s.live.format() != metaFormat {
		return nil
	}
	return []string{terms.FirstFormatWarning(s.view)}
}
