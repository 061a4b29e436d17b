package devstack

import (
	"net/url"
	"strings"
)

// LoginWithRole returns the URL of a new user with the database's name and the password "first". The user is no
// superuser, may replicate, and has the owner of the database as its default role.
func (d *Database) LoginWithRole() string {
	d.t.Helper()
	d.Exec(strings.ReplaceAll(`CREATE ROLE @_owner REPLICATION; ALTER DATABASE @ OWNER TO @_owner;
		CREATE ROLE @ LOGIN REPLICATION PASSWORD 'first' IN ROLE @_owner; ALTER ROLE @ SET role = @_owner`, "@", d.Name()))
	u, err := url.Parse(d.URL())
	if err != nil {
		d.t.Fatal(err)
	}
	u.User = url.UserPassword(d.Name(), "first")
	return u.String()
}
