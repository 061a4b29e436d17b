package reads

import (
	"context"
	"maps"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// listViews lists the views that the caller may read, inspect or operate.
func (s *Service) listViews(ctx context.Context, _ *struct{}) (*viewsOutput, error) {
	return asOneVersion(ctx, s.views, "", s.visibleViews)
}

func (s *Service) visibleViews(ctx context.Context) (*viewsOutput, error) {
	p, err := s.views.caller(ctx)
	if err != nil {
		return nil, err
	}
	entries, missing := s.allEntries(ctx)
	seesAll := p.Has(access.Read) || p.Has(access.Inspect) || p.Has(access.Operate)
	if len(missing) > 0 && !seesAll {
		missing = []string{"the views cannot be listed now"} // the reasons name views and nodes
	}
	if err := Incomplete(missing); err != nil {
		return nil, err
	}
	switch {
	case seesAll:
	case p.Restricted():
		if entries, err = s.grantedEntries(ctx, p, entries); err != nil {
			return nil, err
		}
	default:
		entries = slices.DeleteFunc(entries, func(e viewEntry) bool { return !p.Has(access.Read.Of(e.Name)) })
	}
	return &viewsOutput{Body: viewsBody{Views: entries}}, nil
}

// allEntries describes the views of all nodes. missing is that of AskHolders.
func (s *Service) allEntries(ctx context.Context) (entries []viewEntry, missing []string) {
	entries = []viewEntry{}
	for _, v := range s.views.All() {
		entry := entryOf(v)
		entry.Personal = v.Definition.FieldsOf(s.parts.Personal)
		entries = append(entries, entry)
	}
	missing = AskHolders(ctx, s.views.node, "/v1/views", func(_ []string, other *viewsBody) {
		for _, entry := range other.Views {
			if s.views.Own(entry.Name) == nil {
				entries = append(entries, entry)
			}
		}
	})
	return entries, missing
}

// grantedEntries describes the views that a restricted principal can read. It takes only the names from all. Tables,
// branches, sinks and definitions stay hidden.
func (s *Service) grantedEntries(ctx context.Context, p *access.Principal, all []viewEntry) ([]viewEntry, error) {
	entries := []viewEntry{}
	for _, e := range all {
		v := s.views.Get(e.Name)
		d, _, err := s.views.decide(ctx, p, v)
		if err != nil {
			return nil, err
		}
		grant := d.grant
		if grant == nil || v.Frozen() != nil {
			continue
		}
		entry := viewEntry{Name: e.Name, Hash: v.Definition.Hash(), Sinks: []string{}, Fields: appendFields([]fieldEntry{}, grant.Fields(v.Definition.Fields()))}
		entry.Searchable, entry.Text, entry.Meaning = v.Search != nil, e.Text, e.Meaning
		for _, l := range (&viewReader{view: v, grant: grant}).lookups() {
			entry.Lookups = append(entry.Lookups, l.Fields)
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

type viewsOutput struct {
	Body viewsBody
}

type viewsBody struct {
	Views []viewEntry `json:"views"`
}

type viewEntry struct {
	Name       string             `json:"name"`
	Hash       string             `json:"hash" doc:"Changes with the definition."`
	Root       string             `json:"root" doc:"The table that the view names with from. For a union, that of its first branch. Empty for a caller with claims."`
	Branches   []string           `json:"branches,omitempty" doc:"The branches of a union, or the schemas of the tenants. Each id begins with one of them."`
	Sinks      []string           `json:"sinks"`
	Lookups    [][]string         `json:"lookups,omitempty" doc:"The fields of each lookup."`
	Fields     []fieldEntry       `json:"fields"`
	Definition string             `json:"definition,omitempty" doc:"As YAML, without comments."`
	YAML       string             `json:"yaml,omitempty" doc:"The same definition for people: a null is left out, as in id:."`
	Personal   []string           `json:"personal,omitempty" doc:"The paths of the fields that may show personal data."`
	Searchable bool               `json:"searchable,omitempty" doc:"The view answers searches."`
	Text       bool               `json:"text,omitempty" doc:"The view has a text section, so searches take text."`
	Meaning    bool               `json:"meaning,omitempty" doc:"The view has an embedding section, so searches take meaning."`
	AsOf       *wire.FrozenStatus `json:"as_of,omitempty" doc:"Details of the moment, if the view is as of a moment."`
}

type fieldEntry struct {
	Path    string `json:"path"`
	Type    string `json:"type" doc:"The Postgres type, or object."`
	Keyword bool   `json:"keyword,omitempty" doc:"The field is a keyword, an enum or a boolean, which suits facets."`
	Many    bool   `json:"many,omitempty" doc:"The field is a list."`
}

func (s *Service) registerViews(api huma.API) {
	op := route.Get("list-views", "/v1/views", "views", "List the views")
	op.Middlewares = append(op.Middlewares, keepPrivate)
	huma.Register(api, op, s.listViews)
}

func entryOf(v *View) viewEntry {
	e := viewEntry{Name: v.Name(), Hash: v.Definition.Hash(), Root: v.Definition.Root().QualifiedName(), Fields: []fieldEntry{}}
	e.Definition, e.Searchable = v.Definition.Source(), v.Search != nil
	e.Text, e.Meaning = v.Definition.Text() != nil, v.Definition.Embedding() != nil
	e.Branches = v.Definition.Branches()
	e.YAML = yamlfile.Readable(e.Definition)
	e.Sinks = slices.Sorted(maps.Keys(v.Projectors()))
	if v.Cache != nil {
		for _, l := range v.Definition.Cache().Lookups {
			e.Lookups = append(e.Lookups, l.Fields)
		}
	}
	if f := v.Frozen(); f != nil {
		e.AsOf = new(wire.FrozenStatusOf(&f.view.Record))
	}
	e.Fields = appendFields(e.Fields, v.Definition.Fields())
	return e
}

func appendFields(dst []fieldEntry, fields []views.Field) []fieldEntry {
	for _, f := range fields {
		entry := fieldEntry{Path: f.Path, Type: f.Type.Name, Many: f.Many}
		if len(f.Children) > 0 {
			entry.Type = "object"
		} else {
			entry.Keyword = f.As == "keyword" || f.Type.Class == row.Enum || f.Type.Class == row.Bool
		}
		dst = appendFields(append(dst, entry), f.Children)
	}
	return dst
}
