package shared

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
)

// Digest has a hash of each section of the settings that must be equal on all nodes, by the section's name.
type Digest map[string]string

// sectionPattern matches the settings that must be equal. The match is the name of their section. These settings decide
// which data exists, where it is, or when it is deleted.
var sectionPattern = regexp.MustCompile(`^(` + strings.Join([]string{
	`source\.(slot|publication|columns|exclude_columns|schema_change_except|schema_change)`,
	`journal\.retention`, `archive\.(url|checkpoints\.keep)`, `cluster\.timeout`,
	`elasticsearch\.(url|prefix)`, `redis\.(url|prefix)`, `postgres\.(url|schema)`,
	`projectors\.keep_generations`, `privacy\.(subjects|keys\.key)`,
	`events\.(store\.url|contracts\.(compatibility|strict)|outbox|audit|consumers\.[^.]+)`, `processes\.services\.[^.]+`,
}, "|") + `)\b`)

// addressPattern matches the addresses in these sections that are not secrets.
var addressPattern = regexp.MustCompile(`^events\.consumers\..+\.to\.endpoint$`)

// localPattern matches the settings in these sections that each node may have or omit.
var localPattern = regexp.MustCompile(`^processes\.services\.[^.]+\.ca_file$`)

// sectionOf returns the section of the digest that a setting belongs to, or "".
func sectionOf(setting string) string {
	if localPattern.MatchString(setting) {
		return ""
	}
	return sectionPattern.FindString(setting)
}

// isSecretOrAddress reports whether a setting may differ between nodes although its section must be equal.
func isSecretOrAddress(secrets map[string]string, setting string) bool {
	_, secret := secrets[setting]
	return secret || addressPattern.MatchString(setting)
}

// MustBeEqual reports whether all nodes need the same value of a setting.
func MustBeEqual(cfg *config.Config, setting string) bool {
	return sectionOf(setting) != "" && !isSecretOrAddress(cfg.SecretDigests(), setting)
}

// DigestOf returns the digest of a configuration and of its files of rules, contracts, folds and processes. Of a secret
// or an address, it includes only that it is set; AccessDigest has the exception. It does not depend on the names of
// folders.
func DigestOf(cfg *config.Config) (Digest, error) {
	return digestOf(cfg, "edition=2027") // part of the stored form
}

// DigestLike is DigestOf for a comparison with the digest of another node, which may be nil. For the same files, earlier
// releases could compute two sections in another way: the rules without an edition, and source.schema_change with the
// default evolve. If the other digest has such a section, so has the result. So a cluster can be upgraded node by node.
func DigestLike(cfg *config.Config, other Digest) (Digest, error) {
	d, err := DigestOf(cfg)
	if err != nil || other == nil || maps.Equal(d, other) {
		return d, err
	}
	was := *cfg
	if !cfg.SetsSchemaChange() {
		was.Source.SchemaChange = "evolve"
	}
	earlier, err := digestOf(&was)
	for section, hash := range earlier {
		if other[section] == hash {
			d[section] = hash
		}
	}
	return d, err
}

