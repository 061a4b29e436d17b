package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// Problem is one mistake in the file.
type Problem struct {
	File string `json:"file"`
	Line int    `json:"line,omitempty"` // 0: the file as a whole
	Text string `json:"text"`
}

func (p Problem) Error() string {
	return diag.Problem{File: p.File, Line: p.Line, Text: p.Text}.Error()
}

// Problems are all the mistakes of a file, in order of line.
type Problems []Problem

func (p Problems) Error() string { return diag.Lines(p) }

// Load reads a configuration file and fills in defaults. Its error is a Problems that has every mistake. If the file is
// valid YAML and its environment is known, the configuration is returned with the error, as far as it could be read. A
// check can then find more problems.
func Load(file string) (*Config, error) { return newParser(file, os.LookupEnv).load() }

// Reload is Load for a running daemon. Its messages take into account that the environment can no longer be changed.
func Reload(file string) (*Config, error) {
	p := newParser(file, os.LookupEnv)
	p.running = true
	return p.load()
}

func (p *parser) load() (*Config, error) {
	data, err := readFile(p.file)
	if err != nil {
		return nil, err
	}
	return p.parse(data)
}

// readFile returns the text of a configuration. Its error has the type Problems.
func readFile(file string) ([]byte, error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, Problems{{File: file, Text: "no such file; write one with: lanternist init --url \"$DATABASE_URL\""}}
	}
	if err != nil {
		return nil, Problems{{File: file, Text: err.Error()}}
	}
	return data, nil
}

// Parse reads a configuration. file is its name in messages and the place where relative paths start; env looks a
// variable up. After an error it returns the same as Load.
func Parse(file string, data []byte, env func(string) (string, bool)) (*Config, error) {
	return newParser(file, env).parse(data)
}

func (p *parser) parse(data []byte) (*Config, error) {
	var c *Config
	root, unselected := p.selectEnvironment(p.document(data))
	if root != nil {
		c = &Config{File: p.file, Dir: filepath.Dir(p.file), lines: p.lines, settings: p.settings}
		c.Texts.Config = data
		p.decode(root, c)
		c.SetDefaults()
		p.reportEmptyReferences(c)
		p.validate(c)
		c.warnings = p.warnings
	}
	p.checkUnselected(unselected)
	if len(p.problems) > 0 {
		slices.SortStableFunc(p.problems, func(a, b Problem) int { return a.Line - b.Line })
		return c, p.problems
	}
	return c, nil
}

// decode resolves the references of a mapping of sections, and stores its values in c.
func (p *parser) decode(root *yaml.Node, c *Config) {
	root, mistakes := yamlfile.WithoutRetired(root)
	for _, m := range mistakes {
		p.add(m.Line, "%s", m.Text)
	}
	p.walk(root, reflect.TypeFor[Config](), "")
	if err := root.Decode(c); err != nil {
		p.yaml(err)
	}
}

// document returns the file's only document, a mapping, or nil if the file is anything else.
func (p *parser) document(data []byte) *yaml.Node {
	roots, mistakes := yamlfile.ReadBounded(data)
	for _, m := range mistakes {
		p.add(m.Line, "%s", m.Text)
	}
	if len(roots) == 0 {
		if len(mistakes) == 0 {
			p.add(0, "the file is empty; lanternist init writes one to begin with")
		}
		return nil
	}
	root := roots[0]
	if root.Kind != yaml.MappingNode && root.Tag != "!!null" {
		p.add(root.Line, "want settings by their names, such as source: and views:, and not a list or a text")
		return nil
	}
	if len(roots) > 1 {
		p.add(roots[1].Line, "a second document begins here; move its settings to the first")
		return nil
	}
	return root
}

type parser struct {
	file     string
	env      func(string) (string, bool)
	lines    map[string]int  // dotted path of a key → its line
	refused  map[string]bool // paths of values that have a problem and are left empty
	running  bool            // env is that of a running daemon
	problems Problems
	warnings Problems           // see Config.warnings
	settings map[Problem]string // see Config.SettingOf
	empty    []emptyReference
	needs    needs
	omitted  []string // settings that were left out because their values are unknown
}

