package check

import (
	"context"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/httpapi/access/issuer"
)

// checkIssuers fetches the keys of the issuers. A failure is a warning, because the daemon starts without them.
func checkIssuers(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	_, issuers, _ := cfg.Access.Resolve()
	for _, p := range issuer.Probe(ctx, issuers) {
		problems = append(problems, kind.Problem{
			Where: "access", What: cfg.Problem("access.issuers."+p.Issuer+"."+p.Setting, p.Message).Error(), Warning: true,
			Fix: "see that the URL is right, and that the provider publishes its signing keys there",
		})
	}
	return problems
}
