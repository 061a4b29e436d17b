package main

import "fmt"

// subject describes a view: the tables that it is made of, the expected documents, and how to change one.
type subject struct {
	Name     string   `json:"name"`     // of the view
	Tables   []string `json:"tables"`   // that the view reads
	View     string   `json:"view"`     // its definition, without a sink
	Truth    string   `json:"truth"`    // query for the id and the document of each
	Cache    string   `json:"cache"`    // options of the section of that name
	Postgres string   `json:"postgres"` // the same
	// Change updates a row so that the document of id $1 contains the mark $2.
	Change string `json:"change"`
}

// itemsOf returns a view of the backlog's table, or of a table like it, without joins.
func itemsOf(name, table string) subject {
	return subject{
		Name: name, Tables: []string{table}, View: fmt.Sprintf(`view: %s
from: %s
fields:
  id:
  customer_id:
  status: {as: keyword}
  amount:
  note:
  updated_at:
`, name, table),
		Truth:  "SELECT id::text, row_to_json(i)::text FROM " + table + " i ORDER BY i.id",
		Change: "UPDATE " + table + " SET status = $2, updated_at = clock_timestamp() WHERE id = $1",
	}
}

// in returns the definition with a section for a sink.
func (s subject) in(sink string) []byte {
	switch sink {
	case sinkElasticsearch:
		return []byte(s.View + "search:\n")
	case sinkPostgres:
		return []byte(s.View + "postgres: " + s.Postgres + "\n")
	}
	return []byte(s.View + "cache: " + s.Cache + "\n")
}
