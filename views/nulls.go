package views

// NullRisk is an expression that fails for the rows in which a column is null.
type NullRisk struct {
	Place   string // file:line
	What    string // "field stars", "where of items"
	Operand string // as the expression names the column: "row.rating"
	Column  string // "public.products.rating"
}

// NullRisks returns the expressions that fail for the rows in which a column is null.
//
// Deprecated: There are none. An expression that calculates with null is null.
func (v *View) NullRisks() []NullRisk { return nil }
