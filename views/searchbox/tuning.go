package searchbox

import (
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/typed"
)

// Tuning is views.Tuning with its synonyms prepared for searches. The zero value has the defaults.
type Tuning struct {
	views.Tuning
	synonyms *typed.Synonyms
}

// NewTuning prepares the settings of a view.
func NewTuning(declared views.Tuning) Tuning {
	return Tuning{Tuning: declared, synonyms: typed.NewSynonyms(declared.Synonyms)}
}
