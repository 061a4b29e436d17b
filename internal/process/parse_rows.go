package process

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/suggest"
)

// maxRows is how many rows a process may declare.
const maxRows = 16

// rowsHint explains where rows can be used.
const rowsHint = "; a column of a row must be a whole value in the body or the arguments of a call, as in {email: rows.customer.email}"

// rowReference matches rows.NAME.COLUMN, with members if the column is JSON.
var rowReference = regexp.MustCompile(`^rows(\.\w+){2,}$`)

// rows reads the rows that calls may use. The columns must have been read.
func (p *parser) rows(n *yaml.Node) {
	p.pairs(n, "rows", nil, func(key, value *yaml.Node) {
		source, what := &rowSource{name: p.name(key, "rows"), line: key.Line}, "rows."+key.Value
		if p.process.rows = append(p.process.rows, source); len(p.process.rows) == maxRows+1 {
			p.addf(key.Line, "a process has at most %d rows", maxRows)
		}
		if value.Kind != yaml.MappingNode || len(value.Content) != 2 {
			p.addf(value.Line, "%s needs one table with the key of the row, as in {public.customers: state.customer_id}", what)
			return
		}
		source.table = value.Content[0].Value
		if schema, table, _ := strings.Cut(source.table, "."); schema == "" || table == "" {
			p.addf(value.Line, "%s: %q is no table with its schema, such as public.customers", what, source.table)
		}
		source.key = p.expression(resolve(value.Content[1]), what, withState)
	})
}

// callData reads the body or the arguments of a call. Only these may use rows.
func (p *parser) callData(n *yaml.Node, what string) *template {
	p.inCall = true
	defer func() { p.inCall = false }()
	return p.template(n, what, withState, 0)
}

// rowColumn reads a value that rowReference matches.
func (p *parser) rowColumn(n *yaml.Node, what string) *rowColumn {
	path := strings.Split(n.Value, ".")
	var names []string
	for _, source := range p.process.rows {
		if source.name == path[1] {
			return &rowColumn{source: source, line: n.Line, column: path[2], members: path[3:]}
		}
		names = append(names, source.name)
	}
	p.addf(n.Line, "%s: rows has no %q%s; declare it, as in rows: {%s: {SCHEMA.TABLE: state.KEY}}",
		what, path[1], suggest.Hint(path[1], names), path[1])
	return nil
}
