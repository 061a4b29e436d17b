package main

import (
	"cmp"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/starter"
)

// defaultListen is where the API listens unless the port is in use.
const defaultListen = "127.0.0.1:8080"

// configuration returns the text of lanternist.yaml.
func (c *initCmd) configuration(found *starterSource, listen string) []byte {
	file := starter.Config{Name: identifierOf(found.database), Listen: listen}
	file.Elasticsearch, file.Redis = c.sinkURLs()
	for _, t := range found.captured {
		file.Tables = append(file.Tables, yamlName(tableName(t)))
	}
	return []byte(file.Text())
}

// sinkURLs returns the results of sinkURL for Elasticsearch and Redis.
func (c *initCmd) sinkURLs() (search, cache string) {
	return sinkURL(c.Elasticsearch, "ELASTICSEARCH_URL"), sinkURL(c.Redis, "REDIS_URL")
}

// sinkURL returns the text for a sink's url in the configuration, or "" if no URL was given. The text refers to
// the variable if the environment has it, because the value may contain a password.
func sinkURL(given, variable string) string {
	switch {
	case given != "":
		return strconv.Quote(given)
	case os.Getenv(variable) != "":
		return strconv.Quote("${" + variable + "}")
	}
	return ""
}

var notIdentifierByte = regexp.MustCompile(`[^a-z0-9]+`)

// identifierOf turns a database's name into a name for slots, indices and keys.
func identifierOf(database string) string {
	name := strings.Trim(notIdentifierByte.ReplaceAllString(strings.ToLower(database), "_"), "_")
	return cmp.Or(name[:min(len(name), 50)], "db") // with its prefix, a slot's name has at most 63 bytes
}

// tableName returns a table as it is named in source.tables.
func tableName(s *row.Schema) string {
	if strings.ContainsAny(s.Namespace+s.Name, `."`) {
		return cdc.TableNames([]*row.Schema{s})[0]
	}
	return s.QualifiedName()
}

// namePart returns one part of a name with dots, in double quotes if it needs them.
func namePart(name string) string {
	if strings.ContainsAny(name, `."`) {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return name
}

var plainName = regexp.MustCompile(`^[A-Za-z_]\w*(\.[A-Za-z_]\w*)+$`)

// yamlName returns the name of a table or a column as YAML.
func yamlName(name string) string {
	switch {
	case plainName.MatchString(name):
		return name
	case strings.Contains(name, `"`) && strings.IndexFunc(name, unicode.IsControl) < 0:
		return "'" + strings.ReplaceAll(name, "'", "''") + "'" // easier to read than with every quotation mark escaped
	}
	return strconv.Quote(name)
}
