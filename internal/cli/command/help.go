package command

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	width  = 80 // of a line
	gap    = 4  // between the columns
	column = 40 // the widest name with its text on the same line
)

// PrintHelp prints what the command does, and its flags, arguments and commands.
func (c *Command) PrintHelp(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s\n\n%s\n", c.usage(), wrap(c.Help, width, ""))
	if len(c.Arguments) > 0 {
		var rows [][2]string
		for _, f := range c.Arguments {
			rows = append(rows, [2]string{f.Usage(), f.Help})
		}
		b.WriteString("\nArguments:\n" + table(rows))
	}
	rows := [][2]string{{"-h, --help", "Show this help."}}
	for _, f := range c.Flags {
		rows = append(rows, [2]string{f.label(), f.described()})
	}
	b.WriteString("\nFlags:\n" + table(rows))
	if len(c.Commands) > 0 {
		fmt.Fprintf(&b, "\nCommands:\n%s\nRun \"%s <command> --help\" for more information on a command.\n", c.commandList(c.Sections()), c.Path())
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// PrintOverview prints the first paragraph of a group's help, and the commands of its first section.
func (c *Command) PrintOverview(w io.Writer) error {
	intro, _, _ := strings.Cut(c.Help, "\n\n")
	_, err := fmt.Fprintf(w, "Usage: %s\n\n%s\n%s", c.usage(), wrap(intro, width, ""), c.commandList(c.Sections()[:1]))
	return err
}

// Section is the commands that the help lists under one heading.
type Section struct {
	Heading  string     // "" for commands without the tag group
	Commands []*Command // only commands that can be run
}

// Sections returns all commands below c by their headings.
func (c *Command) Sections() (sections []Section) {
	for _, child := range c.Commands {
		i := slices.IndexFunc(sections, func(s Section) bool { return s.Heading == child.heading })
		if i < 0 {
			i, sections = len(sections), append(sections, Section{Heading: child.heading})
		}
		sections[i].Commands = append(sections[i].Commands, child.leaves()...)
	}
	return sections
}

// leaves returns the commands of a group, or the command itself.
func (c *Command) leaves() (all []*Command) {
	if len(c.Commands) == 0 {
		return []*Command{c}
	}
	for _, child := range c.Commands {
		all = append(all, child.leaves()...)
	}
	return all
}

// commandList returns a table for each section. A command in a group has the group's name before its own.
func (c *Command) commandList(sections []Section) string {
	var b strings.Builder
	for _, section := range sections {
		if section.Heading != "" {
			b.WriteString("\n" + section.Heading + "\n")
		}
		var rows [][2]string
		for _, leaf := range section.Commands {
			rows = append(rows, [2]string{strings.TrimPrefix(leaf.Path(), c.Path()+" "), leaf.Help})
		}
		b.WriteString(table(rows))
	}
	return b.String()
}

func (c *Command) usage() string {
	words := []string{c.Path()}
	for _, f := range c.Flags {
		if f.required {
			words = append(words, f.usage())
		}
	}
	optional := 0
	for _, f := range c.Arguments {
		word := f.Usage()
		if !f.required { // [<from> [<to>]]: the second can be given only after the first
			word = strings.TrimSuffix(word, "]")
			optional++
		}
		words = append(words, word)
	}
	words[len(words)-1] += strings.Repeat("]", optional)
	if len(c.Commands) > 0 {
		words = append(words, "<command>")
	}
	if len(c.Flags) > 0 {
		words = append(words, "[flags]")
	}
	return strings.Join(words, " ")
}

// usage returns a flag with a placeholder for its value: --config=FILE.
func (f *Field) usage() string {
	if f.IsBool() {
		return "--" + f.Name
	}
	value := f.placeholder
	if value == "" {
		value = f.fallback
	}
	if value == "" {
		value = f.typeName()
	}
	return "--" + f.Name + "=" + value
}

func (f *Field) typeName() string {
	switch f.value.Interface().(type) {
	case int, uint64:
		return "N"
	case time.Duration:
		return "DURATION"
	case time.Time:
		return "TIME"
	}
	return "TEXT"
}

func (f *Field) label() string {
	if f.Short != "" {
		return "-" + f.Short + ", " + f.usage()
	}
	return "    " + f.usage()
}

func (f *Field) described() string {
	text := f.Help
	if f.isList() {
		text += " Separate several by commas."
	}
	if f.env != "" {
		text = strings.TrimSuffix(text, ".") + " ($" + f.env + ")."
	}
	return text
}

// table returns names with their descriptions beside them.
func table(rows [][2]string) string {
	left := 0
	for _, row := range rows {
		if n := utf8.RuneCountInString(row[0]); n <= column {
			left = max(left, n)
		}
	}
	indent := strings.Repeat(" ", 2+left+gap)
	var b strings.Builder
	for _, row := range rows {
		between := "\n" + indent
		if n := utf8.RuneCountInString(row[0]); n <= left {
			between = strings.Repeat(" ", left-n+gap)
		}
		text := wrap(row[1], width-len(indent), indent)
		b.WriteString(strings.TrimRight("  "+row[0]+between+text, " \n") + "\n")
	}
	return b.String()
}

// wrap breaks paragraphs into lines of at most width characters where words allow it. All lines but the first begin
// with indent.
func wrap(text string, width int, indent string) string {
	var lines []string
	for paragraph := range strings.SplitSeq(text, "\n") {
		line, length := "", 0
		for _, word := range strings.Fields(paragraph) {
			n := utf8.RuneCountInString(word)
			if length > 0 && length+1+n > width {
				lines = append(lines, line)
				line, length = "", 0
			}
			if length > 0 {
				line += " "
				length++
			}
			line += word
			length += n
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n"+indent)
}
