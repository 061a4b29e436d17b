package lanternist

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// messageReaders has the files that may decide by the text of a message, by whose message it is.
var messageReaders = map[string]string{
	"Postgres, its poolers and pgx": `cdc/errors.go cdc/preflight_server.go cdc/slotorder.go cmd/lanternist/status.go
		internal/pgconnect/config.go internal/pgconnect/login.go internal/pgconnect/pooler.go`,
	"Elasticsearch and OpenSearch": `projectors/search/clauselimit.go projectors/search/errors.go projectors/search/negotiate.go
		projectors/search/outsize.go projectors/search/restrictedsearch.go projectors/search/sign.go`,
	"Redis and Go's TLS": `delivery/relay/redis/errors.go projectors/cache/client.go projectors/cache/fence.go`,
	"brokers": `internal/natsconn/size.go delivery/relay/nats/target.go delivery/relay/rabbitmq/errors.go
		delivery/relay/servicebus/errors.go`,
	"Pebble": `store/control/damage.go store/mirror/config.go store/mirror/damage.go`,
	"CEL": `delivery/envelopes/rule_expression.go internal/expr/call.go internal/expr/check.go internal/expr/logic.go
		internal/expr/program.go eventstore/process/processfile/compile.go eventstore/process/processfile/parse.go
		schemas/contracts/mapping_compile.go views/cel_program.go views/parse_rules.go`,
	"the libraries for YAML and JSON Schema": `internal/yamlfile/read.go schemas/contracts/version.go`,
	"any, for a text that a person searches": `store/deadletter/filter.go eventstore/process/inspect/list.go`,

	// Add none to these.
	"a stored format, which no error's wording affects":  `store/mirror/stale.go`,
	"the stored texts of storedReasons, which are fixed": `store/deadletter/strip.go`,
}

// storedReasons has the texts that store/deadletter/strip.go knows to be free of data, by the file that writes them.
var storedReasons = map[string][]string{
	"projectors/worker.go":  {`"compose %s at %s: %w"`},
	"projectors/vectors.go": {`"the document has no vector: %w"`},
	"projectors/search/write.go": {
		`"the document id is empty: Elasticsearch has no such id"`, `"the document id has %d bytes: Elasticsearch takes at most %d"`,
		`"the document is not on one line"`, `"the document has %d bytes, more than Elasticsearch takes in one request`,
		`"elasticsearch had no room for the document: %w"`,
	},
	"projectors/search/outsize.go":   {`"the document has %d bytes, more than Elasticsearch takes at once`},
	"projectors/search/bulkreply.go": {`"elasticsearch refused the document: %w"`},
	"projectors/search/errors.go":    {`"answered %d: %s: %s"`},
	"projectors/vectors/client.go":   {`"embedder %s: %w"`, `"answered %d"`},
	"daemon/follow/views.go":         {`"stored definition"`},
	"views/errors.go":                {`"expression failed"`, `"document too large"`},
	"views/composer.go":              {`"view %s, document %s: %w"`, `"%w: its rows have more than %d bytes"`},
	"views/cel_program.go":           {`"%w: %s: %s: %w"`, `key + " of "`},
	"views/compile_fields.go":        {`"field " +`},
	"views/compile_merge.go":         {`"merge of " +`},
}

// TestStoredReasonsAreWritten keeps a rewording from shortening the reasons that dead letters keep after an erasure.
func TestStoredReasonsAreWritten(t *testing.T) {
	for file, reasons := range storedReasons {
		code, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, reason := range reasons {
			if !strings.Contains(string(code), reason) {
				t.Errorf("%s no longer writes %s; add the new form to dataFree in store/deadletter/strip.go, and correct storedReasons", file, reason)
			}
		}
	}
}

var (
	notProduct = regexp.MustCompile(`^(\..+|build|clients|docs|examples|internal/servers|httpapi/console/web/lib)$|test$|testdata$`)
	// matcher matches the functions that look into their first argument.
	matcher = regexp.MustCompile(`^(strings|bytes)\.(Contains|HasPrefix|HasSuffix|Cut\w*|Index|LastIndex|EqualFold)$|\.(MatchString|Find(All)?String\w*)$`)
	// message matches the code of an expression that has a message.
	message = regexp.MustCompile(`\.Error\(\)|\b(p|problems?(\[\w+\])?|refused|reason|pause)\.Text\b|\.(Detail|Message|[rR]eason|Hint|Why|What|Fix|Problem|Error)($|[), ])|` +
		`(^|[( ])(reason|why|hint|message|detail|refusal|warning|advice)($|[), ])`)
	words       = regexp.MustCompile(`[a-zA-Z]{2}`)
	scriptMatch = regexp.MustCompile(`\b(message|detail|reason|hint|error|problem)\??\.(includes|startsWith|endsWith|match|split)\(|\.(includes|startsWith|endsWith)\("[^"]*\w\w \w\w`)
)

