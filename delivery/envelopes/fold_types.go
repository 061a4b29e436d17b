package envelopes

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

var textType = row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}

// foldTypes are the types that columns of a fold may have, by all names that people know them by.
var foldTypes = map[string]row.Type{
	"text": textType, "varchar": textType, "string": textType,
	"smallint": {OID: 21, Mod: -1, Name: "smallint", Class: row.Int},
	"integer":  {OID: 23, Mod: -1, Name: "integer", Class: row.Int}, "int": {OID: 23, Mod: -1, Name: "integer", Class: row.Int},
	"bigint":  {OID: 20, Mod: -1, Name: "bigint", Class: row.Int},
	"real":    {OID: 700, Mod: -1, Name: "real", Class: row.Float},
	"double":  {OID: 701, Mod: -1, Name: "double precision", Class: row.Float},
	"numeric": {OID: 1700, Mod: -1, Name: "numeric", Class: row.Numeric},
	"boolean": {OID: 16, Mod: -1, Name: "boolean", Class: row.Bool}, "bool": {OID: 16, Mod: -1, Name: "boolean", Class: row.Bool},
	"uuid":        {OID: 2950, Mod: -1, Name: "uuid", Class: row.UUID},
	"date":        {OID: 1082, Mod: -1, Name: "date", Class: row.Date},
	"timestamp":   {OID: 1114, Mod: -1, Name: "timestamp without time zone", Class: row.Timestamp},
	"timestamptz": {OID: 1184, Mod: -1, Name: "timestamp with time zone", Class: row.TimestampTZ},
	"jsonb":       {OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}, "json": {OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON},
}

// scaled is a numeric with precision and scale.
var scaled = regexp.MustCompile(`^numeric\( *([0-9]{1,4}) *, *([0-9]{1,4}) *\)$`)

// foldType returns the type of that name.
func foldType(name string) (row.Type, bool) {
	if t, ok := foldTypes[name]; ok {
		return t, true
	}
	m := scaled.FindStringSubmatch(name)
	if m == nil {
		return row.Type{}, false
	}
	precision, _ := strconv.Atoi(m[1]) // the pattern holds digits only
	scale, _ := strconv.Atoi(m[2])
	if precision < 1 || precision > 1000 || scale > precision {
		return row.Type{}, false
	}
	t := foldTypes["numeric"]
	t.Mod = int32(precision<<16|scale) + 4
	return t, true
}

// ColumnType returns the type of a column of a fold, such as "numeric(12,2)".
func ColumnType(name string) (row.Type, error) {
	t, ok := foldType(name)
	if !ok {
		return t, fmt.Errorf("there is no type %q here%s; there are %s and numeric(12,2)", name, diag.Suggestion(name, foldTypeNames()), strings.Join(foldTypeNames(), ", "))
	}
	return t, nil
}

func foldTypeNames() []string { return slices.Sorted(maps.Keys(foldTypes)) }

// fits reports whether a column can ever have values of a CEL type.
func fits(t *row.Type, kind types.Kind) bool {
	switch kind {
	case types.DynKind, types.AnyKind, types.NullTypeKind:
		return true
	case types.StringKind:
		return t.Class != row.Bool
	}
	switch t.Class {
	case row.String:
		return kind != types.ListKind && kind != types.MapKind && kind != types.StructKind
	case row.JSON:
		return true
	case row.Int, row.Float, row.Numeric:
		return kind == types.IntKind || kind == types.UintKind || kind == types.DoubleKind
	case row.Bool:
		return kind == types.BoolKind
	case row.Date, row.Timestamp, row.TimestampTZ:
		return kind == types.TimestampKind
	}
	return false
}
