package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/suggest"
)

// ErrHelp is returned by Parse if the command line asks for help.
var ErrHelp = errors.New("help is asked for")

// Parse reads the words after the program's name and returns the command that they name. The command's struct then has
// the values of flags and arguments. With an error, Parse returns the command that was found so far.
func (c *Command) Parse(words []string) (*Command, error) {
	p := parser{at: c, words: words}
	if err := p.enter(c); err != nil {
		return c, err
	}
	for len(p.words) > 0 {
		if err := p.next(); err != nil {
			return p.at, err
		}
	}
	return p.at, p.complete()
}

// Wrapper is a command whose argument is the command line of another program.
type Wrapper interface {
	// Wrap gets the first argument and all later words as they are, also those with commas or the form of flags.
	Wrap(words []string)
}

type parser struct {
	at        *Command
	words     []string // not read yet
	plain     bool     // after --: no word is a flag
	arguments int      // number of arguments that were read
}

func (p *parser) enter(c *Command) error {
	p.at = c
	for _, f := range slices.Concat(c.Flags, c.Arguments) {
		if err := f.reset(); err != nil {
			return fmt.Errorf("--%s: %w", f.Name, err)
		}
	}
	return nil
}

// next reads a word, and its value if it is a flag.
func (p *parser) next() error {
	word := p.words[0]
	p.words = p.words[1:]
	switch {
	case p.plain || !isFlag(word):
		return p.word(word)
	case word == "--":
		p.plain = true
		return nil
	case strings.HasPrefix(word, "--"):
		name, value, hasValue := strings.Cut(word[2:], "=")
		return p.long(name, value, hasValue)
	}
	return p.short(word[1:])
}

func isFlag(word string) bool { return len(word) > 1 && word[0] == '-' }

// word reads the name of a command, or an argument.
func (p *parser) word(word string) error {
	if len(p.at.Commands) > 0 {
		for _, c := range p.at.Commands {
			if c.Name == word {
				return p.enter(c)
			}
		}
		return fmt.Errorf("there is no command %q%s", word, suggest.Hint(word, names(p.at.Commands)))
	}
	if last := len(p.at.Arguments) - 1; last >= 0 && p.arguments > last && p.at.Arguments[last].isList() {
		p.arguments = last // takes all further words
	}
	if p.arguments == len(p.at.Arguments) {
		return fmt.Errorf("unexpected argument %q", word)
	}
	f := p.at.Arguments[p.arguments]
	p.arguments++
	if wrapper, ok := p.at.Value().(Wrapper); ok {
		wrapper.Wrap(append([]string{word}, p.words...))
		p.words = nil
		return nil
	}
	if err := f.read(word); err != nil {
		return fmt.Errorf("<%s>: %w", f.Name, err)
	}
	return nil
}

func names(list []*Command) (all []string) {
	for _, c := range list {
		all = append(all, c.Name)
	}
	return all
}

// long reads --name, --name=value or --name value.
func (p *parser) long(name, value string, hasValue bool) error {
	if name == "help" {
		return ErrHelp
	}
	i := slices.IndexFunc(p.at.Flags, func(f *Field) bool { return f.Name == name })
	if i < 0 {
		known := []string{"--help"}
		for _, f := range p.at.Flags {
			known = append(known, "--"+f.Name)
		}
		return fmt.Errorf("unknown flag --%s%s", name, suggest.Hint("--"+name, known))
	}
	return p.flag(p.at.Flags[i], "--"+name, value, hasValue)
}

// short reads letters: -y, -yv, -c FILE, -cFILE or -c=FILE.
func (p *parser) short(letters string) error {
	for letters != "" {
		letter := letters[:1]
		letters = letters[1:]
		if letter == "h" {
			return ErrHelp
		}
		i := slices.IndexFunc(p.at.Flags, func(f *Field) bool { return f.Short == letter })
		if i < 0 {
			return fmt.Errorf("unknown flag -%s", letter)
		}
		if f := p.at.Flags[i]; !f.IsBool() {
			return p.flag(f, "-"+letter, strings.TrimPrefix(letters, "="), letters != "")
		} else if err := p.flag(f, "-"+letter, "", false); err != nil {
			return err
		}
	}
	return nil
}

// flag sets the value of a flag. The value is the next word, unless it follows the name directly.
func (p *parser) flag(f *Field, name, value string, hasValue bool) error {
	switch {
	case hasValue:
	case f.IsBool():
		value = "true"
	case len(p.words) == 0:
		return fmt.Errorf("%s needs a value", name)
	case isFlag(p.words[0]):
		return fmt.Errorf("%s needs a value; if %q is meant, write: %s=%s", name, p.words[0], name, p.words[0])
	default:
		value, p.words = p.words[0], p.words[1:]
	}
	if err := f.read(value); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// complete returns an error for missing flags and arguments, and for flags that exclude each other.
func (p *parser) complete() error {
	c := p.at
	if len(c.Commands) > 0 {
		return fmt.Errorf("expected a command: %s", strings.Join(names(c.Commands), ", "))
	}
	var errs []error
	var missing []string
	for _, f := range c.Arguments[p.arguments:] {
		if f.required {
			missing = append(missing, "<"+f.Name+">")
		}
	}
	if len(missing) > 0 {
		errs = append(errs, fmt.Errorf("expected %s", strings.Join(missing, " ")))
	}
	missing = nil
	chosen := map[string]string{}
	for _, f := range c.Flags {
		if f.required && f.value.IsZero() {
			missing = append(missing, f.usage())
		}
		if f.xor == "" || !f.given {
			continue
		}
		if other := chosen[f.xor]; other != "" {
			errs = append(errs, fmt.Errorf("--%s and --%s exclude each other", other, f.Name))
		}
		chosen[f.xor] = f.Name
	}
	if len(missing) > 0 {
		errs = append(errs, fmt.Errorf("missing flags: %s", strings.Join(missing, ", ")))
	}
	return errors.Join(errs...)
}
