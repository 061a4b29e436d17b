package postgres

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"
)

// nameBytesMax is the length of a name in Postgres, in bytes. The server truncates longer names without an error.
const nameBytesMax = 63

// Names of our own begin with "_", which no view's name does.
const (
	generationsTable = "_generations"
	writersTable     = "_writers"
	termsTable       = "_terms" // only in a schema that a cluster has written
)

// fit returns a name of at most size bytes: the name itself, or its beginning and a hash of all of it.
func fit(name string, size int) string {
	if len(name) <= size {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	suffix := "_" + hex.EncodeToString(sum[:4])
	cut := size - len(suffix)
	for !utf8.RuneStart(name[cut]) {
		cut--
	}
	return name[:cut] + suffix
}

// tableName returns the name of a generation's table: "_order_summary_7".
func tableName(view string, number int) string {
	suffix := fmt.Sprintf("_%d", number)
	return "_" + fit(view, nameBytesMax-1-len(suffix)) + suffix
}

// Endings of the names of a generation's other tables.
const (
	dictionarySuffix = "_words"
	vectorsSuffix    = "_vectors"
)

// sideTable returns the name of another table of a generation: "_order_summary_7_words".
func sideTable(table, suffix string) string { return fit(table, nameBytesMax-len(suffix)) + suffix }

// indexName returns the name of the nth index of a table.
func indexName(table string, n int) string {
	suffix := fmt.Sprintf("_i%d", n)
	return fit(table, nameBytesMax-len(suffix)) + suffix
}

// wordIndexName returns the name of the index of a column with words.
func wordIndexName(table, column string) string { return sideTable(table, "_i"+column) }

// quote writes names as one SQL identifier with its schema.
func quote(names ...string) string { return pgx.Identifier(names).Sanitize() }
