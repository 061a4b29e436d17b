package main

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
)

// configFlag is the one flag that every command with a configuration has.
type configFlag struct {
	File string `name:"config" short:"c" default:"lanternist.yaml" env:"LANTERNIST_CONFIG" help:"Configuration file." placeholder:"FILE"`
}

func (f configFlag) load() (*config.Config, error) {
	c, err := config.Load(f.File)
	if err != nil {
		return nil, badInput(err)
	}
	return c, nil
}

func (f configFlag) connect() (*config.Config, *remote.Client, error) { return remote.Connect(f.File) }

// connectDatabase connects to the database that a flag or the configuration names.
func connectDatabase(ctx context.Context, url string) (*pgx.Conn, error) {
	url = strings.TrimSpace(url)
	if err := secret.CheckURLs(url); err != nil {
		return nil, badInput(fmt.Errorf("the database's URL is %w", err))
	}
	conn, err := pgconnect.Connect(ctx, secret.Fixed(url))
	if err != nil {
		return nil, badInput(fmt.Errorf("connect to the database: %w", err))
	}
	return conn, nil
}

type configCmd struct {
	configFlag
}

// Run prints the configuration in force.
func (c *configCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	text, err := cfg.Masked()
	if err != nil {
		return err
	}
	_, err = a.stdout.Write(text)
	return err
}

// logger returns a logger with the configured level and format. It writes to stderr.
func (a *app) logger(cfg config.Log) *slog.Logger {
	var level slog.Level
	if err := level.UnmarshalText([]byte(cfg.Level)); err != nil {
		level = slog.LevelInfo // the configuration was checked; a demo may have none
	}
	options := &slog.HandlerOptions{Level: level, ReplaceAttr: secret.ReplaceAttr}
	if cfg.Format == "json" {
		return slog.New(slog.NewJSONHandler(a.stderr, options))
	}
	return slog.New(slog.NewTextHandler(a.stderr, options))
}
