package devstack

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// Locale is the default collation of a database, and its classification of characters.
type Locale string

// The locales of test databases.
const (
	LocaleC    Locale = "C"           // the order of bytes; only ASCII has upper and lower case
	LocaleLibc Locale = "en_US.UTF-8" // from the C library; `make programs` installs it
	LocaleICU  Locale = "en-US"       // from ICU, with Postgres 15 or later; the C library classifies by LocaleLibc
)

// WithLocale selects the locale of the database. Default: that of the server, C.
func WithLocale(l Locale) DatabaseOption {
	return func(c *databaseConfig) { c.locale = l }
}

// clause returns the options of CREATE DATABASE that select the locale.
func (l Locale) clause() string {
	if l == LocaleICU {
		return fmt.Sprintf("%s LOCALE_PROVIDER icu ICU_LOCALE '%s'", LocaleLibc.clause(), l)
	}
	return fmt.Sprintf("LOCALE '%s'", l)
}

// isMissingLocale reports whether CREATE DATABASE has failed because the server's machine lacks the locale, or because
// the server was built without ICU.
func isMissingLocale(err error) bool {
	const wrongObjectType, featureNotSupported = "42809", "0A000"
	var refusal *pgconn.PgError
	return errors.As(err, &refusal) && (refusal.Code == wrongObjectType || refusal.Code == featureNotSupported)
}
