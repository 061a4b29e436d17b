package events

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/internal/configtexts"
	"github.com/lanternist/lanternist/internal/engine/follow"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// Rules has the rules and outboxes as the start has read them. Like contracts, they change only with a restart,
// because all readers of the journal must see the same events.
type Rules struct {
	domain.Config
	digests map[string]string // of the files of rules and contracts, by the setting that names them
}

// ReadRules reads the rules of a configuration. types are its contracts.
func ReadRules(cfg *config.Config, types *contracts.Registry) (*Rules, error) {
	d, err := DeclaredRules(cfg)
	d.Contracts = types
	return &Rules{Config: d, digests: digestEventFiles(cfg)}, err
}

// digestEventFiles returns digests of the files of rules and contracts. The error of a file counts as its content.
func digestEventFiles(cfg *config.Config) map[string]string {
	digest := func(files []configtexts.File) string {
		sum := sha256.New()
		for _, f := range files {
			fmt.Fprintf(sum, "%s %d %s %v", f.Path, len(f.Text), f.Text, f.Err)
		}
		return fmt.Sprintf("%x", sum.Sum(nil))
	}
	rules, _ := cfg.Texts.Rules.OrRead(cfg.RuleFiles) // a missing file changes the digest
	return map[string]string{"events.rules": digest(rules), "events.contracts.dir": digest(contractsOf(cfg).Files)}
}

// ChangedFiles returns the settings whose files differ from those of the start. running is the configuration in force.
func (r *Rules) ChangedFiles(running *config.Config) (changes []plan.SettingChange) {
	onDisk := *running
	onDisk.Texts = configtexts.Set{}
	now := digestEventFiles(&onDisk)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if now[name] != r.digests[name] {
			changes = append(changes, plan.SettingChange{Name: name, Deployed: "the files as of the start", Configured: "changed files"})
		}
	}
	return changes
}

// checkNeeds returns an error for each type of a consumer that only the changed rules or contracts of file have.
func (r *Rules) checkNeeds(file *config.Config, consumer string, tables []*row.Schema) error {
	next, _ := DeclaredRules(file) // "lanternist check" and the next start report these errors
	nextTypes, _ := LoadContracts(file)
	made := func(rules []*domain.Rule) *typeNames {
		names := &typeNames{}
		for _, rule := range rules {
			names.all = append(names.all, rule.Event)
		}
		return names
	}
	now, then := made(r.Rules), made(next.Rules)
	now.all = append(now.all, tableTypes(tables)...)
	var errs []error
	types := file.Events.Consumers[consumer].Types
	for _, name := range slices.Sorted(maps.Keys(types)) {
		needs := ""
		if version := types[name]; version != 0 && !hasVersion(r.Contracts, name, version) && hasVersion(nextTypes, name, version) {
			needs = fmt.Sprintf("version %d of %s is in a changed contract", version, name)
		} else if !now.has(name) && then.has(name) {
			needs = name + " is made by a new rule"
		}
		if needs != "" {
			errs = append(errs, file.Problem("events.consumers."+consumer+".types",
				needs+", which takes effect only at a start; restart the daemon, which also applies the other changes"))
		}
	}
	return errors.Join(errs...)
}

func hasVersion(types *contracts.Registry, name string, version int) bool {
	t, err := types.Type(name)
	if err == nil {
		_, err = t.Version(version)
	}
	return err == nil
}

// NewTranslator returns a translator with the rules of the start.
func (r *Rules) NewTranslator(h *kind.Host) (*domain.Translator, error) {
	cfg := r.Config
	cfg.Tables, cfg.Versions = h.TablesNow, follow.Versions(h.Config, h.Registry)
	return domain.New(cfg, h.Source, h.Journal)
}
