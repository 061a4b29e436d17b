package starter

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// joinedName returns starter.JoinName, with "_row" added if a field already has that name: the column "owner"
// references the row "owner_row".
func joinedName(column, table string, taken map[string]bool) string {
	name := JoinName(column, table)
	if taken[strings.ReplaceAll(name, ".", "_")] {
		name += "_row"
	}
	return name
}

// freeName returns name, or another one if it is taken or reserved by Elasticsearch, and marks the result as taken.
func freeName(name string, taken map[string]bool) string {
	name = strings.ReplaceAll(name, ".", "_")
	if views.IsReservedName(name) {
		name = views.UnreservedName(name, taken)
	}
	free := name
	for i := 2; taken[free]; i++ {
		free = name + "_" + strconv.Itoa(i)
	}
	taken[free] = true
	return free
}

var notNameByte = regexp.MustCompile(`[^a-z0-9_]`)

// viewNameFor returns a free name for a view or a branch of a table, and marks it as taken.
func viewNameFor(s *row.Schema, taken map[string]bool) string {
	name := s.Name
	if s.Namespace != "public" {
		name = s.Namespace + "_" + name
	}
	name = notNameByte.ReplaceAllString(strings.ToLower(name), "_")
	if name == "" || name[0] < 'a' || name[0] > 'z' {
		name = "v_" + name
	}
	free := name[:min(len(name), 63)]
	for i := 2; taken[free]; i++ {
		free = fmt.Sprintf("%.60s_%d", name, i)
	}
	taken[free] = true
	return free
}

var plainWord = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)?$`)

// yamlWord writes a name in YAML, in quotes where it would mean something else.
func yamlWord(s string) string {
	switch strings.ToLower(s) {
	case "null", "true", "false", "yes", "no", "on", "off", "y", "n":
		return strconv.Quote(s)
	}
	if plainWord.MatchString(s) {
		return s
	}
	return strconv.Quote(s)
}
