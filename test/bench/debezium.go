package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
)

const debeziumVersion = "3.7.1.Final"

var (
	debeziumArtifacts = []string{
		"io.debezium:debezium-embedded:" + debeziumVersion,
		"io.debezium:debezium-connector-postgres:" + debeziumVersion,
		"redis.clients:jedis:7.5.3",
		"org.slf4j:slf4j-simple:2.0.17",
		"org.slf4j:slf4j-api:2.0.17",
	}
	// debeziumOptions are those of the JVM. Without a limit, its heap may grow to a quarter of the machine's memory.
	debeziumOptions = []string{"-Xmx512m", "-XX:+UseParallelGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"}

	//go:embed peers/RowsToRedis.java
	debeziumProgram []byte
	//go:embed peers/debezium.properties
	debeziumProperties string
)

// measureDebezium compares Debezium's engine with the daemon. Both keep the rows of one table in Redis.
func measureDebezium(ctx context.Context, r *round) ([]sample, error) {
	return contest{
		name: "rows", what: items, sink: sinkRedis, documents: r.options.rows, rate: busyRate,
		keys:  r.options.rows - r.options.changes/backlogCycle,
		peers: []contender{{name: "Debezium", install: installDebezium}},
		fill: func(ctx context.Context, r *round) error {
			return execAll(ctx, r.database.url, fillTable(table, r.options.rows), "VACUUM (FREEZE, ANALYZE)")
		},
		update: func(ctx context.Context, r *round) (int, error) {
			statement := fmt.Sprintf("UPDATE bench_items SET amount = amount + 1 WHERE id = 1 + $1 %% %d", r.options.rows)
			_, err := r.database.commitEach(ctx, statement, r.options.changes)
			return r.options.changes, err
		},
		backlog: func(ctx context.Context, r *round) (int, error) {
			b, err := r.database.makeBacklog(ctx, r.options)
			return b.changes, err
		},
	}.measure(ctx, r)
}

// installDebezium compiles the program that runs the engine, and writes its properties.
func installDebezium(ctx context.Context, r *round, c contest) (*program, error) {
	java, libraries, err := servers.JavaProgram(ctx, r.stack.Host(), debeziumArtifacts...)
	if err != nil {
		return nil, err
	}
	source, err := pgx.ParseConfig(r.database.url)
	if err != nil {
		return nil, err
	}
	properties := debeziumProperties + fmt.Sprintf("database.hostname=%s\ndatabase.port=%d\ndatabase.user=%s\ndatabase.password=%s\n"+
		"database.dbname=%s\ndatabase.sslmode=disable\nslot.name=%s\noffset.storage.file.filename=offsets\n",
		source.Host, source.Port, source.User, source.Password, source.Database, r.slot("slot"))
	if err := errors.Join(
		os.WriteFile(filepath.Join(r.dir, "engine.properties"), []byte(properties), 0o600),
		os.WriteFile(filepath.Join(r.dir, "RowsToRedis.java"), debeziumProgram, 0o600),
	); err != nil {
		return nil, err
	}
	classes := filepath.Join(libraries, "*") + string(filepath.ListSeparator) + "."
	compile := exec.CommandContext(ctx, filepath.Join(java, "bin", "javac"), "-proc:none", "-cp", classes, "RowsToRedis.java")
	if err := r.runPeer(compile); err != nil {
		return nil, err
	}
	to := place{sink: sinkRedis, at: r.prefix + "rows:"}
	run := exec.CommandContext(context.WithoutCancel(ctx), filepath.Join(java, "bin", "java"), debeziumOptions...)
	run.Args = append(run.Args, "-cp", classes, "RowsToRedis", "engine.properties", r.stack.Redis(), to.at)
	p := r.peer(run, to)
	// The snapshot reads the table in the order in which it was filled.
	p.loaded = func(ctx context.Context) error { return p.await(ctx, c.documents, "{") }
	return p, nil
}