func newParser(file string, env func(string) (string, bool)) *parser {
	return &parser{file: file, env: env, lines: map[string]int{}, refused: map[string]bool{}, settings: map[Problem]string{}}
}

func (p *parser) add(line int, format string, args ...any) {
	p.problems = append(p.problems, Problem{File: p.file, Line: line, Text: fmt.Sprintf(format, args...)})
}

// addFor is add for a problem with one setting.
func (p *parser) addFor(path string, line int, format string, args ...any) {
	p.add(line, format, args...)
	p.settings[p.problems[len(p.problems)-1]] = path
}

// addAt is addFor at the setting's line. It adds nothing if the setting's value is unknown.
func (p *parser) addAt(path, format string, args ...any) {
	if !p.omits(path) {
		p.addFor(path, p.line(path), format, args...)
	}
}

// SettingOf returns the dotted path of the setting that a problem of this configuration's Load is about. It is known
// for unreadable or missing values, and for the settings that name views, contracts and stores. Otherwise it may be "".
func (c *Config) SettingOf(p Problem) string { return c.settings[p] }

// yaml turns the decoder's error into problems with their lines.
func (p *parser) yaml(err error) {
	texts := []string{err.Error()}
	if several, ok := errors.AsType[*yaml.TypeError](err); ok {
		texts = several.Errors
	}
	for _, text := range texts {
		m := yamlfile.Split(text)
		p.add(m.Line, "%s", m.Text)
	}
}

// walk resolves references, records the line of every key, and reports keys that the type does not have.
func (p *parser) walk(n *yaml.Node, t reflect.Type, path string) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t = shorthand(n, t); !p.hasShape(n, t, path) {
		return
	}
	if t == reflect.TypeFor[Consumer]() {
		p.expandTypes(n, path)
	}
	switch n.Kind {
	case yaml.ScalarNode:
		p.resolve(n, t, path)
		if t == reflect.TypeFor[Views]() && n.ShortTag() != "!!null" { // an error of Decode would have no setting
			p.addFor(path, n.Line, "views must be %s", viewsForms)
			*n = nullNode(n.Line)
		}
	case yaml.SequenceNode:
		for i, item := range n.Content {
			elem := t
			if t.Kind() == reflect.Slice {
				elem = t.Elem()
			}
			p.walk(item, elem, fmt.Sprintf("%s[%d]", path, i))
		}
	case yaml.MappingNode:
		p.mapping(n, t, path)
	}
}

func (p *parser) mapping(n *yaml.Node, t reflect.Type, path string) {
	if t.Kind() != reflect.Struct && t.Kind() != reflect.Map {
		return // Decode reports what is wrong
	}
	fields := fieldsOf(t)
	for i := 0; i+1 < len(n.Content); {
		key, value := n.Content[i], n.Content[i+1]
		at := strings.TrimPrefix(path+"."+key.Value, ".")
		if first, twice := p.lines[at]; twice {
			p.addFor(at, key.Line, "%s is set twice, first in line %d", at, first)
			n.Content = slices.Delete(n.Content, i, i+2) // Decode would stop here and hide what else is wrong
			continue
		}
		i += 2
		p.lines[at] = key.Line
		ft, ok := fields[key.Value]
		if t.Kind() == reflect.Map { // of names that the user gives
			ft, ok = t.Elem(), true
		}
		if !ok {
			p.addFor(at, key.Line, "unknown setting %q%s", at, didYouMean(key.Value, path, fields))
			continue
		}
		p.walk(value, ft, at)
		if t == reflect.TypeFor[AccessKey]() && key.Value == "claims" {
			p.refuseOddNumbers(value, at)
		}
	}
}

