package cdc

import (
	"context"
	"slices"
)

// PreflightTables checks whether tables can be captured, before they are added to a source that is being captured. It
// does not check whether the publication has them; PlanPublication does. It changes nothing. used is as for Preflight.
func PreflightTables(ctx context.Context, cfg Config, tables []string, used ...string) (*Report, error) {
	cfg.Tables = tables
	p := &preflight{needsServer: true}
	return p.run(ctx, cfg, used, p.role, p.tables, p.keysCaptured, p.keysPublic, p.publishedWhole)
}

// keysCaptured checks that no table lacks a key because a column of it is excluded.
func (p *preflight) keysCaptured(context.Context) error {
	for _, s := range p.Tables {
		if why := ExcludedKey(s); why != "" && !p.Has("table-key") {
			p.block("exclude-key", why, "-- give the table another key, or take the table out of source.tables")
		}
	}
	return nil
}

// keysPublic checks that no table would be added to the publication whose key has a secret; see Config.SecretKey.
func (p *preflight) keysPublic(ctx context.Context) error {
	for _, s := range p.Tables {
		if why := p.cfg.secretKeyProblem(s); why != "" {
			found, err := readPublication(ctx, p.conn, p.cfg.Publication)
			if err != nil {
				return err
			}
			if found == nil || !slices.Contains(found.tables, s.OID) {
				p.block("secret-key", why, reviewKey+"; otherwise take the table out of source.tables")
			}
		}
	}
	return nil
}

// publishedWhole checks that the publication sends all changes of the tables that are in it, or will be.
func (p *preflight) publishedWhole(ctx context.Context) error {
	found, err := readPublication(ctx, p.conn, p.cfg.Publication)
	if err != nil || found == nil {
		return err
	}
	p.publicationSettings(found)
	return nil
}
