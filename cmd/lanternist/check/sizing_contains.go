package check

import (
	"slices"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/words"
)

// What an index of Elasticsearch stores for each byte in a field of contains.
const (
	searchPerTrigram = 4 // a trigram with its position
	searchPerEnding  = 7 // the ending of a word, if the text section has the field
)

// withoutContains is a view as it would be without that list.
type withoutContains struct{ *views.View }

func (withoutContains) Contains() []string { return nil }

func (v withoutContains) Text() *words.Settings {
	if v.View.Text() == nil {
		return nil
	}
	settings := *v.View.Text()
	settings.Fields = slices.Clone(settings.Fields)
	for i := range settings.Fields {
		settings.Fields[i].Parts = false
	}
	return &settings
}

// containsInSearch returns the bytes that contains adds to some documents in Elasticsearch.
func containsInSearch(v postgres.View, sample []views.Document) (size float64) {
	for _, path := range v.Contains() {
		perByte := searchPerTrigram
		if v.Text() != nil && slices.Contains(v.Text().Paths(), path) {
			perByte += searchPerEnding
		}
		for _, doc := range sample {
			jsonscan.Any(doc.Body, path, func(value []byte) bool {
				size += float64(perByte * len(jsonscan.Text(value)))
				return false
			})
		}
	}
	return size
}
