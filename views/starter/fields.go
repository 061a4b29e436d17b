package starter

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/internal/row"
)

// JoinName names the object that a foreign key's column points to: "customer_id", "customerId", "customerID" and
// "id_customer" give "customer". A lower-case "genreid" gives "genre" only if the table that it points to has that
// name, or its plural.
func JoinName(column, table string) string {
	for _, suffix := range []string{"_id", "_ID", "_Id", "_uuid", "_fk", "_fkey", "-id", " id"} {
		if stem, ok := strings.CutSuffix(column, suffix); ok && stem != "" {
			return stem
		}
	}
	for _, suffix := range []string{"Id", "ID", "Uuid", "UUID"} {
		if stem, ok := strings.CutSuffix(column, suffix); ok && stem != "" && unicode.IsLower(rune(stem[len(stem)-1])) {
			return stem
		}
	}
	if stem, ok := strings.CutPrefix(column, "id_"); ok && stem != "" {
		return stem
	}
	if stem, ok := strings.CutSuffix(column, "id"); ok && stem != "" {
		plurals := []string{stem, stem + "s", stem + "es", strings.TrimSuffix(stem, "y") + "ies"}
		if slices.Contains(plurals, strings.ToLower(table)) {
			return stem
		}
	}
	return column
}

// fileColumn matches the names of texts that hold a file, as table.column in lower case and without underscores.
var fileColumn = regexp.MustCompile(`(pdf|base64|blob|bytes|binary)$|` +
	`(^|\.)files?\.?(data|contents?)$|(attachment|blob|upload|pdf|image)s?\.?(data|contents?)$|` +
	`(document|^file|attachment|pdf|image)data\.(initial|original|signed)?data$`)

// HoldsFile reports whether a column is binary, or is a text of any length whose name indicates a stored file.
func HoldsFile(s *row.Schema, c row.Column) bool {
	name := strings.ToLower(strings.ReplaceAll(s.Name+"."+c.Name, "_", ""))
	return c.Type.Class == row.Bytea || c.Type.Class == row.String && c.Type.Mod <= 0 && fileColumn.MatchString(name)
}
