package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
)

const (
	commandsPage = "../../docs/reference/commands.md"
	// commandsMarker precedes the generated part of the page, which reaches to its end.
	commandsMarker = "<!-- The rest is written by: go test ./cmd/lanternist -run TestCommandsPage -update -->\n"
)

// groupPages has the pages that explain each group of commands.
var groupPages = map[string]string{
	"Daily work":                               "[development](../guides/development.md), [tests](../guides/testing.md), [preview](../views/preview.md), [running](../operation/running.md), [changing views](../views/changing-views.md), [monitoring](../operation/monitoring.md), [TypeScript](../reading/typescript.md), [Python](../reading/python.md)",
	"Set up and remove":                        "[tutorial](../start/tutorial.md), [init](../start/init.md), [configuration](configuration.md)",
	"Control access":                           "[keys](../guides/keys.md), [end users](../guides/end-users.md), [access rules](../access/rules.md)",
	"Rebuild and repair views":                 "[changing views](../views/changing-views.md), [verify and replay](../operation/verify-and-replay.md), [dead letters](../operation/dead-letters.md)",
	"Follow changes of tables and event types": "[table changes](../views/table-changes.md), [contracts](../events/contracts.md)",
	"Read and send events":                     "[events](../events/events.md), [relays](../events/relays.md), [existing rows](../events/existing-rows.md)",
	"Operate processes":                        "[operating processes](../processes/operations.md), [testing processes](../processes/tests.md)",
	"Look into the past, and erase it":         "[archive](../operation/archive.md), [personal data](../operation/privacy.md)",
	"Back up, recover and fail over":           "[archive](../operation/archive.md), [recovery](../operation/recovery.md), [cluster](../operation/cluster.md)",
}

// TestCommandsPage compares docs/reference/commands.md with the commands of the program. With -update it writes the page.
func TestCommandsPage(t *testing.T) {
	page, err := os.ReadFile(commandsPage)
	if err != nil {
		t.Fatal(err)
	}
	head, _, found := strings.Cut(string(page), commandsMarker)
	if !found {
		t.Fatalf("docs/reference/commands.md lacks the line %s", commandsMarker)
	}
	want := head + commandsMarker + commandReference(t)
	if *update {
		if err := os.WriteFile(commandsPage, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("docs/reference/commands.md differs from the program; run: go test ./cmd/lanternist -run TestCommandsPage -update")
	}
}

// commandReference returns a section for each command.
func commandReference(t *testing.T) string {
	var sections strings.Builder
	var last string
	for _, c := range newProgram(io.Discard).Model.Leaves(false) {
		group := c.ClosestGroup()
		if c.Name == "help" { // the top of the page has it
			continue
		}
		if group == nil || groupPages[group.Key] == "" {
			t.Fatalf("%s has the group %v, which groupPages lacks", c.Path(), group)
		}
		if group.Key != last {
			last = group.Key
			fmt.Fprintf(&sections, "\n## %s\n\nExamples and explanations: %s.\n", last, groupPages[last])
		}
		sections.WriteString(commandSection(c))
	}
	return sections.String()
}

var markdownEscapes = strings.NewReplacer("<", `\<`, "*", `\*`, "$", `\$`)

// commandSection describes a command. The page explains --config once.
func commandSection(c *kong.Node) string {
	var rows strings.Builder
	for _, f := range c.Positional {
		fmt.Fprintf(&rows, "- `%s`: %s\n", argumentLabel(f), markdownEscapes.Replace(f.Help))
	}
	fields, help := flagFields(c.Target.Type()), c.Help+" It takes no `--config`."
	for i, f := range c.Flags {
		if f.Name == "config" {
			help = c.Help
		}
		if fields[i].Tag.Get("env") != "LANTERNIST_CONFIG" {
			fmt.Fprintf(&rows, "- %s: %s\n", flagLabel(f, fields[i]), flagMeaning(c, fields, i))
		}
	}
	section := fmt.Sprintf("\n### %s\n\n%s\n", c.FullPath(), markdownEscapes.Replace(help))
	if rows.Len() > 0 {
		section += "\n" + rows.String()
	}
	return section
}

// flagFields returns the struct field of each flag, in the order of the command's flags. Its tags have what the help
// omits.
func flagFields(of reflect.Type) (fields []reflect.StructField) {
	for f := range of.Fields() {
		if _, isArgument := f.Tag.Lookup("arg"); f.Anonymous {
			fields = append(fields, flagFields(f.Type)...)
		} else if f.IsExported() && !isArgument {
			fields = append(fields, f)
		}
	}
	return fields
}

var valueNames = map[reflect.Type]string{
	reflect.TypeFor[int](): "N", reflect.TypeFor[uint64](): "N", reflect.TypeFor[time.Duration](): "DURATION", reflect.TypeFor[time.Time](): "TIME",
}

func flagLabel(f *kong.Flag, field reflect.StructField) string {
	label := "--" + f.Name
	if !f.IsBool() {
		label += " " + cmp.Or(field.Tag.Get("placeholder"), valueNames[field.Type], "TEXT")
	}
	if f.Short != 0 {
		return "`-" + string(f.Short) + "`, `" + label + "`"
	}
	return "`" + label + "`"
}

// flagMeaning returns the help of the flag with the index i, and a sentence for each of its tags.
func flagMeaning(c *kong.Node, fields []reflect.StructField, i int) string {
	tag, text := fields[i].Tag, markdownEscapes.Replace(c.Flags[i].Help)
	if _, required := tag.Lookup("required"); required {
		text += " Required."
	}
	if fields[i].Type.Kind() == reflect.Slice {
		text += " Separate several by commas."
	}
	for _, s := range [][2]string{{"enum", "Values"}, {"default", "Default"}, {"env", "Variable"}} {
		if value := tag.Get(s[0]); value != "" {
			text += " " + s[1] + ": `" + strings.ReplaceAll(value, ",", "`, `") + "`."
		}
	}
	var excluded []string
	for j, other := range fields {
		if j != i && tag.Get("xor") != "" && other.Tag.Get("xor") == tag.Get("xor") {
			excluded = append(excluded, "`--"+c.Flags[j].Name+"`")
		}
	}
	if excluded != nil {
		text += " Not with " + strings.Join(excluded, ", ") + "."
	}
	return text
}

func argumentLabel(v *kong.Value) string {
	if v.Required {
		return "<" + v.Name + ">"
	}
	return "[<" + v.Name + ">]"
}
