package tablename

import "strings"

// LedgerSuffix ends the name of a ledger: the table that has a checksum of each document of a view.
const LedgerSuffix = "_lanternist_ledger"

// IsLedger reports whether a name is that of a ledger. It may have a schema, and may be quoted.
func IsLedger(name string) bool {
	return strings.HasSuffix(strings.TrimSuffix(name, `"`), LedgerSuffix)
}
