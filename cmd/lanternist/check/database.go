package check

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// database identifies a database and all of its tables.
type database struct {
	System string `json:"system"`
	OID    uint32 `json:"oid"`
	// Created has the transaction that created each table, by OID. Two servers from one image have the same System, but
	// may give an OID to different tables.
	Created map[uint32]string `json:"created"`
}

func readDatabase(ctx context.Context, conn *pgx.Conn) (d database, err error) {
	// No migration writes the catalog's row of the system column ctid.
	err = conn.QueryRow(ctx, `
		SELECT (SELECT system_identifier::text FROM pg_control_system()), oid,
		       (SELECT jsonb_object_agg(c.oid, a.xmin::text) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attname = 'ctid'
		         WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't'
		           AND c.relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema'))
		  FROM pg_database WHERE datname = current_database()`).Scan(&d.System, &d.OID, &d.Created)
	if err != nil {
		return d, fmt.Errorf("identify the database: %w", err)
	}
	return d, nil
}

// checkMigratedFrom returns an error unless migrations can have led from an earlier database to d.
func (d database) checkMigratedFrom(earlier database) error {
	same, kept := d.System == earlier.System && d.OID == earlier.OID, 0
	for oid, created := range earlier.Created {
		if now, exists := d.Created[oid]; exists {
			same, kept = same && now == created, kept+1
		}
	}
	switch {
	case !same:
		return errors.New("it was saved from another database, or the database was created again")
	case kept == 0 && len(earlier.Created) > 1:
		return errors.New("all tables were dropped since it was saved, as by a reset")
	}
	return nil
}
