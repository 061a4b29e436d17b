package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestFoldRowOfThePast(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	const fold = `{fold: accounts, category: account, columns: {owner: text, balance: integer}, on: {
		opened: {owner: data.owner, balance: "100"}, deposited: {balance: state.balance + data.amount}}}`
	s := installSagas(t, devstack.Postgres(t))
	s.replace("events: {", "events: {folds: [folds/*.yaml], ")
	s.write("folds/accounts.yaml", []byte(fold))
	s.start().ready()
	want := func(path string, status int, text string) {
		t.Helper()
		if !strings.Contains(path, "after=") {
			path += "&wait=30s&after=" + s.position()
		}
		a, err := s.ask(http.MethodGet, "/v1/folds/"+path, nil)
		if err != nil || a.status != status || !strings.Contains(string(a.body), text) {
			t.Errorf("%s is %d %s %v, want %d with %s", path, a.status, a.body, err, status, text)
		}
	}
	s.Exec(`SELECT lanternist.append('account-a/b', 0, '[{"type": "opened", "data": {"owner": "Hill School"}},
		{"type": "deposited", "data": {"amount": 50}}, {"type": "deposited", "data": {}}]')`)
	const account = "accounts/account-a%2Fb?"
	want(account+"version=2", http.StatusOK, `"owner":"Hill School","balance":150`)
	want(account+"version=3", http.StatusConflict, "event 3 (deposited)")
	want(account+"version=0", http.StatusUnprocessableEntity, "query.version")
	want(account+"version=", http.StatusUnprocessableEntity, "is empty")
	want(account+"as_of=2020-01-01T00:00:00+02:00", http.StatusNotFound, "had made no row")
	want(account+"as_of=2020-01-01T00:00:00Z&version=1", http.StatusUnprocessableEntity, "together")
	want(account+"after=FFFF/0&wait=0s", http.StatusGatewayTimeout, "token_not_reached")
	want("account/account-1?version=1", http.StatusNotFound, "did you mean")

	// The past follows a changed definition, and loses what is removed from the events.
	s.write("folds/accounts.yaml", []byte(strings.Replace(fold, "100", "200", 1)))
	s.want(t, 0, "", "apply", "--wait")
	s.Exec(`UPDATE lanternist.events SET data = data - 'owner'`)
	want(account+"version=2", http.StatusOK, `"owner":null,"balance":250`)
}
