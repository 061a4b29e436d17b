package cdc

import (
	"regexp"
	"strings"
)

// standbyName matches one name in synchronous_standby_names. It also matches FIRST, ANY and the number of standbys. At
// worst, a reader with such an application_name takes unnecessary precautions.
var standbyName = regexp.MustCompile(`"(?:[^"]|"")*"|[^\s,()"]+`)

// matchesStandbyNames reports whether a value of synchronous_standby_names includes a connection with this
// application_name.
func matchesStandbyNames(setting, application string) bool {
	for _, name := range standbyName.FindAllString(setting, -1) {
		if name[0] == '"' {
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		if name == "*" || strings.EqualFold(name, application) {
			return true
		}
	}
	return false
}

// awaitedSlots is an SQL subquery for the slots in synchronized_standby_slots. The server sends a change to a failover
// slot only after all of them have received it. A slot that does not exist has received nothing. Before Postgres 17
// there are no rows.
const awaitedSlots = `(
	SELECT name, coalesce(p.active, false) AS active, coalesce(p.restart_lsn, '0/0') AS received
	  FROM regexp_split_to_table(lower(current_setting('synchronized_standby_slots', true)), '[\s,"]+') name
	  LEFT JOIN pg_replication_slots p ON p.slot_name = name AND p.slot_type = 'physical'
	 WHERE name <> '')`

const (
	heldFix    = "start or repair the standby, or remove its slot from synchronized_standby_slots"
	matchedFix = "list only the standbys in synchronous_standby_names, by their application_name"
)
