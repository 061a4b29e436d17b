package cdc

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// catalogCollations has the rules by which a database compares text.
type catalogCollations struct {
	byOID  map[uint32]row.Collation // a collation that is missing here compares bytes
	casing sqlvalue.Casing          // of the database
}

// collationRow is a row of pg_collation together with that of the database. Each version of Postgres has only some of
// these columns.
type collationRow struct {
	Provider      string `json:"collprovider"`
	Deterministic bool   `json:"collisdeterministic"`
	Collate       string `json:"collcollate"`   // of the C library; up to Postgres 14 also of ICU
	ICULocale     string `json:"colliculocale"` // in Postgres 15 and 16
	Locale        string `json:"colllocale"`    // from Postgres 17 on
	Rules         string `json:"collicurules"`

	DatabaseProvider  string `json:"datlocprovider"` // from Postgres 15 on
	DatabaseCollate   string `json:"datcollate"`
	DatabaseCType     string `json:"datctype"`
	DatabaseICULocale string `json:"daticulocale"`
	DatabaseLocale    string `json:"datlocale"`
	DatabaseRules     string `json:"daticurules"`
}

// The values of pg_collation.collprovider, apart from that of the C library.
const (
	providerDatabase = "d"
	providerICU      = "i"
	providerBuiltin  = "b"
)

// defaultCollation is the OID that stands for the collation of the database.
const defaultCollation = 100

// loadCollations reads some collations and that of the database. The OID 0 stands for none.
func loadCollations(ctx context.Context, conn *pgx.Conn, oids []uint32) (catalogCollations, error) {
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, to_jsonb(c) || to_jsonb(d) FROM pg_collation c, pg_database d
		 WHERE c.oid = ANY($1::oid[]) AND d.datname = current_database()`, append([]uint32{defaultCollation}, oids...)) // ForEachRow returns the error
	collations := catalogCollations{byOID: map[uint32]row.Collation{}}
	var oid uint32
	var c collationRow
	_, err := pgx.ForEachRow(rows, []any{&oid, &c}, func() error {
		collations.byOID[oid], collations.casing = c.collation(), c.databaseCasing()
		c = collationRow{}
		return nil
	})
	if err != nil {
		return catalogCollations{}, fmt.Errorf("read collations: %w", err)
	}
	return collations, nil
}

func (c collationRow) collation() row.Collation {
	if c.Provider == providerDatabase {
		c.Provider, c.Collate, c.Rules = c.DatabaseProvider, c.DatabaseCollate, c.DatabaseRules
		c.Locale = cmp.Or(c.DatabaseLocale, c.DatabaseICULocale)
		if c.Provider == providerICU {
			c.Collate = "" // datcollate is the locale of the C library, not of ICU
		}
	}
	language, _, _ := strings.Cut(c.Collate, ".")
	switch {
	case c.Provider == providerICU:
		locale := cmp.Or(c.Locale, c.ICULocale, c.Collate, "und")
		return row.Collation{Locale: locale, ICU: true, Nondeterministic: !c.Deterministic, Tailored: c.Rules != ""}
	case c.Provider == providerBuiltin || language == "C" || language == "POSIX":
		return row.Collation{}
	}
	return row.Collation{Locale: c.Collate}
}

// databaseCasing returns the casing of the database's default collation.
func (c collationRow) databaseCasing() sqlvalue.Casing {
	locale := c.DatabaseCType
	if c.DatabaseProvider == providerICU || c.DatabaseProvider == providerBuiltin {
		locale = cmp.Or(c.DatabaseLocale, c.DatabaseICULocale)
	}
	switch icu := c.DatabaseProvider == providerICU; {
	case !icu && (locale == "C" || locale == "POSIX"):
		return sqlvalue.ASCIICasing
	case locale == "PG_UNICODE_FAST":
		return sqlvalue.FullCasing
	default:
		return sqlvalue.CasingOf(row.Collation{Locale: locale, ICU: icu})
	}
}

// set assigns a collation to a text type or an array of text, and the database's casing to the types that use it.
func (c catalogCollations) set(t *row.Type, collation row.Collation) {
	if t = t.Element(); t.Class == row.String {
		t.Collation = collation
	}
	// lower() must treat JSON and enums like text, and the collation of text does not distinguish C from C.UTF-8.
	asTexts := c.casing == sqlvalue.CasingOf(c.byOID[defaultCollation])
	if sqlvalue.IsCaseless(t) || asTexts && (t.Class == row.JSON || t.Class == row.Enum) {
		t.Casing = string(c.casing)
	}
}
