package servers

import (
	"context"
	"fmt"
	"syscall"
)

// StopPostgres shuts the server down in order (fast shutdown). Port and data stay for StartPostgres.
func (s *Stack) StopPostgres(ctx context.Context) error { return s.postgres.Stop(ctx) }

// StartPostgres starts the server again on the same port and data and returns when it answers.
func (s *Stack) StartPostgres(ctx context.Context) error { return s.postgres.Start(ctx) }

// KillPostgres ends the server with SIGKILL and returns when it has ended.
func (s *Stack) KillPostgres() error { return s.postgres.Kill() }

// AbortPostgres ends the server as `pg_ctl stop -m immediate` does. It recovers from its log at the next start.
func (s *Stack) AbortPostgres() error {
	switch p := s.postgres.(type) {
	case *Postgres:
		return p.end() // its endSignal is the immediate shutdown
	case unmanaged:
		return p.err
	default:
		return ErrGiven
	}
}

// StopElasticsearch shuts the node down in order. Port and data stay for StartElasticsearch.
func (s *Stack) StopElasticsearch(ctx context.Context) error { return s.elasticsearch.Stop(ctx) }

// StartElasticsearch starts the node again on the same port and data and returns when it answers.
func (s *Stack) StartElasticsearch(ctx context.Context) error {
	return s.elasticsearch.Start(ctx)
}

// KillElasticsearch ends the node with SIGKILL and returns when it has ended.
func (s *Stack) KillElasticsearch() error { return s.elasticsearch.Kill() }

// StopRedis shuts the server down. Without RedisOptions.Persist it is empty when it is started again.
func (s *Stack) StopRedis(ctx context.Context) error { return s.redis.Stop(ctx) }

// StartRedis starts the server again on the same port and returns when it answers.
func (s *Stack) StartRedis(ctx context.Context) error { return s.redis.Start(ctx) }

// KillRedis ends the server with SIGKILL and returns when it has ended.
func (s *Stack) KillRedis() error { return s.redis.Kill() }

// EraseRedis removes the persisted data of the stopped server.
func (s *Stack) EraseRedis() error {
	if r, ok := s.redis.(Redis); ok {
		return EmptyFolder(r.dir)
	}
	return fmt.Errorf("erase redis: %w", ErrGiven)
}

// PausePostgres stops the process that accepts connections (SIGSTOP). Open sessions continue.
func (s *Stack) PausePostgres() error { return signalServer(s.postgres, syscall.SIGSTOP) }

// ResumePostgres ends a pause.
func (s *Stack) ResumePostgres() error { return signalServer(s.postgres, syscall.SIGCONT) }

// PauseElasticsearch stops the node's processes without ending them (SIGSTOP).
func (s *Stack) PauseElasticsearch() error { return signalServer(s.elasticsearch, syscall.SIGSTOP) }

// ResumeElasticsearch ends a pause.
func (s *Stack) ResumeElasticsearch() error { return signalServer(s.elasticsearch, syscall.SIGCONT) }

// PauseRedis stops the server's process without ending it (SIGSTOP).
func (s *Stack) PauseRedis() error { return signalServer(s.redis, syscall.SIGSTOP) }

// ResumeRedis ends a pause.
func (s *Stack) ResumeRedis() error { return signalServer(s.redis, syscall.SIGCONT) }

// signalServer sends a signal to all processes of a server that this stack started. It does nothing if the server is
// stopped.
func signalServer(s Server, signal syscall.Signal) error {
	switch s := s.(type) {
	case interface{ signal(syscall.Signal) error }: // a Daemon, or a server that embeds one
		return s.signal(signal)
	case unmanaged:
		return s.err
	default:
		return ErrGiven
	}
}
