package views

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views/words"
)

// Tuning has the settings of the sections text and embedding that concern only queries. Like rules, they are not part
// of a view's Hash, Source or Outline, so a change builds no generation.
type Tuning struct {
	// Synonyms are groups of words and phrases that find each other.
	Synonyms [][]string
	// SharedStatistics lets the searches of end users depend on the documents of others.
	SharedStatistics bool
	// Boost is the path of the number that multiplies the scores of typed texts, unless a search names another; "" is none.
	Boost string
	// MinSimilarity is the least cosine similarity of a document that is found by meaning; 0 is no limit.
	MinSimilarity float64
}

// tuningKeys has the keys of Tuning, by section.
var tuningKeys = map[string][]string{"text": {"synonyms", "shared_statistics", "boost"}, "embedding": {"min_similarity"}}

// Tuning returns the settings that concern only queries.
func (d *Definition) Tuning() Tuning { return d.tuning }

// Outline lists the statements of the settings, as View.Outline does for the rest of a definition. A group of synonyms
// is named by its first entry.
func (t Tuning) Outline() []Line {
	o, groups := outliner{}, map[string]int{}
	for _, group := range t.Synonyms {
		path := "text.synonyms." + group[0]
		if groups[group[0]]++; groups[group[0]] > 1 {
			path += " (" + strconv.Itoa(groups[group[0]]) + ")"
		}
		o.add(path, strings.Join(group[1:], ", "))
	}
	if t.SharedStatistics {
		o.add("text.shared_statistics", "true")
	}
	if t.Boost != "" {
		o.add("text.boost", t.Boost)
	}
	if t.MinSimilarity != 0 {
		o.add("embedding.min_similarity", strconv.FormatFloat(t.MinSimilarity, 'g', -1, 64))
	}
	return o.lines
}

// withoutTuning returns a view's mapping without the keys of Tuning. It does not change n.
func withoutTuning(n *yaml.Node) *yaml.Node {
	for section, keys := range tuningKeys {
		n = withSection(n, section, func(content *yaml.Node) *yaml.Node {
			rest := &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Content: content.Content}
			for _, key := range keys {
				rest = withoutKey(rest, key)
			}
			return rest
		})
	}
	return n
}

// withSection returns a mapping in which the value of a key is changed. It does not change n.
func withSection(n *yaml.Node, key string, change func(value *yaml.Node) *yaml.Node) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			changed := *n
			changed.Content = slices.Clone(n.Content)
			changed.Content[i+1] = change(yamlfile.Resolve(n.Content[i+1]))
			return &changed
		}
	}
	return n
}

// Limits of synonyms.
const (
	synonymGroupsMax  = 2000
	synonymEntriesMax = 32 // of a group
	synonymWordsMax   = 8  // of an entry
	synonymBytesMax   = 128 << 10
)

// synonyms reads a list of groups.
func (p *parser) synonyms(n *yaml.Node) (groups [][]string) {
	const form = "text.synonyms must be a list of groups, such as [[sofa, couch], [tv, television set]]"
	if n.Kind != yaml.SequenceNode {
		p.fail(n, form)
		return nil
	}
	size := 0
	for _, group := range yamlfile.Items(n) {
		if group.Kind != yaml.SequenceNode {
			p.fail(group, form)
			return nil
		}
		if len(group.Content) < 2 || len(group.Content) > synonymEntriesMax {
			p.fail(group, "text.synonyms: a group must have 2 to %d words or phrases, and has %d", synonymEntriesMax, len(group.Content))
			continue
		}
		entries := p.synonymGroup(group)
		groups, size = append(groups, entries), size+len(strings.Join(entries, ", "))
	}
	if len(groups) > synonymGroupsMax || size > synonymBytesMax {
		p.fail(n, "text.synonyms has %d groups with %d bytes; at most %d groups with %d bytes are allowed",
			len(groups), size, synonymGroupsMax, synonymBytesMax)
	}
	return groups
}

func (p *parser) synonymGroup(group *yaml.Node) (entries []string) {
	for _, entry := range yamlfile.Items(group) {
		switch words := words.Count(entry.Value); {
		case !yamlfile.IsText(entry):
			p.fail(entry, "a synonym must be a word or a phrase; put a word such as null in quotes")
		case words == 0 && entry.Value != "&" || words > synonymWordsMax:
			p.fail(entry, "text.synonyms: %.64q has %d words, want 1 to %d", entry.Value, words, synonymWordsMax)
		case letterWithSigns.MatchString(entry.Value):
			p.fail(entry, "text.synonyms: signs are not part of words, so %.64q would find every %q; leave it out", entry.Value, entry.Value[:1])
		}
		entries = append(entries, entry.Value)
	}
	return entries
}

// letterWithSigns matches names such as C++ and C#.
var letterWithSigns = regexp.MustCompile(`^[A-Za-z][+#]+$`)
