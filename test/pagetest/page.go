package pagetest

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Page is a Markdown file with its fenced blocks.
type Page struct {
	Path     string
	Example  bool     // the first line is the marker
	After    string   // the page that runs first, relative to this one
	Folder   string   // whose files the page begins with, relative to the page
	Services []string // the servers that it needs besides Postgres
	Blocks   []Block

	lines []string
}

// Block is a fenced block of a page.
type Block struct {
	Line       int // of the opening fence, from 1
	Language   string
	Text       string // without the fences and their indentation
	Title      string // the file that the block writes
	Append     bool
	As         string // the kind of a YAML block
	Invalid    bool   // the YAML has a mistake on purpose
	Background string // the name of the other terminal
	Retry      bool
	Exit       int    // of the last command
	Steps      []Step // of a console block

	indent string
}

var (
	marker  = regexp.MustCompile(`^<!-- example( .*)? -->$`)
	fence   = regexp.MustCompile("^( *)(`{3,})([^`]*)$")
	option  = regexp.MustCompile(`([^\s=]+)(?:=(?:"([^"]*)"|(\S*)))?`)
	notRun  = regexp.MustCompile(`<!-- not run: \S.* -->$`)
	scripts = []string{"sh", "bash", "shell"}
)

// Read reads and parses a page.
func Read(path string) (*Page, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, string(text))
}

// Files returns the files that the page's blocks write, by their titles.
func (p *Page) Files() map[string]string {
	files := map[string]string{}
	for _, b := range p.Blocks {
		if b.Append {
			files[b.Title] += b.Text
		} else if b.Title != "" {
			files[b.Title] = b.Text
		}
	}
	return files
}

// Parse parses the text of a page. The error lists every mistake with its line.
func Parse(path, text string) (*Page, error) {
	p := &Page{Path: path, lines: strings.Split(text, "\n")}
	var problems []error
	report := func(line int, err error) {
		if err != nil {
			problems = append(problems, fmt.Errorf("%s:%d: %w", path, line, err))
		}
	}
	report(1, p.parseMarker())
	for i := 0; i < len(p.lines); i++ {
		if strings.HasPrefix(p.lines[i], "<!-- example") && (i > 0 || !p.Example) {
			report(i+1, errors.New("the marker must be the first line, and have the form <!-- example OPTIONS -->"))
		}
		open := fence.FindStringSubmatch(p.lines[i])
		if open == nil {
			continue
		}
		length := slices.IndexFunc(p.lines[i+1:], func(line string) bool { return strings.TrimSpace(line) == open[2] })
		if length < 0 {
			report(i+1, errors.New("the block has no closing fence"))
			break
		}
		b := Block{Line: i + 1, indent: open[1]}
		report(b.Line, b.parse(open[3], p.lines[i+1:i+1+length]))
		if p.Example {
			report(b.Line, b.checkIntroduction(paragraphBefore(p.lines[:i])))
		}
		p.Blocks = append(p.Blocks, b)
		i += length + 1
	}
	return p, errors.Join(problems...)
}

func (p *Page) parseMarker() error {
	found := marker.FindStringSubmatch(p.lines[0])
	if found == nil {
		return nil
	}
	p.Example = true
	for _, o := range option.FindAllStringSubmatch(found[1], -1) {
		switch value := o[2] + o[3]; o[1] {
		case "after":
			p.After = value
		case "folder":
			p.Folder = value
		case "services":
			p.Services = strings.Split(value, ",")
		default:
			return fmt.Errorf("unknown option %q; the marker has after, folder and services", o[1])
		}
	}
	for _, service := range p.Services {
		if service != "redis" && service != "elasticsearch" && service != "meilisearch" && service != "embedder" {
			return fmt.Errorf("unknown service %q; there are redis, elasticsearch, meilisearch and embedder", service)
		}
	}
	return nil
}

// parse fills the block from the text after its opening fence and from its lines.
func (b *Block) parse(info string, indented []string) (err error) {
	var lines []string
	for _, line := range indented {
		line = strings.TrimPrefix(line, b.indent)
		lines = append(lines, line)
		b.Text += line + "\n"
	}
	b.Language, info, _ = strings.Cut(strings.TrimSpace(info), " ")
	for _, o := range option.FindAllStringSubmatch(info, -1) {
		if err := b.setOption(o[1], o[2]+o[3]); err != nil {
			return err
		}
	}
	switch {
	case b.Append && b.Title == "":
		return errors.New("append needs a title")
	case b.Background != "" && b.Retry:
		return errors.New("a background block cannot have retry")
	case b.Language == "console":
		b.Steps, err = parseSteps(lines, b.Line+1, b.Background != "")
	}
	return err
}

func (b *Block) setOption(name, value string) (err error) {
	switch console := b.Language == "console"; {
	case name == "title" && !console:
		b.Title = value
	case name == "append" && !console:
		b.Append = true
	case name == "as" && !console:
		b.As = value
	case name == "invalid" && !console:
		b.Invalid = true
	case name == "retry" && console:
		b.Retry = true
	case name == "background" && console && value != "":
		b.Background = value
	case name == "exit" && console:
		b.Exit, err = strconv.Atoi(value)
	default:
		return fmt.Errorf("a block of %s has no option %q", b.Language, name)
	}
	return err
}

// checkIntroduction checks the paragraph before a block of an example page.
func (b *Block) checkIntroduction(paragraph string) error {
	switch {
	case b.Title != "" && !strings.Contains(paragraph, "`"+b.Title+"`"):
		return fmt.Errorf("the paragraph before the block must name `%s`, because readers do not see the title", b.Title)
	case b.Title == "" && slices.Contains(scripts, b.Language) && !notRun.MatchString(paragraph):
		return errors.New("the block is not run: make it a console block, or write <!-- not run: REASON --> before it")
	}
	return nil
}

// paragraphBefore returns the last paragraph of the lines.
func paragraphBefore(lines []string) string {
	paragraphs := strings.Split(strings.TrimSpace(strings.Join(lines, "\n")), "\n\n")
	return paragraphs[len(paragraphs)-1]
}