// digestOf returns the digest with further lines in the section of the rules, if there are any rules.
func digestOf(cfg *config.Config, ofRules ...string) (Digest, error) {
	settings, err := cfg.Settings()
	if err != nil {
		return nil, err
	}
	lines, secrets := map[string][]string{}, cfg.SecretDigests()
	for _, s := range settings {
		section := sectionOf(s.Name)
		if section == "" || s.Name == "source.columns" && s.Value != config.ColumnsUsed {
			continue
		}
		if isSecretOrAddress(secrets, s.Name) {
			s.Value = "set"
		}
		// Of a zero value only its mapping counts. So a release can add a setting without changing the digest.
		lines[section] = append(lines[section], s.Name[:strings.LastIndexByte(s.Name, '.')])
		if !isZero(s.Value) || strings.Contains(s.Name, ".types.") {
			lines[section] = append(lines[section], s.Name+"="+s.Value)
		}
	}
	for name, e := range cfg.Embedders {
		lines["embedders."+name] = []string{fmt.Sprintf("%q %d %t %d %d %d", e.Model, e.Dimensions, e.Personal, e.Batch, e.Concurrency, e.RequestsPerMinute)}
	}
	var errs [4]error
	lines["events.rules"], errs[0] = hashFiles(cfg.Texts.Rules.OrRead(cfg.RuleFiles))
	lines["events.folds"], errs[1] = hashFiles(cfg.Texts.Folds.OrRead(cfg.FoldFiles))
	lines["events.processes"], errs[2] = hashFiles(cfg.Texts.Processes.OrRead(cfg.ProcessFiles))
	lines["events.contracts.dir"], errs[3] = hashContracts(cfg)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	if rules := lines["events.rules"]; len(rules) > 0 {
		lines["events.rules"] = append(rules, ofRules...)
	}
	d := Digest{}
	for section, list := range lines {
		if len(list) > 0 {
			d[section] = hashLines(append(list, section))
		}
	}
	if cfg.Access != nil {
		d[SectionAccess] = AccessDigest(cfg.Access)
	}
	return d, nil
}

// FilesHash returns a hash of the texts that apply reads: the configuration, and the files that it names. It
// depends neither on the paths of these files nor on the environment.
func FilesHash(cfg *config.Config) (string, error) {
	views, viewsErr := cfg.Texts.Views.OrRead(cfg.ViewFiles)
	folds, foldsErr := cfg.Texts.Folds.OrRead(cfg.FoldFiles)
	processes, processesErr := cfg.Texts.Processes.OrRead(cfg.ProcessFiles)
	rules, rulesErr := cfg.Texts.Rules.OrRead(cfg.RuleFiles)
	contracts, contractsErr := hashContracts(cfg)
	text, err := os.ReadFile(cfg.File)
	own := []config.File{{Text: text, Err: err}}
	hashes, err := hashFiles(slices.Concat(own, views, folds, processes, rules), errors.Join(viewsErr, foldsErr, processesErr, rulesErr, contractsErr))
	return hashLines(append(hashes, contracts...)), err
}

// Sum returns one hash of all sections, or "" for a nil digest.
func (d Digest) Sum() string {
	if d == nil {
		return ""
	}
	var lines []string
	for section, hash := range d {
		lines = append(lines, section+"="+hash)
	}
	return hashLines(lines)
}

// Differences returns the names of the sections that differ, in order.
func (d Digest) Differences(other Digest) []string { return differingKeys(d, other) }

func isZero(value string) bool {
	return value == "" || value == "0" || value == "0s" || value == "false"
}

// hashLines returns a hash of a set of lines. It reorders them.
func hashLines(lines []string) string {
	slices.Sort(lines)
	return hash(fmt.Appendf(nil, "%q", slices.Compact(lines)))
}

func hash(text []byte) string {
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%x", sum[:12])
}

// hashFiles returns a hash of the content of each file. It passes on the error of listing them.
func hashFiles(files []config.File, listing error) (hashes []string, err error) {
	for _, file := range files {
		if file.Err != nil {
			return nil, file.Err
		}
		hashes = append(hashes, hash(file.Text))
	}
	return hashes, listing
}

// hashContracts returns the path and a hash of each file in the folders of the declared event types, except hidden ones.
func hashContracts(cfg *config.Config) (lines []string, err error) {
	read := cfg.Texts.Contracts.OrRead(cfg.Path(cfg.Events.Contracts.Dir), cfg.Events.Contracts.Compatibility)
	if read.Err != nil {
		return nil, read.Err
	}
	for _, file := range read.Files {
		if file.Err != nil {
			return nil, fmt.Errorf("read contracts: %w", file.Err)
		}
		lines = append(lines, file.Path+" "+hash(file.Text))
	}
	return lines, nil
}
