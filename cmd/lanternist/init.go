package main

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/demo"
	"github.com/lanternist/lanternist/cmd/lanternist/editorschema"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/starter"
)

type initCmd struct {
	URL    string   `required:"" env:"DATABASE_URL" help:"URL of the database. It is not stored: the configuration refers to the environment variable." placeholder:"URL"`
	Tables []string `help:"Tables to capture, or all of a schema: schema.*. Default: public.*; of more than 20 tables, only those that a few central views need."`
	Views  []string `help:"Write views of only these tables, and capture the tables that they need." placeholder:"TABLE"`
	Dir    string   `default:"." help:"Where to write lanternist.yaml, views/ and the schemas for editors."`
	Force  bool     `help:"Overwrite existing files."`

	Elasticsearch string `help:"The Elasticsearch for search views. Default: the variable ELASTICSEARCH_URL, or else Postgres holds these views." placeholder:"URL"`
	Redis         string `help:"The Redis for cached views. Default: the variable REDIS_URL, or else Postgres holds these views." placeholder:"URL"`
}

// largeSchema is the number of tables above which init writes only a few views, unless --tables is given.
const largeSchema = 20

// Run reads a database's tables and writes a configuration for it.
func (c *initCmd) Run(a *app) error {
	for variable, given := range map[string]string{"ELASTICSEARCH_URL": c.Elasticsearch, "REDIS_URL": c.Redis} {
		if u, err := url.Parse(given); err != nil || u.User != nil {
			return badInput(fmt.Errorf("the URL has a password, or is none; put it into the variable %s, to which the configuration then refers", variable))
		}
	}
	found, err := c.look(a.ctx)
	if err != nil {
		return err
	}
	starters := c.guess(found)
	listen := demo.FreeAddress(a.ctx, defaultListen)
	files := map[string][]byte{"lanternist.yaml": c.configuration(found, listen)}
	kinds := map[editorschema.Kind][]string{editorschema.Config: {filepath.Join(c.Dir, "lanternist.yaml")}}
	for _, s := range starters {
		name := filepath.Join("views", s.Name+".yaml")
		files[name] = s.Text
		kinds[editorschema.View] = append(kinds[editorschema.View], filepath.Join(c.Dir, name))
	}
	if err := c.write(files); err != nil {
		return err
	}
	if _, err := editorschema.Install(c.Dir, kinds); err != nil {
		return err
	}
	c.report(a.stdout, found, starters)
	if err := c.reportOtherFiles(a.stdout, files); err != nil {
		return err
	}
	if listen != defaultListen {
		fmt.Fprintf(a.stdout, "\n%s is in use: the API will listen on %s (http.listen).\n", defaultListen, listen)
	}
	fmt.Fprintf(a.stdout, `
Next:
  export DATABASE_URL=…
  lanternist check --config %[1]s
  lanternist run --config %[1]s
`, filepath.Join(c.Dir, "lanternist.yaml"))
	return nil
}

// guess returns the views, and chooses the tables to capture. If only some tables get a view, it captures the tables
// that the views read and those that a flag names.
func (c *initCmd) guess(found *starterSource) []starter.View {
	if len(c.Views) == 0 && len(c.Tables) == 0 && len(found.tables) > largeSchema {
		found.roots, found.others = starter.CentralTables(found.tables, found.keys)
	}
	search, cache := c.sinkURLs()
	starters, used := starter.Views(found.tables, found.keys, starter.Options{
		Roots: found.roots, Named: found.named, OneToOne: found.oneToOne, Crowded: found.crowded,
		Elasticsearch: search != "", Redis: cache != "",
	})
	found.captured = slices.DeleteFunc(slices.Clone(found.tables), func(s *row.Schema) bool {
		return len(found.roots) > 0 && !slices.Contains(used, s) && !found.named(s)
	})
	return starters
}

