package cdc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// PrivilegeSQL returns a script that lets a role without other rights capture the tables that Preflight has examined
// with cfg. A superuser, or the administrator of a managed service, runs it. It creates the role of cfg.URL and grants
// it the rights that it needs. It also creates or extends the publication, which otherwise only the owner of the tables
// could do. What exists already stays. The role creates its slot itself.
func (r *Report) PrivilegeSQL(cfg Config) string {
	return grantSQL(cfg, r.Tables) + r.publishing.script(cfg.withDefaults().Publication)
}

// grantSQL returns the statements that create the role of cfg.URL, and let it replicate and read the tables.
func grantSQL(cfg Config, catalog []*row.Schema) string {
	cfg = cfg.withDefaults()
	user, database, at := "lanternist", "", selfManaged
	if pc, err := normalConfig(cfg); err == nil {
		at = providerOfHost(pc.Host)
		if pc.User != "" {
			user = pc.User
		}
		database = pc.Database
	}
	var schemas, tables []string
	for _, s := range catalog {
		tables = append(tables, tableName{s.Namespace, s.Name}.sql())
		if q := quoteIdentifier(s.Namespace); !slices.Contains(schemas, q) {
			schemas = append(schemas, q)
		}
	}
	role, runner := quoteIdentifier(user), "a superuser"
	if at != selfManaged {
		runner = "the administrator of " + string(at)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "-- Run as %s, in the database that is captured. Then give a new role its password, in psql with: \\password %s\n", runner, role)
	b.WriteString(unlessExists("CREATE ROLE " + role + " LOGIN"))
	b.WriteString(at.permitReplication(user) + "\n")
	if database != "" {
		fmt.Fprintf(&b, "GRANT CONNECT ON DATABASE %s TO %s;\n", quoteIdentifier(database), role)
	}
	if len(tables) > 0 {
		fmt.Fprintf(&b, "GRANT USAGE ON SCHEMA %s TO %s;\n", strings.Join(schemas, ", "), role)
		fmt.Fprintf(&b, "GRANT SELECT ON TABLE %s TO %s;\n", strings.Join(tables, ", "), role)
	}
	return b.String()
}

// publishing has the tables that a publication is to have, and those that it must not have.
type publishing struct {
	existing *publication // nil if the source does not have the publication yet
	tables   catalogRelations
	leftOut  []tableName // the server would refuse their updates and deletes
}

func (p *publishing) add(r catalogRelation, refused bool) {
	if refused {
		p.leftOut = append(p.leftOut, r.name)
	} else {
		p.tables = append(p.tables, r)
	}
}

// comments returns an SQL comment of one line for each table that is left out.
func (p *publishing) comments() (lines []string) {
	oneLine := strings.NewReplacer("\n", " ", "\r", " ")
	for _, name := range p.leftOut {
		lines = append(lines, "-- "+oneLine.Replace(name.String())+
			" is left out: it has no usable replica identity, so publishing it would make every UPDATE and DELETE of it fail.")
	}
	return lines
}

// script returns the statements that create or extend the publication.
func (p *publishing) script(name string) string {
	var b strings.Builder
	for _, comment := range p.comments() {
		b.WriteString(comment + "\n")
	}
	if p.existing == nil {
		if len(p.tables) > 0 {
			b.WriteString("-- The next statement needs a superuser, or a role that owns all these tables and has the right CREATE on the database.\n")
			b.WriteString(unlessExists(publicationSQL(name, nil, p.tables)))
		}
		return b.String()
	}
	// Each table has its own statement, because a combined one would fail if any table was added in the meantime.
	var additions string
	for _, r := range p.tables {
		if sql := publicationSQL(name, p.existing, catalogRelations{r}); sql != "" {
			additions += unlessExists(sql)
		}
	}
	if additions != "" {
		b.WriteString("-- Adding a table needs a superuser, or a role that owns both the table and the publication.\n" + additions)
	}
	return b.String()
}

// unlessExists returns a statement that does nothing if the object to be created exists.
func unlessExists(create string) string {
	quote := "$lanternist$"
	for strings.Contains(create, quote) { // in a name
		quote = strings.TrimSuffix(quote, "$") + "_$"
	}
	return "DO " + quote + " BEGIN\n  " + create + ";\nEXCEPTION WHEN duplicate_object THEN NULL;\nEND " + quote + ";\n"
}
