package e2e

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// All numbers of projectsSchema are from 1 to 3, so a rule finds documents when it compares the wrong column.
const projectsSchema = `
CREATE TABLE projects (id int PRIMARY KEY, org int, team int, listed bool, email text, kind text);
CREATE TABLE members (project int, who int, active bool, PRIMARY KEY (project, who));
INSERT INTO projects SELECT n, 1 + n % 3, 1 + n / 3 % 3, n % 2 = 1, n || '@example.com', 'any' FROM generate_series(1, 18) n;
INSERT INTO members SELECT n, who, (n + who) % 5 > 1 FROM generate_series(1, 18) n, generate_series(1, 3) who WHERE (n + who) % 4 > 0;
`

// projectShape is a definition of the view project, without its rules.
type projectShape struct {
	byTeam, onlyActive, masked, onlyListed, extra bool
	failing                                       bool // no document can be composed, so the switch is refused
}

// projectRule is an access rule. rows has the claim for each compared field.
type projectRule struct {
	role   int // 0: the rule is for all roles
	rows   map[string]string
	fields []string // nil: all
}

// projectVersion is a version of the view's file.
type projectVersion struct {
	projectShape
	rules []projectRule
}

func ifElse[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}

func (v projectVersion) yaml() string {
	text := "view: project\nfrom: projects\ncache: {lookups: [kind]}\npostgres:\n" + ifElse(v.onlyListed, "where: row.listed\n", "") +
		"fields:\n  id:\n  kind:\n  scope: {column: " + ifElse(v.byTeam, "team", "org") + "}\n  email: " + ifElse(v.masked, `{cel: "'masked'"}`, "") +
		"\n  readers: {many: members, on: {project: id}, value: who, order_by: [who]" + ifElse(v.onlyActive, ", where: row.active", "") + "}\n" +
		ifElse(v.extra, "  extra: {column: team}\n", "") + ifElse(v.failing, "  failing: {cel: 1 / (row.id - row.id)}\n", "") + "access:\n"
	for i, r := range v.rules {
		var rows []string
		for _, field := range slices.Sorted(maps.Keys(r.rows)) {
			rows = append(rows, field+": user."+r.rows[field])
		}
		text += fmt.Sprintf("  - {rule: r%d, %srows: %s, fields: %s}\n", i, ifElse(r.role == 0, "when: user.role > 0, ", fmt.Sprintf("when: user.role == %d, ", r.role)),
			ifElse(rows == nil, "all", "{"+strings.Join(rows, ", ")+"}"), ifElse(r.fields == nil, "all", "["+strings.Join(r.fields, ", ")+"]"))
	}
	return text
}

// sql returns the query of the ids and documents that the version grants to the claims in $1.
func (v projectVersion) sql() string {
	decision := "CASE"
	for _, r := range v.rules {
		rows := "true"
		for field, claim := range r.rows {
			rows += fmt.Sprintf(" AND EXISTS (SELECT FROM jsonb_path_query(claims, 'lax $.%s[*]') own WHERE doc -> '%s' @> own)", claim, field)
		}
		shown := fmt.Sprintf("(SELECT jsonb_object_agg(key, value) FROM jsonb_each(doc) WHERE key = ANY ('{%s}'))", strings.Join(r.fields, ","))
		decision += fmt.Sprintf(" WHEN %d IN (0, (claims -> 'role')::int) THEN CASE WHEN %s THEN %s END", r.role, rows, ifElse(r.fields == nil, "doc", shown))
	}
	return fmt.Sprintf(`SELECT id::text, %s END FROM (
		SELECT id, $1::jsonb AS claims, jsonb_build_object('id', id, 'kind', kind, 'scope', %s, 'email', %s%s,
			'readers', ARRAY(SELECT who FROM members WHERE project = id AND %s ORDER BY who)) AS doc FROM projects WHERE %s) d`,
		decision, ifElse(v.byTeam, "team", "org"), ifElse(v.masked, "'masked'", "email"), ifElse(v.extra, ", 'extra', team", ""),
		ifElse(v.onlyActive, "active", "true"), ifElse(v.onlyListed, "listed", "true"))
}

// changed returns a version with another definition, and usually with other rules.
func (v projectVersion) changed(r *rand.Rand) projectVersion {
	parts := []*bool{&v.byTeam, &v.onlyActive, &v.masked, &v.onlyListed, &v.extra}
	for _, i := range r.Perm(len(parts))[:1+r.IntN(2)] {
		*parts[i] = !*parts[i]
	}
	if v.failing = false; v.rules != nil && r.IntN(4) == 0 {
		return v
	}
	rows := []map[string]string{nil, {"scope": "org"}, {"scope": "teams"}, {"readers": "id"}, {"scope": "teams", "readers": "id"}}
	fields := [][]string{nil, {"id", "kind"}, {"id", "kind", "email"}, {"id", "kind", "scope", "readers"}}
	v.rules = nil
	for _, role := range []int{1, 2, 0} {
		v.rules = append(v.rules, projectRule{role: role, rows: rows[r.IntN(len(rows))], fields: fields[r.IntN(len(fields))]})
	}
	return v
}