// report lists what was written, and what was left out and why.
func (c *initCmd) report(out io.Writer, found *starterSource, starters []starter.View) {
	fmt.Fprintf(out, "%s, %s:\n", output.Count(len(found.captured), "table", "tables"), output.Count(len(starters), "view", "views"))
	for _, s := range starters {
		fmt.Fprintf(out, "  %s\n", filepath.Join(c.Dir, "views", s.Name+".yaml"))
	}
	if len(found.roots) == 0 && len(starters) < len(found.captured) {
		fmt.Fprintln(out, "The other tables are only joined. To give one a view of its own, name it in --tables.")
	}
	if err := c.compile(starters, found.captured); err != nil {
		printList(out, "Correct or delete these lines of the views:", strings.Split(err.Error(), "\n"))
	}
	printList(out, "Tables that cannot be captured as they are:", found.refused)
	printList(out, "Tables that are left out. To capture one all the same, name it: --tables public.*,SCHEMA.TABLE", found.leftOut)
	var secrets []string
	for _, s := range found.tables {
		if names := starter.SecretColumns(s); len(names) > 0 {
			secrets = append(secrets, s.QualifiedName()+": "+strings.Join(names, ", "))
		}
	}
	printList(out, "Columns that the daemon does not store, because their names indicate secrets. Add others to source.exclude_columns.\n"+
		"To use such a column, remove the # before it in its view:", secrets)
	if len(found.others) > 0 {
		c.reportOthers(out, found)
	}
}

// compile returns the problems that the written views have.
func (c *initCmd) compile(starters []starter.View, tables []*row.Schema) error {
	var all []*views.Definition
	for _, s := range starters {
		file := filepath.Join(c.Dir, "views", s.Name+".yaml")
		text, err := os.ReadFile(file) // it has a line for editors, which s.Text lacks
		if err != nil {
			return err
		}
		defs, err := views.Parse(file, text)
		if err != nil {
			return err
		}
		all = append(all, defs[0])
	}
	_, err := views.Compile(all, tables)
	return err
}

// commandAgain returns the command that overwrites the files, without the flags that choose tables.
func (c *initCmd) commandAgain() string {
	again := "lanternist init --force"
	for _, flag := range [][2]string{{"--dir", c.Dir}, {"--elasticsearch", c.Elasticsearch}, {"--redis", c.Redis}} {
		if flag[1] != "" && flag[1] != "." {
			again += " " + flag[0] + " " + commandArgument(flag[1])
		}
	}
	return again
}

// reportOthers prints some tables that got no view, and the commands that write views for them.
func (c *initCmd) reportOthers(out io.Writer, found *starterSource) {
	const shown = 8
	printList(out, fmt.Sprintf("Of %d tables, only the central ones have a view, and only what these views read is captured. Other candidates:", len(found.tables)),
		tableNames(found.others[:min(len(found.others), shown)]))
	again := c.commandAgain()
	chosen := tableNames(append(slices.Clone(found.roots), found.others[0]))
	printList(out, "To choose the views yourself, or to get all, write the files again:",
		[]string{again + " --views " + commandArgument(strings.Join(chosen, ",")), again + " --tables 'public.*'"})
}

// reportOtherFiles lists the view files that init did not write. The configuration includes them, but perhaps not their
// tables.
func (c *initCmd) reportOtherFiles(out io.Writer, written map[string][]byte) error {
	entries, err := os.ReadDir(filepath.Join(c.Dir, "views"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("list the view files: %w", err)
	}
	var others []string
	for _, e := range entries {
		if name := filepath.Join("views", e.Name()); filepath.Ext(name) == ".yaml" && written[name] == nil {
			others = append(others, filepath.Join(c.Dir, name))
		}
	}
	printList(out, "These views were there before. Delete them, or make sure that source.tables has their tables:", others)
	return nil
}

func printList(out io.Writer, title string, items []string) {
	if len(items) == 0 {
		return
	}
	fmt.Fprintf(out, "\n%s\n", title)
	for _, item := range items {
		fmt.Fprintf(out, "  %s\n", output.EscapeLine(item))
	}
}

func tableNames(tables []*row.Schema) []string {
	names := make([]string, len(tables))
	for i, s := range tables {
		names[i] = tableName(s)
	}
	return names
}

var plainArgument = regexp.MustCompile(`^[\w.,:/-]+$`)

// commandArgument returns text as one argument of a command.
func commandArgument(text string) string {
	if plainArgument.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func (c *initCmd) write(files map[string][]byte) error {
	var there []string
	for name := range files {
		if _, err := os.Stat(filepath.Join(c.Dir, name)); err == nil {
			there = append(there, filepath.Join(c.Dir, name))
		} else if !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if len(there) > 0 && !c.Force {
		slices.Sort(there)
		return badInput(fmt.Errorf("%s: there already; write over with --force, or choose another --dir", strings.Join(there, ", ")))
	}
	for name, text := range files {
		path := filepath.Join(c.Dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
