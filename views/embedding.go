package views

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views/embedding"
)

// embeddingDef is the embedding section.
type embeddingDef struct {
	line         int
	documentLine int
	settings     embedding.Settings
}

// Embedding returns how the vectors of documents are computed; nil if the view has no embedding section.
func (v *View) Embedding() *embedding.Settings { return v.embedding }

// Embedder returns the name of the embedder and the line of the embedding section; "" if the view names none.
func (d *Definition) Embedder() (name string, line int) {
	if d.embedding == nil {
		return "", 0
	}
	return d.embedding.settings.Embedder, d.embedding.line
}

// UseModel adds the model and the dimensions of the view's embedder to the embedding section, unless that has its own.
// It must be called before Compile. Source and Text then have both, so a generation keeps its model.
func (d *Definition) UseModel(model string, dimensions int) {
	if d.embedding == nil {
		return
	}
	add := func(key, tag, value string) {
		d.node = withSection(d.node, "embedding", func(section *yaml.Node) *yaml.Node {
			longer := *section
			longer.Content = slices.Concat(section.Content, []*yaml.Node{
				{Kind: yaml.ScalarNode, Tag: "!!str", Value: key}, {Kind: yaml.ScalarNode, Tag: tag, Value: value},
			})
			return &longer
		})
	}
	s := &d.embedding.settings
	if s.Model == "" {
		s.Model = model
		add("model", "!!str", model)
	}
	if s.Dimensions == 0 {
		s.Dimensions = dimensions
		add("dimensions", "!!int", strconv.Itoa(dimensions))
	}
}

var embeddingKeys = []string{"embedder", "document", "query", "max_bytes", "min_similarity", "model", "dimensions"}

// embeddingSection reads the embedding section.
func (p *parser) embeddingSection(def *Definition, key, n *yaml.Node) {
	e := &embeddingDef{line: key.Line, settings: embedding.Settings{Query: embedding.QueryText, MaxBytes: embedding.MaxBytesDefault}}
	before, s := len(p.Problems), &e.settings
	found := p.Pairs(n, "embedding", embeddingKeys, func(key, value *yaml.Node) {
		what := "embedding." + key.Value
		switch key.Value {
		case "embedder":
			s.Embedder = p.text(value, what).text
		case "document":
			s.Document, e.documentLine = p.template(value, what, "{name}: {description}"), value.Line
			if _, err := embedding.ParseTemplate(s.Document, 0); err != nil && s.Document != "" {
				p.fail(value, "%s: %v", what, err)
			}
		case "query":
			if s.Query = p.template(value, what, "query: {text}"); s.Query != "" && !strings.Contains(s.Query, embedding.QueryText) {
				p.fail(value, "%s must contain %s, which stands for what was typed", what, embedding.QueryText)
			}
		case "max_bytes":
			s.MaxBytes = p.whole(value, what, embedding.MaxBytesMax)
		case "min_similarity":
			def.tuning.MinSimilarity = p.similarity(value)
		case "model":
			s.Model = p.text(value, what).text
		case "dimensions":
			s.Dimensions = p.whole(value, what, embedding.DimensionsMax)
		}
	})
	for _, needed := range []string{"embedder", "document"} {
		if n.Kind == yaml.MappingNode && !found[needed] && !intended(n, needed, embeddingKeys) {
			p.Addf(key.Line, "embedding has no %s; write embedding: {embedder: NAME, document: \"{name}\"}", needed)
		}
	}
	if len(p.Problems) == before {
		def.embedding = e
	}
}

// template reads a text with braces. Without quotes, YAML reads {name} as a mapping.
func (p *parser) template(n *yaml.Node, what, example string) string {
	if !yamlfile.IsText(n) {
		p.fail(n, "%s must be a text in quotes, such as %q", what, example)
		return ""
	}
	return n.Value
}

func (p *parser) similarity(n *yaml.Node) float64 {
	value, err := strconv.ParseFloat(n.Value, 64)
	if n.Kind != yaml.ScalarNode || err != nil || !(value >= 0 && value < 1) {
		p.fail(n, "embedding.min_similarity must be a number from 0 to below 1")
		return 0
	}
	return value
}

// embedding compiles the embedding section.
func (c *compiler) embedding(def *embeddingDef) {
	settings := def.settings
	if c.def.text == nil {
		c.failf(def.line, "embedding needs a text section, because a search by meaning also uses words; add text: {}")
	}
	if settings.Model == "" || settings.Dimensions == 0 {
		c.failf(def.line, "embedding: the configuration has no embedder %q with a model and dimensions; see embedders", settings.Embedder)
	}
	for _, path := range settings.Template().Paths() {
		f := c.scalarField("embedding.document", word{path, def.documentLine})
		if f == nil {
			continue
		}
		if t := f.Type.Element(); slices.Contains([]row.Class{row.HStore, row.Geometry, row.Vector, row.Bytea}, t.Class) {
			c.failf(def.documentLine, "embedding.document: %q is of the type %s, which has no text; convert it with cel, or leave it out", path, t.Name)
		}
	}
	c.made.embedding = &settings
}

// embedding adds the embedding section.
func (o *outliner) embedding(s *embedding.Settings) {
	o.add("embedding.embedder", s.Embedder)
	o.add("embedding.model", s.Model)
	o.add("embedding.dimensions", strconv.Itoa(s.Dimensions))
	o.add("embedding.document", strconv.Quote(s.Document))
	o.add("embedding.query", strconv.Quote(s.Query))
	o.add("embedding.max_bytes", strconv.Itoa(s.MaxBytes))
}