// fieldsOf returns the keys that a mapping may have, given the type that it is read into.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	if t.Kind() != reflect.Struct {
		return fields
	}
	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); name != "" && name != "-" {
			fields[name] = f.Type
		}
	}
	return fields
}

func didYouMean(word, path string, fields map[string]reflect.Type) string {
	if word == "<<" {
		return "; merge keys are not supported: write an alias for each section, as in redis: *cache"
	}
	names := slices.Collect(maps.Keys(fields))
	if path == "" && word != environmentsKey {
		names = append(names, environmentsKey)
	}
	slices.Sort(names)
	if near, ok := diag.Nearest(word, names); ok {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return "; known here: " + strings.Join(names, ", ")
}

// resolve replaces references in a scalar. It refuses a secret in clear text, and a URL whose parts are ambiguous. Such
// a URL becomes empty, so that nothing connects to a part of its password.
func (p *parser) resolve(n *yaml.Node, t reflect.Type, path string) {
	problems := len(p.problems)
	parts, literal := p.partsOf(n.Value, n.Line, path)
	if literal && t == reflect.TypeFor[Secret]() && holdsSecret(n.Value, path) {
		p.addFor(path, n.Line, "%s holds a secret in clear text; put it into the environment and write ${NAME}, or into a file and write ${file:/path}", path)
	}
	text, empty := n.Value, len(p.empty)
	n.Value = p.expand(parts, n.Line, path)
	if len(p.empty) > empty && p.mayBeUnknown(path) {
		p.replaceUnknown(n, t, path)
		return
	}
	if !literal && n.Value == "" && (t == reflect.TypeFor[Duration]() || t == reflect.TypeFor[Size]()) {
		*n = nullNode(n.Line) // selects the default
	}
	if t == reflect.TypeFor[Secret]() && isURL(path) {
		if err := secret.CheckURLs(n.Value); err != nil {
			p.addFor(path, n.Line, "%s: %v", path, err)
			n.Value = ""
		}
	}
	if !literal {
		p.retype(n, t, path, "what "+text+" stands for")
	} else {
		p.retype(n, t, path, strconv.Quote(text))
	}
	if len(p.problems) > problems {
		p.refused[path] = true
	} else if t == reflect.TypeFor[Secret]() {
		n.Content = p.secretParts(parts)
	}
}

// retype allows a value that is quoted or contains a reference to be a number, or true or false. In YAML it is text.
// It reports any other value of such a setting; what names the value in messages.
func (p *parser) retype(n *yaml.Node, t reflect.Type, path, what string) {
	var want string
	switch t.Kind() {
	case reflect.Bool:
		want = "true or false"
	case reflect.Int:
		want = "a whole number"
	default:
		return
	}
	if _, custom := reflect.TypeAssert[yaml.Unmarshaler](reflect.New(t)); custom {
		return // durations and sizes read the text themselves
	}
	n.Tag, n.Style, n.Value = "", 0, strings.TrimSpace(n.Value)
	if n.Decode(reflect.New(t).Interface()) != nil {
		p.addFor(path, n.Line, "%s: %s must be %s", path, what, want)
		n.Value = ""
	}
}

// holdsSecret reports whether literal text in a Secret is one: a URL without a password is not.
func holdsSecret(text, path string) bool {
	return text != "" && (!isURL(path) || secret.InURL(text))
}

// isURL reports whether the setting at path is a URL.
func isURL(path string) bool { return strings.HasSuffix(path, "url") || isAddress(path) }

// mirrorCacheLeast is the minimum that memtables and the rows of a transaction need.
const mirrorCacheLeast = 32 << 20

// validate checks what the parsing of single values cannot check.
func (p *parser) validate(c *Config) {
	if c.Source.URL.IsZero() {
		p.missing("source.url", "the database to read, for example ${DATABASE_URL}")
	}
	if len(c.Source.Tables) == 0 {
		p.missing("source.tables", "the tables to capture, for example [public.orders] or [public.*]")
	}
	for i, t := range c.Source.Tables {
		if schema, name, ok := strings.Cut(t, "."); !ok || schema == "" || name == "" {
			p.add(p.line("source.tables"), "source.tables[%d]: %q must be schema.table or schema.*; did you mean %q?", i, t, "public."+t)
		}
	}
	p.validateColumns("source.exclude_columns", c.Source.ExcludeColumns)
	p.validateColumns("source.reviewed_columns", c.Source.ReviewedColumns)
	if c.Source.Gather < 0 || c.Source.Gather.D() > 100*time.Millisecond {
		p.add(p.line("source.gather"), "source.gather is %v; it must be between 0s and 100ms", c.Source.Gather)
	}
	if c.Source.BatchBytes < 4<<10 || c.Source.BatchBytes > 64<<20 {
		p.add(p.line("source.batch_bytes"), "source.batch_bytes is %v; it must be between 4KiB and 64MiB", c.Source.BatchBytes)
	}
	if c.Source.Spool != 0 && c.Source.Spool < 1<<20 {
		p.add(p.line("source.spool"), "source.spool is %v; it must be at least 1MiB", c.Source.Spool)
	}
	p.oneOf("source.schema_change", c.Source.SchemaChange, "evolve", "halt", "follow")
	p.oneOf("source.columns", cmp.Or(c.Source.Columns, "all"), "all", ColumnsUsed)
	p.oneOf("source.on_gap", c.Source.OnGap, "exit", "wait", "recover")
	if c.Mirror.Cache < mirrorCacheLeast {
		p.add(p.line("mirror.cache"), "mirror.cache is %v; it must be at least %v", c.Mirror.Cache, Size(mirrorCacheLeast))
	}
	p.validateJournal(c)
	p.validateCluster(c)
	if c.Elasticsearch != nil && c.Elasticsearch.URL.IsZero() {
		p.missing("elasticsearch.url", "for example http://localhost:9200")
	}
	if c.Redis != nil && c.Redis.URL.IsZero() {
		p.missing("redis.url", "for example redis://localhost:6379")
	}
	if c.Postgres != nil {
		p.validatePostgres(c.Postgres, c.Source.Tables)
	}
	if c.Archive != nil {
		p.validateArchive(c.Archive)
	}
	p.validateEmbedders(c.Embedders)
	p.validateViews(c)
	if c.DeadLetters.Alert != nil {
		p.validateAlert(c.DeadLetters.Alert)
	}
	if c.Privacy != nil {
		p.validatePrivacy(c.Privacy)
	}
	p.validateEventStore(&c.Events.Store)
	p.validateOutboxes(c.Events.Outbox)
	p.validateHTTP(&c.HTTP, c.Access != nil)
	p.validateAccess(c)
	p.validateContracts(&c.Events.Contracts)
	p.validateConsumers(c.Events.Consumers)
	if c.Events.Audit != nil {
		p.validateAudit(c.Events.Audit, c.Elasticsearch != nil)
	}
	p.validateProcesses(c)
	p.validateTelemetry(c)
	p.oneOf("log.level", c.Log.Level, "debug", "info", "warn", "error")
	p.oneOf("log.format", c.Log.Format, "text", "json")
	p.validateProjectors(&c.Projectors)
	p.atLeast("snapshot.workers", c.Snapshot.Workers, 1)
	p.atLeast("snapshot.rate", c.Snapshot.Rate, 0)
	p.atLeast("snapshot.range_rows", c.Snapshot.RangeRows, 1)
	p.atLeast("http.max_waiters", c.HTTP.MaxWaiters, 1)
	p.atLeast("http.max_live", c.HTTP.MaxLive, 1)
	p.oneOf("http.wait_for", c.HTTP.WaitFor, "sink", "mirror")
	p.atLeast("http.max_composing", c.HTTP.MaxComposing, 0)
}

func (p *parser) validateArchive(a *Archive) {
	if a.URL.IsZero() {
		p.missing("archive.url", "for example file://data/archive or s3://bucket")
	} else if err := blob.Validate(a.URL.Reveal()); err != nil {
		p.add(p.line("archive.url"), "archive.url: %v", err)
	}
	if a.FileSize < 1<<20 {
		p.add(p.line("archive.file_size"), "archive.file_size is %v; it must be at least 1MiB", a.FileSize)
	}
	p.atLeast("archive.checkpoints.keep", *a.Checkpoints.Keep, 0)
}

func (p *parser) validateAlert(a *Alert) {
	if a.URL.IsZero() {
		p.missing("deadletters.alert.url", "where the alert is posted to, for example ${LANTERNIST_ALERT_URL}")
	} else if u, err := url.Parse(a.URL.Reveal()); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		p.add(p.line("deadletters.alert.url"), "deadletters.alert.url must be http:// or https:// and a host")
	}
	if a.Secret.IsZero() {
		p.missing("deadletters.alert.secret", "the key that the alert is signed with, for example ${LANTERNIST_ALERT_SECRET}")
	}
	p.validateCAFile("deadletters.alert", a.CAFile, a.URL.Reveal())
	p.atLeast("deadletters.alert.depth", a.Depth, 0)
}

