package httpapi

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/httpapi/access"
)

// listViews lists the views that the caller may read, inspect or operate.
func (s *Server) listViews(ctx context.Context, _ *struct{}) (*viewsOutput, error) {
	return asOneVersion(ctx, s.views, "", s.visibleViews)
}

func (s *Server) visibleViews(ctx context.Context) (*viewsOutput, error) {
	p, err := s.views.caller(ctx)
	if err != nil {
		return nil, err
	}
	entries, missing := s.allEntries(ctx)
	seesAll := p.Has(access.Read) || p.Has(access.Inspect) || p.Has(access.Operate)
	if len(missing) > 0 && !seesAll {
		missing = []string{"the views cannot be listed now"} // the reasons name views and nodes
	}
	if err := incomplete(missing); err != nil {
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

// allEntries describes the views of all nodes. missing is that of askHolders.
func (s *Server) allEntries(ctx context.Context) (entries []viewEntry, missing []string) {
	entries = []viewEntry{}
	for _, v := range s.views.all() {
		entry := entryOf(v)
		entry.Personal = v.Definition.FieldsOf(s.personal)
		entries = append(entries, entry)
	}
	missing = askHolders(ctx, s.node, "/v1/views", func(_ []string, other *viewsBody) {
		for _, entry := range other.Views {
			if s.views.own(entry.Name) == nil {
				entries = append(entries, entry)
			}
		}
	})
	return entries, missing
}

// grantedEntries describes the views that a restricted principal can read. It takes only the names from all. Tables,
// branches, sinks and definitions stay hidden.
func (s *Server) grantedEntries(ctx context.Context, p *access.Principal, all []viewEntry) ([]viewEntry, error) {
	entries := []viewEntry{}
	for _, e := range all {
		v := s.views.get(e.Name)
		d, _, err := s.views.decide(ctx, p, v)
		if err != nil {
			return nil, err
		}
		grant := d.grant
		if grant == nil || v.frozen() != nil {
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
