package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// wantDocument reads a document with a token. The answer must have a status and a text.
func (in *installation) wantDocument(path string, status int, text string) answer {
	in.t.Helper()
	a, err := in.askSink("/v1/views/"+path, in.position(), "30s")
	if err != nil || a.status != status || !strings.Contains(string(a.body), text) {
		in.t.Fatalf("%s is %d %s %v, want %d with %s", path, a.status, a.body, err, status, text)
	}
	return a
}

func TestFailedFoldMakesDeadLetters(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	s.replace("events: {", "events: {folds: [folds/*.yaml], ")
	s.write("folds/accounts.yaml", []byte(`{fold: accounts, category: account, columns: {bank: text, balance: integer}, on: {
		opened: {bank: "'b'", balance: data.amount}, deposited: {balance: state.balance + data.amount}}}`))
	s.put("account", "view: account\nfrom: folds.accounts\nfields: [balance]\npostgres:\n")
	s.put("bank", "view: bank\nfrom: folds.accounts\ngroup_by: [bank]\nfields: {total: {sum: rows.balance}}\npostgres:\n")
	s.put("audited", "view: audited\nfrom: folds.accounts\nfields: [balance, error]\npostgres:\n")
	s.start().ready()
	s.Exec(`SELECT lanternist.append('account-1', 0, '[{"type": "opened", "data": {"amount": 100}}]')`)
	s.wantDocument("account/account-1", http.StatusOK, "100")

	s.Exec(`SELECT lanternist.append('account-1', 1, '[{"type": "deposited", "data": {}}, {"type": "deposited", "data": {"amount": 50}}]')`)
	s.wantDocument("account/account-1", http.StatusServiceUnavailable, "document_failed")
	s.wantDocument("bank/b", http.StatusServiceUnavailable, "document_failed")
	s.wantDocument("audited/account-1", http.StatusOK, "event 2 (deposited)")
	s.want(t, 3, "event 2 (deposited)", "verify", "account")
	s.want(t, 0, "folds.accounts", "deadletters", "list", "--view", "bank", "--json")
	if !strings.Contains(s.metrics(), `lanternist_dead_letters{class="permanent",projector="account.postgres"} 1`) {
		t.Error("the metric of the alert lacks the letter")
	}

	s.Exec(`UPDATE lanternist.events SET data = '{"amount": 1}' WHERE stream = 'account-1' AND version = 2`)
	s.wantDocument("account/account-1", http.StatusOK, "151")
	s.wantDocument("bank/b", http.StatusOK, "151")
}

func TestFailedFoldFailsTheDocumentsThatJoinIt(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	keys := redisstack.Keys(t)
	s.Exec("CREATE TABLE banks (id text PRIMARY KEY, name text); INSERT INTO banks VALUES ('b', 'old')")
	s.replace("tables: [", "tables: [public.banks, ")
	s.replace("events: {", fmt.Sprintf("redis: {url: %q, prefix: %q}\nevents: {folds: [folds/*.yaml], ", keys.URL(), keys.Prefix()))
	s.write("folds/accounts.yaml", []byte(`{fold: accounts, category: account, columns: {bank: text, balance: integer}, on: {
		opened: {bank: "'b'", balance: data.amount}, deposited: {balance: state.balance + data.amount}}}`))
	s.put("account", "view: account\nfrom: folds.accounts\nfields: [balance]\ncache: {}\n")
	s.put("bank", "view: bank\nfrom: banks\nfields: {name: , balances: {many: folds.accounts, on: {bank: id}, value: balance}}\npostgres:\n")
	d := s.start()
	d.ready()
	s.Exec(`SELECT lanternist.append('account-1', 0, '[{"type": "opened", "data": {"amount": 100}}, {"type": "deposited", "data": {}}]')`)
	s.Exec("UPDATE banks SET name = 'new'")
	s.wantDocument("bank/b", http.StatusServiceUnavailable, "document_failed")
	s.wantDocument("account/account-1", http.StatusServiceUnavailable, "document_failed")
	check(t, s.viewAnswers(s.credential, http.StatusServiceUnavailable, "document_failed", "account/account-1"))
	s.want(t, 3, "event 2 (deposited)", "verify", "bank")

	const warning = `account-1\" in folds.accounts has stopped`
	d.stop()
	s.start().ready()
	devstack.Eventually(t, reachWithin, func() error { return s.shows("/v1/status", warning) })
	s.Exec(`UPDATE lanternist.events SET data = '{"amount": 1}' WHERE stream = 'account-1' AND version = 2`)
	s.wantDocument("bank/b", http.StatusOK, `"name":"new","balances":[101]`)
	devstack.Eventually(t, reachWithin, func() error {
		if s.shows("/v1/status", warning) == nil {
			return errors.New("the warning stays")
		}
		return nil
	})
}