// liveMemoryLeast is the smallest http.live_memory. A result of 1,000 small documents needs about that much.
const liveMemoryLeast = 1 << 20

// validateHTTP checks the section http. hasAccess means that the configuration has an access section.
func (p *parser) validateHTTP(h *HTTP, hasAccess bool) {
	p.validateReach(h, hasAccess)
	if h.LiveMemory < liveMemoryLeast {
		p.add(p.line("http.live_memory"), "http.live_memory is %v; it must be at least %v", h.LiveMemory, Size(liveMemoryLeast))
	}
	host, _, err := net.SplitHostPort(h.Listen)
	if err != nil {
		p.add(p.line("http.listen"), "http.listen: %q is not host:port, for example 127.0.0.1:8080", h.Listen)
		return
	}
	if !isLoopback(host) && h.Token.IsZero() && !hasAccess {
		p.add(p.line("http.listen"), "http.listen: %q is not loopback, so clients must authenticate; set http.token: ${LANTERNIST_TOKEN}", h.Listen)
	}
	if (h.TLSCert == "") != (h.TLSKey == "") && !p.omits("http.tls_key") {
		p.addAt("http.tls_cert", "http.tls_cert and http.tls_key must be set together")
	}
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// line returns the line of the key, or of the nearest key above it that the file has.
func (p *parser) line(path string) int {
	for path != "" {
		if line, ok := p.lines[path]; ok {
			return line
		}
		path = path[:max(strings.LastIndexByte(path, '.'), 0)]
	}
	return 0
}

// missing reports a setting that is required, unless the problem with its value is known.
func (p *parser) missing(path, what string) {
	if p.refused[path] {
		return
	}
	p.addAt(path, "%s is missing: %s", path, what)
}

func (p *parser) oneOf(path, value string, allowed ...string) {
	if !slices.Contains(allowed, value) {
		p.addAt(path, "%s is %q; it must be one of %s", path, value, strings.Join(allowed, ", "))
	}
}

func (p *parser) atLeast(path string, value, least int) {
	if value < least {
		p.addAt(path, "%s is %d; it must be at least %d", path, value, least)
	}
}

// Path resolves a path of the configuration against the file's folder; an empty path stays empty.
func (c *Config) Path(p string) string {
	if p == "" || filepath.IsAbs(p) {
		return p
	}
	return filepath.Join(c.Dir, p)
}

// Masked returns the configuration in force as YAML, secrets masked.
func (c *Config) Masked() ([]byte, error) {
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	if err := enc.Encode(c.withHiddenEndpoints()); err != nil {
		return nil, fmt.Errorf("print configuration: %w", err)
	}
	return out.Bytes(), nil
}
