// Package command reads command lines into structs, by the tags of their fields, and prints help.
//
// A field with the tag cmd:"" is a command, or a group if its own fields have that tag. The other fields of a command
// are its flags, and its arguments in their order. Embedded structs add their fields.
//
//	cmd, arg             a command, an argument
//	help                 what the help says of it; a method Help() string of a group replaces it
//	group                the heading under which the help lists a command; headings keep the order of the fields
//	name                 the name; default: the field's, as in dry-run
//	short                a letter, for -c
//	default              the value when none is given; for lists with commas
//	env                  a variable that replaces the default
//	placeholder          stands for the value in the help
//	required, optional   flags are optional and arguments are required, unless these say otherwise
//	nonempty             an empty word is refused, as it comes from an unset variable of the shell
//	enum                 the only values, with commas
//	xor                  at most one flag with the same word can be given
//	type:"path"          a file: ~/ is the home folder, and the path becomes absolute
//
// A library would find methods by their names. The linker then keeps every method of the program, which makes it a
// fifth larger.
package command

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Command is a command, a group of commands, or the program itself.
type Command struct {
	Name, Help string
	Flags      []*Field
	Arguments  []*Field
	Commands   []*Command

	heading string // the tag group
	parent  *Command
	value   reflect.Value // the struct
}

// Field is a flag or an argument.
type Field struct {
	Name, Help string
	Short      string // a letter; "" if it has none

	value       reflect.Value
	placeholder string
	fallback    string // the default
	env         string
	required    bool
	nonempty    bool
	path        bool
	enum        []string
	xor         string
	given       bool // on the command line
}

// New returns the program whose commands are the fields of the struct that root points to. It panics if a field has a
// type that the package cannot read.
func New(name, help string, root any) *Command {
	c := &Command{Name: name, Help: help, value: reflect.ValueOf(root).Elem()}
	c.add(c.value)
	return c
}

// add adds the fields of a struct.
func (c *Command) add(from reflect.Value) {
	for i := range from.NumField() {
		f, value := from.Type().Field(i), from.Field(i)
		_, isCommand := f.Tag.Lookup("cmd")
		switch {
		case isCommand:
			child := &Command{Name: nameOf(f), Help: f.Tag.Get("help"), heading: f.Tag.Get("group"), parent: c, value: value}
			if long, ok := value.Interface().(interface{ Help() string }); ok {
				child.Help = long.Help()
			}
			child.add(value)
			c.Commands = append(c.Commands, child)
		case f.Anonymous:
			c.add(value)
		case f.IsExported():
			c.addField(f, value)
		}
	}
}

func (c *Command) addField(f reflect.StructField, value reflect.Value) {
	if !readable(value) {
		panic(fmt.Sprintf("command %s: field %s has type %s, which no word can be read as", c.Path(), f.Name, f.Type))
	}
	_, isArgument := f.Tag.Lookup("arg")
	_, optional := f.Tag.Lookup("optional")
	_, required := f.Tag.Lookup("required")
	_, nonempty := f.Tag.Lookup("nonempty")
	field := &Field{
		Name: nameOf(f), Help: f.Tag.Get("help"), Short: f.Tag.Get("short"), value: value, placeholder: f.Tag.Get("placeholder"),
		fallback: f.Tag.Get("default"), env: f.Tag.Get("env"), required: required || isArgument && !optional, path: f.Tag.Get("type") == "path",
		xor: f.Tag.Get("xor"), nonempty: nonempty,
	}
	if enum := f.Tag.Get("enum"); enum != "" {
		field.enum = strings.Split(enum, ",")
	}
	if isArgument {
		c.Arguments = append(c.Arguments, field)
	} else {
		c.Flags = append(c.Flags, field)
	}
}

// nameOf returns the name that users write: DryRun is dry-run, and CorrelationID is correlation-id.
func nameOf(f reflect.StructField) string {
	if name := f.Tag.Get("name"); name != "" {
		return name
	}
	var b strings.Builder
	for i, r := range f.Name {
		next, _ := utf8.DecodeRuneInString(f.Name[i+utf8.RuneLen(r):])
		before, _ := utf8.DecodeLastRuneInString(f.Name[:i])
		if i > 0 && unicode.IsUpper(r) && (!unicode.IsUpper(before) || unicode.IsLower(next)) {
			b.WriteByte('-')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// Path returns the command's full name, beginning with the program's.
func (c *Command) Path() string {
	if c.parent == nil {
		return c.Name
	}
	return c.parent.Path() + " " + c.Name
}

// Value returns a pointer to the command's struct.
func (c *Command) Value() any { return c.value.Addr().Interface() }

// Flag returns the value of a flag, or nil if the command has no such flag.
func (c *Command) Flag(name string) any {
	i := slices.IndexFunc(c.Flags, func(f *Field) bool { return f.Name == name })
	if i < 0 {
		return nil
	}
	return c.Flags[i].value.Interface()
}

// IsBool reports whether a flag needs no value.
func (f *Field) IsBool() bool { return f.value.Kind() == reflect.Bool }

// Usage returns an argument as the help shows it.
func (f *Field) Usage() string {
	if f.required {
		return "<" + f.Name + ">"
	}
	return "[<" + f.Name + ">]"
}
