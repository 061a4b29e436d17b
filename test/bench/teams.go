package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	teamTables = "public.bench_members, public.bench_memberships"
	// membersView has the teams of each user. The name of one of them is the owner of the user's notes.
	membersView = "view: members\nfrom: public.bench_members\ncache: {}\n" +
		"fields: {teams: {many: public.bench_memberships, on: {member: id}, value: team}}\n"
)

// fillTeams is fillUsers, and makes each user a member of three teams.
func fillTeams(ctx context.Context, r *round) error {
	if err := fillUsers(ctx, r); err != nil {
		return err
	}
	return execAll(ctx, r.database.url,
		"CREATE TABLE bench_members (id text PRIMARY KEY)",
		"CREATE TABLE bench_memberships (member text, team text, PRIMARY KEY (member, team))",
		fmt.Sprintf("INSERT INTO bench_members SELECT 'user-' || n FROM generate_series(0, %d) n", r.options.users-1),
		"INSERT INTO bench_memberships SELECT id, unnest(ARRAY[id, 'sales', 'staff']) FROM bench_members",
		"ALTER PUBLICATION "+publication+" ADD TABLE "+teamTables)
}

// withTeams makes the rule of a daemon's notes compare the teams in membersView.
func withTeams(d *daemon) error {
	file := filepath.Join(d.dir, "view.yaml")
	notes, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	d.views = 2
	both := strings.Replace(string(notes), "user.id", "user.teams", 1) + "---\n" + membersView
	return errors.Join(d.writeView("view.yaml", []byte(both)),
		d.editConfig("", "tables: [", "tables: ["+teamTables+", ", "claims: {", "claims_from: {view: members, claims: [teams]}, claims: {"))
}
