package check

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// checkIdentity adds the differences between source and stored identity. It does nothing if nothing has run before.
// A running daemon compares them itself, and is asked for the result. Problems with the slot replace those that were
// found without the stored identity.
func checkIdentity(ctx context.Context, cfg *config.Config, problems []kind.Problem) []kind.Problem {
	if !stores.AnyExist(cfg) {
		return problems
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	report, err := capture.Examine(ctx, cfg)
	switch {
	case errors.Is(err, control.ErrLocked):
		return withFindings(problems, outageProblems(ctx, cfg)...)
	case cfg.Journal.InPostgres() && (errors.Is(err, stores.ErrNothingStored) || errors.Is(err, journal.ErrUnreachable)):
		return problems // see checkState
	case err != nil && len(problems) > 0:
		return problems // most probably the same problem
	case err != nil:
		return append(problems, kind.Problem{Where: "identity", What: err.Error(), Warning: true})
	}
	for _, f := range report.Findings {
		problems = withFindings(problems, kind.Problem{Where: "identity", What: string(f.Code) + ": " + f.What, Fix: f.Next, Warning: f.Heals, Code: string(f.Code)})
	}
	if report.Pending {
		problems = append(problems, kind.Problem{Where: "identity", What: "a gap was accepted and is not finished", Fix: "lanternist run", Warning: true})
	}
	return problems
}

// deploymentSetting matches a setting that names the slot, the publication or a store.
var deploymentSetting = regexp.MustCompile(`^(source\.(slot|publication)|journal\.(dir|url|schema)|(mirror|control)\.dir)$`)

// namesDeployment reports whether these settings were read, given the error of config.Load. Otherwise their defaults
// would look like a lost slot or store.
func namesDeployment(cfg *config.Config, loading error) bool {
	problems, _ := errors.AsType[config.Problems](loading)
	return !slices.ContainsFunc(problems, func(p config.Problem) bool { return deploymentSetting.MatchString(cfg.SettingOf(p)) })
}

// withFindings adds problems of the identity. It removes those of the source that have the same cause, because their
// fixes are meant for a first start.
func withFindings(problems []kind.Problem, findings ...kind.Problem) []kind.Problem {
	for _, f := range findings {
		problems = slices.DeleteFunc(problems, func(p kind.Problem) bool {
			return p.Code == cdc.FirstSlotUnlimited || strings.HasPrefix(f.Code, "slot-") && slices.Contains(capture.AboutIdentity, p.Code) ||
				strings.HasPrefix(f.Code, "publication-") && !f.Warning && p.Code == "slot-before-publication" ||
				f.Code == string(identity.SlotInUse) && p.Code == "slot-active"
		})
	}
	return append(problems, findings...)
}

// outageProblems returns why a running daemon does not read the source. An outage that needs no person is a warning.
func outageProblems(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	var status wire.Status
	client, err := remote.NewClient(cfg)
	if err == nil {
		err = client.Get(ctx, "/v1/status", nil, &status)
	}
	outage := status.Source.Outage
	if err != nil || outage == nil {
		return nil // checkDaemon reports a daemon that does not answer
	}
	for i, code := range outage.Reasons[:min(len(outage.Reasons), len(outage.What))] {
		problems = append(problems, kind.Problem{
			Where: "identity", What: code + ": " + outage.What[i], Fix: outage.Next, Warning: outage.Heals, Code: code,
		})
	}
	return problems
}
