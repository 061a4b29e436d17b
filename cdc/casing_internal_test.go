package cdc

import "testing"

// The servers of the tests lack most of these locales.
func TestCasingOfDatabase(t *testing.T) {
	for database, want := range map[collationRow]string{
		{DatabaseCollate: "en_US.UTF-8", DatabaseCType: "POSIX"}:                           "iÉΣ",
		{DatabaseCollate: "C", DatabaseCType: "en_US.UTF-8"}:                               "iéσ",
		{DatabaseProvider: "c", DatabaseCType: "tr_TR.UTF-8"}:                              "ıéσ",
		{DatabaseProvider: providerICU, DatabaseICULocale: "tr-TR", DatabaseCType: "C"}:    "ıéς",
		{DatabaseProvider: providerBuiltin, DatabaseLocale: "C", DatabaseCType: "C.UTF-8"}: "iÉΣ",
		{DatabaseProvider: providerBuiltin, DatabaseLocale: "C.UTF-8", DatabaseCType: "C"}: "iéσ",
		{DatabaseProvider: providerBuiltin, DatabaseLocale: "PG_UNICODE_FAST"}:             "iéς",
	} {
		if got := string(database.databaseCasing().AppendLower(nil, []byte("IÉΣ"))); got != want {
			t.Errorf("%+v gives %q, want %q", database, got, want)
		}
	}
}
