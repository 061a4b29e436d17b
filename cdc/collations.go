package cdc

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/row"
)

// catalogCollations has collations by OID. One that it lacks compares bytes.
type catalogCollations map[uint32]row.Collation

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

// loadCollations reads collations from the catalog. The OID 0 stands for none.
func loadCollations(ctx context.Context, conn *pgx.Conn, oids []uint32) (catalogCollations, error) {
	rows, err := conn.Query(ctx, `
		SELECT c.oid, to_jsonb(c) || to_jsonb(d) FROM pg_collation c, pg_database d
		 WHERE c.oid = ANY($1::oid[]) AND d.datname = current_database()`, oids)
	if err != nil {
		return nil, fmt.Errorf("read collations: %w", err)
	}
	collations := catalogCollations{}
	var oid uint32
	var c collationRow
	_, err = pgx.ForEachRow(rows, []any{&oid, &c}, func() error {
		collations[oid], c = c.collation(), collationRow{}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read collations: %w", err)
	}
	return collations, nil
}

func (c collationRow) collation() row.Collation {
	if c.Provider == providerDatabase {
		c.Provider, c.Collate, c.Rules = c.DatabaseProvider, c.DatabaseCollate, c.DatabaseRules
		c.Locale = cmp.Or(c.DatabaseLocale, c.DatabaseICULocale)
		if c.Provider == providerICU {
			c.Collate = "" // it is that of the C library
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

// setCollation gives a collation to a text, or to the texts of an array.
func setCollation(t *row.Type, c row.Collation) {
	if element := t.Element(); element.Class == row.String {
		element.Collation = c
	}
}
