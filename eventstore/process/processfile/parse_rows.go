package processfile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// maxRows is how many rows a process may declare.
const maxRows = 16

// rowsHint explains where rows can be used.
const rowsHint = "; a column of a row must be a whole value in the body or the arguments of a call, as in {email: rows.customer.email}"

// rowReference matches rows.NAME.COLUMN, with members if the column is JSON.
var rowReference = regexp.MustCompile(`^rows(\.\w+){2,}$`)

// rows reads the rows that calls may use. The columns must have been read.
func (p *parser) rows(n *yaml.Node) {
	p.Pairs(n, "rows", nil, func(key, value *yaml.Node) {
		source, what := &process.RowSource{Name: p.name(key, "rows"), Line: key.Line}, "rows."+key.Value
		if p.process.Rows = append(p.process.Rows, source); len(p.process.Rows) == maxRows+1 {
			p.Addf(key.Line, "a process has at most %d rows", maxRows)
		}
		if value.Kind != yaml.MappingNode || len(value.Content) != 2 {
			p.Addf(value.Line, "%s needs one table with the key of the row, as in {public.customers: state.customer_id}", what)
			return
		}
		source.Table = value.Content[0].Value
		if schema, table, _ := strings.Cut(source.Table, "."); schema == "" || table == "" {
			p.Addf(value.Line, "%s: %q is no table with its schema, such as public.customers", what, source.Table)
		}
		source.Key = p.expression(yamlfile.Resolve(value.Content[1]), what, withState)
	})
}

// callData reads the body or the arguments of a call. Only these may use rows.
func (p *parser) callData(n *yaml.Node, what string) *process.Template {
	p.inCall = true
	defer func() { p.inCall = false }()
	return p.template(n, what, withState, 0)
}

// rowColumn reads a value that rowReference matches.
func (p *parser) rowColumn(n *yaml.Node, what string) *process.RowColumn {
	path := strings.Split(n.Value, ".")
	var names []string
	for _, source := range p.process.Rows {
		if source.Name == path[1] {
			return &process.RowColumn{Source: source, Line: n.Line, Column: path[2], Members: path[3:]}
		}
		names = append(names, source.Name)
	}
	p.Addf(n.Line, "%s: rows has no %q%s; declare it, as in rows: {%s: {SCHEMA.TABLE: state.KEY}}",
		what, path[1], diag.Suggestion(path[1], names), path[1])
	return nil
}