// TestNoDecisionsByMessages keeps messages free to change. It recognizes them by the usual names of their variables.
func TestNoDecisionsByMessages(t *testing.T) {
	found := map[string][]int{}
	err := fs.WalkDir(os.DirFS("."), ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && notProduct.MatchString(file) {
			return fs.SkipDir
		}
		if err != nil || !slices.Contains([]string{".go", ".js"}, path.Ext(file)) || strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := os.ReadFile(file)
		if err == nil {
			found[file] = decisions(t, file, string(text))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	allowed := map[string]bool{}
	for whose, files := range messageReaders {
		for file := range strings.FieldsSeq(files) {
			if allowed[file] = true; len(found[file]) == 0 {
				t.Errorf("%s reads no message (%s); remove it from messageReaders", file, whose)
			}
		}
	}
	for file, lines := range found {
		if len(lines) > 0 && !allowed[file] {
			t.Errorf("%s:%d decides by the text of a message; use errors.Is or a diag.Kind, or add another program's message to messageReaders", file, lines[0])
		}
	}
}

func TestDecisionsAreFound(t *testing.T) {
	for code, want := range map[string]bool{
		`_ = strings.Contains(err.Error(), "gone")`:           true,
		`text := err.Error(); _ = pattern.MatchString(text)`:  true,
		`for _, s := range reasons { _ = s == "it is gone" }`: true,
		`_ = strings.HasPrefix(reason, errGone.Error())`:      true,
		`_ = reason == errGone.Error()`:                       true,
		`switch p.Detail { case "it is gone": }`:              true,
		`_ = reason == "" || err.Error() != last`:             false,
		`first, _, _ := strings.Cut(err.Error(), "\n")`:       false,
		`_ = strings.HasPrefix(name, "public.")`:              false,
	} {
		if got := decisions(t, "a.go", fmt.Sprintf("package a\nfunc f() { %s }", code)); len(got) > 0 != want {
			t.Errorf("%s: found %v", code, got)
		}
	}
	if len(decisions(t, "a.js", `if (error?.message.includes("gone")) retry();`)) == 0 {
		t.Error("a script's decision was not found")
	}
}

// decisions returns the lines of a file that match or compare a message.
func decisions(t *testing.T, file, text string) (lines []int) {
	if path.Ext(file) == ".js" {
		for _, at := range scriptMatch.FindAllStringIndex(text, -1) {
			lines = append(lines, 1+strings.Count(text[:at[0]], "\n"))
		}
		return lines
	}
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for _, declaration := range parsed.Decls {
		copies := messageCopies{}
		ast.Inspect(declaration, func(n ast.Node) bool {
			if copies.note(n); copies.decides(n) {
				lines = append(lines, positions.Position(n.Pos()).Line)
			}
			return true
		})
	}
	return lines
}

// messageCopies has the variables of a function that were made from a message.
type messageCopies map[string]bool

func (c messageCopies) has(e ast.Expr) bool {
	code := types.ExprString(e)
	return c[code] || message.MatchString(code)
}

var (
	keepsText   = regexp.MustCompile(`^(strings\.|[\w.]+(\.Error\(\))?$)`)
	messageList = regexp.MustCompile(`(?i)\b(reasons|warnings|paused)(\(\))?$`)
)

func (c messageCopies) note(n ast.Node) {
	switch n := n.(type) {
	case *ast.AssignStmt:
		if keepsText.MatchString(types.ExprString(n.Rhs[0])) && c.has(n.Rhs[0]) {
			c[types.ExprString(n.Lhs[0])] = true
		}
	case *ast.RangeStmt:
		if n.Value != nil && messageList.MatchString(types.ExprString(n.X)) {
			c[types.ExprString(n.Value)] = true
		}
	}
}

func (c messageCopies) decides(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		name := types.ExprString(n.Fun)
		if name == "slices.Contains" {
			return c.has(n.Args[0])
		}
		return matcher.MatchString(name) && c.has(n.Args[0]) && (len(n.Args) == 1 || words.MatchString(types.ExprString(n.Args[1])))
	case *ast.BinaryExpr:
		return (n.Op == token.EQL || n.Op == token.NEQ) && (c.has(n.X) && isWording(n.Y) || c.has(n.Y) && isWording(n.X))
	case *ast.SwitchStmt:
		return n.Tag != nil && c.has(n.Tag) && slices.ContainsFunc(n.Body.List, func(s ast.Stmt) bool {
			clause, ok := s.(*ast.CaseClause)
			return ok && slices.ContainsFunc(clause.List, isWording)
		})
	}
	return false
}

var wording = regexp.MustCompile("^[\"`].*[a-zA-Z]{2}|\\b[eE]rr[A-Z]\\w*\\.Error\\(\\)$")

// isWording reports whether an expression is a literal with a word, or the text of a sentinel error.
func isWording(e ast.Expr) bool { return wording.MatchString(types.ExprString(e)) }
