package kafka

import (
	"cmp"
	"context"
	"fmt"
	"regexp"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/cloudauth"
	"github.com/lanternist/lanternist/internal/secret"
)

// maxEventHubsBytes is the largest message. Event Hubs closes the connection after a request of 1,046,528 bytes.
const maxEventHubsBytes = 1_000_000

// connectionString is the user whose password is a connection string.
const connectionString = "$ConnectionString"

// namespaceHost matches the hosts of namespaces in all of Azure's clouds.
var namespaceHost = regexp.MustCompile(secret.AzureNamespaceSuffix + `$`)

// isEventHubs reports whether a host is a namespace of Azure Event Hubs.
func isEventHubs(host string) bool { return namespaceHost.MatchString(host) }

// completeEventHubs adds what is the same for every namespace.
func (a *address) completeEventHubs(problems *relay.URLProblems) {
	a.tls = true
	switch {
	case a.sasl == oauthBearer:
		return
	case a.sasl != "" && a.sasl != "plain":
		problems.Add("Event Hubs accepts only a connection string with sasl=plain, sasl=oauthbearer, or the credentials that Azure's tools find")
	case a.password == "" && a.user+a.sasl != "":
		a.warnings = append(a.warnings, "the user and the option sasl have no effect without a connection string as the secret: "+
			"the login uses the credentials that Azure's tools find")
	}
	a.user = cmp.Or(a.user, connectionString)
}

// azureLogin logs in with the credentials that Azure's libraries find on this machine.
func azureLogin(host string) (sasl.Mechanism, error) {
	credential, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return nil, fmt.Errorf("find credentials of Azure: %w", err)
	}
	return oauth.Oauth(bearer(credential, host)), nil
}

// bearer returns a function that makes a token for a namespace.
func bearer(credential azcore.TokenCredential, host string) func(context.Context) (oauth.Auth, error) {
	tokens := cloudauth.NewAzureTokens(credential, "https://"+host+"/.default")
	return func(ctx context.Context) (oauth.Auth, error) {
		token, err := tokens.Get(ctx)
		if err != nil {
			return oauth.Auth{}, fmt.Errorf("log in to Azure: %w", err)
		}
		return oauth.Auth{Token: token}, nil
	}
}
