package row

// TableName is the name of a table, with its schema.
type TableName struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// NameOf returns the name that a table has in a definition.
func NameOf(s *Schema) TableName { return TableName{s.Namespace, s.Name} }

// Rename describes a definition in which a table, or some of its columns, got new names.
type Rename struct {
	ID      uint32            `json:"id"` // of the definition
	OID     uint32            `json:"oid"`
	From    TableName         `json:"from"`
	To      TableName         `json:"to"`
	Columns map[string]string `json:"columns,omitempty"` // new names by old ones
}
