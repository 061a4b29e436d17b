package natstest

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nkeys"
)

// StartWith starts a server with options of the caller on a free port, and stops it when the test ends.
func StartWith(t testing.TB, options server.Options) *server.Server {
	t.Helper()
	options.Host, options.Port, options.NoLog, options.NoSigs = "127.0.0.1", server.RANDOM_PORT, true, true
	options.StoreDir = t.TempDir()
	s, err := server.NewServer(&options)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() {
		s.Shutdown()
		s.WaitForShutdown()
	})
	if !s.ReadyForConnections(20 * time.Second) {
		t.Fatal("nats server is not ready")
	}
	return s
}

// RequireCredentials changes options so that the server accepts only the users of a new operator. It returns the
// credentials file of a user whose account has JetStream.
func RequireCredentials(t testing.TB, options *server.Options) (file string) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must := func(text string, err error) string {
		t.Helper()
		check(err)
		return text
	}
	pair := func(create func() (nkeys.KeyPair, error)) (nkeys.KeyPair, string) {
		keys, err := create()
		check(err)
		return keys, must(keys.PublicKey())
	}
	operator, operatorID := pair(nkeys.CreateOperator)
	account, accountID := pair(nkeys.CreateAccount)
	_, systemID := pair(nkeys.CreateAccount)
	user, userID := pair(nkeys.CreateUser)

	claims, accounts := jwt.NewAccountClaims(accountID), &server.MemAccResolver{}
	claims.Limits.JetStreamLimits = jwt.JetStreamLimits{MemoryStorage: -1, DiskStorage: -1, Streams: -1, Consumer: -1}
	check(accounts.Store(accountID, must(claims.Encode(operator))))
	check(accounts.Store(systemID, must(jwt.NewAccountClaims(systemID).Encode(operator))))
	trusted, err := jwt.DecodeOperatorClaims(must(jwt.NewOperatorClaims(operatorID).Encode(operator)))
	check(err)
	options.TrustedOperators, options.AccountResolver, options.SystemAccount, options.AuthTimeout = []*jwt.OperatorClaims{trusted}, accounts, systemID, 20

	seed, err := user.Seed()
	check(err)
	text, err := jwt.FormatUserConfig(must(jwt.NewUserClaims(userID).Encode(account)), seed)
	check(err)
	file = filepath.Join(t.TempDir(), "user.creds")
	check(os.WriteFile(file, text, 0o600))
	return file
}
