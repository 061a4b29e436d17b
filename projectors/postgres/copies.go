package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// thisHome identifies the database in a statement on _generations. A standby, a base backup and pg_upgrade keep both
// numbers. A dump and CREATE DATABASE … TEMPLATE do not.
const thisHome = `concat_ws(' ', (SELECT d.oid FROM pg_catalog.pg_database d WHERE d.datname = current_database()), tableoid)`

// withHome returns the SQL of a checkpoint whose home is this database.
func withHome(checkpoint string) string {
	return `(` + checkpoint + `::jsonb || jsonb_build_object('home', ` + thisHome + `))::json`
}

// recordHome makes this database the home of the live generation, unless owned returns an error for it. An idle view
// needs that, because it saves no checkpoint.
func (s *Store) recordHome(ctx context.Context, owned func(live sink.Info) error) error {
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	table := s.client.table(generationsTable)
	var identity string
	var live sink.Info
	exists, err := s.client.exists(ctx, s.client.pool)
	if err != nil || !exists {
		return err
	}
	err = s.client.pool.QueryRow(ctx, `SELECT identity, info FROM `+table+` WHERE view = $1 AND live AND checkpoint IS NOT NULL
		AND checkpoint ->> 'home' IS DISTINCT FROM `+thisHome, s.view).Scan(&identity, &live)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	if err == nil && owned(live) == nil {
		_, err = s.client.pool.Exec(ctx, `UPDATE `+table+` SET checkpoint = `+withHome("checkpoint")+` WHERE view = $1 AND identity = $2`, s.view, identity)
	}
	return err
}

// locatedGeneration is a generation with the place where it was last written. If that is unknown, Here and Elsewhere
// are both false.
type locatedGeneration struct {
	View            string
	Info            sink.Info
	Checkpoint      sink.Checkpoint
	Here, Elsewhere bool
}

// Copies lists the generations that other deployments have written in another database, and that a dump has brought
// here. deployments has the names of the caller's deployment.
func (c *Client) Copies(ctx context.Context, deployments []string) (copies []Holding, err error) {
	if exists, err := c.Exists(ctx); err != nil || !exists {
		return nil, err
	}
	rows, _ := c.pool.Query(ctx, `SELECT view, info, coalesce(checkpoint, '{}'), here IS TRUE, here IS FALSE
		FROM (SELECT *, checkpoint ->> 'home' = `+thisHome+` AS here FROM `+c.table(generationsTable)+`) AS g ORDER BY view, number`) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[locatedGeneration])
	if err != nil {
		return nil, fmt.Errorf("list copies: %w", classify(err))
	}
	for _, g := range all {
		if g.isCopy(all, deployments) {
			copies = appendGeneration(copies, g.View, g.Info)
		}
	}
	return copies, nil
}

// isCopy reports whether the generation's deployment has written only elsewhere, and has not shared that database with
// the caller's.
func (g locatedGeneration) isCopy(all []locatedGeneration, deployments []string) bool {
	elsewhere, lastSaved := false, g.Checkpoint.Time
	isOwn := func(other locatedGeneration) bool { return slices.Contains(deployments, other.Info.Deployment) }
	for _, other := range all {
		if !g.sameWriter(other) {
			continue
		}
		if other.Here || isOwn(other) {
			return false
		}
		elsewhere = elsewhere || other.Elsewhere
		if other.Checkpoint.Time.After(lastSaved) {
			lastSaved = other.Checkpoint.Time
		}
	}
	movedTogether := slices.ContainsFunc(all, func(other locatedGeneration) bool {
		return isOwn(other) && (other.Elsewhere || other.Info.Created.Before(lastSaved))
	})
	return g.Info.Deployment != "" && elsewhere && !movedTogether
}

// sameWriter reports whether two generations belong to one deployment. After pg_upgrade, that has another name and the
// same journal.
func (g locatedGeneration) sameWriter(other locatedGeneration) bool {
	return g.Info.Deployment == other.Info.Deployment || g.Checkpoint.JournalID != "" && g.Checkpoint.JournalID == other.Checkpoint.JournalID
}
