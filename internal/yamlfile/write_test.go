package yamlfile

import (
	"math/rand/v2"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/test/testplan"
)

// randomScalar returns a string of up to eight pieces.
func randomScalar(random *rand.Rand, style yaml.Style, pieces ...string) *yaml.Node {
	var value strings.Builder
	for range random.IntN(9) {
		value.WriteString(pieces[random.IntN(len(pieces))])
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Style: style, Value: value.String()}
}

func mapping(style yaml.Style, value *yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.MappingNode, Style: style, Content: []*yaml.Node{{Kind: yaml.ScalarNode, Value: "key"}, value}}
}

func seeded(t *testing.T) *rand.Rand {
	return rand.New(rand.NewPCG(testplan.Seed(t), 0))
}

func TestWriteKeepsValuesOfEveryStyle(t *testing.T) {
	random := seeded(t)
	styles := []yaml.Style{0, yaml.SingleQuotedStyle, yaml.DoubleQuotedStyle, yaml.LiteralStyle, yaml.FoldedStyle, yaml.FoldedStyle | yaml.TaggedStyle}
	for range 5000 {
		list := &yaml.Node{Kind: yaml.SequenceNode}
		for range 1 + random.IntN(2) {
			list.Content = append(list.Content, randomScalar(random, styles[random.IntN(len(styles))],
				"a", "b c", "1", "\n", "\n", " ", "\t", "#", ": ", "'", `"`, `\`, "é", "\u2028", "\u0085", "\r"))
		}
		root := mapping(yaml.FlowStyle*yaml.Style(random.IntN(2)), []*yaml.Node{list, list.Content[0]}[random.IntN(2)])
		text, err := Write(root)
		if err != nil {
			t.Fatalf("%q: %v", list.Content[0].Value, err)
		}
		read, err := decode(text)
		if err != nil || !sameValues(root, read) {
			t.Fatalf("%q is written as %q: %v", list.Content[0].Value, text, err)
		}
		if again, err := Write(read); err != nil || string(again) != string(text) {
			t.Fatalf("%q is written again as %q: %v", text, again, err)
		}
		if Repair(text) != nil {
			t.Fatalf("%q is repaired", text)
		}
	}
}

func TestWriteKeepsTimesInFlowCollections(t *testing.T) {
	root, err := decode([]byte("{at: 2026-01-01T10:00:00Z}"))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := Write(root); err != nil || string(text) != "at: 2026-01-01T10:00:00Z\n" {
		t.Errorf("%q, %v", text, err)
	}
}

func TestRepairFindsWhatTheEncoderWasGiven(t *testing.T) {
	random, repaired := seeded(t), 0
	for range 5000 {
		root := mapping(0, mapping(0, randomScalar(random, yaml.FoldedStyle, "a", "b > c", "\n", "\n", "\n  d", " e")))
		text, err := encode(root)
		if err != nil {
			t.Fatal(err)
		}
		read := Repair(text)
		if read != nil {
			repaired++
		} else if read, err = decode(text); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if !sameValues(root, read) {
			t.Fatalf("%q is written as %q, and read as %q", root.Content[1].Content[1].Value, text, read.Content[1].Content[1].Value)
		}
	}
	if repaired == 0 {
		t.Error("the encoder writes folded scalars correctly now; Repair must not change its texts")
	}
}
