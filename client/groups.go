package client

import "encoding/json"

// Group is the matches that have the same values in the keys of Query.GroupBy.
type Group struct {
	Key      map[string]json.RawMessage `json:"key"`   // by field; a period is given by its beginning
	Count    int64                      `json:"count"` // of documents
	Stats    []GroupStats               `json:"stats"` // in the order of Query.Stats
	Distinct []Distinct                 `json:"distinct,omitempty"`
}

// GroupStats summarizes the finite numbers of a field in one group. Its numbers have all digits. They are "" where
// those of Stats are nil.
type GroupStats struct {
	Field string      `json:"field"`
	Count int64       `json:"count"` // of the documents, or elements of a nested list, that have a number
	Min   json.Number `json:"min"`
	Max   json.Number `json:"max"`
	Sum   json.Number `json:"sum"`
	Avg   json.Number `json:"avg"`
	// Earliest and Latest replace the numbers if the field is a date or a time.
	Earliest string `json:"earliest,omitempty"`
	Latest   string `json:"latest,omitempty"`
	// Rounded reports that the numbers were computed as doubles. Otherwise Min, Max and Sum are exact.
	Rounded bool `json:"rounded"`
}
