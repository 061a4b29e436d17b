// Package devstack gives tests real servers. Package internal/servers runs them.
//
// [Postgres], [Elasticsearch] and [SharedRedis] share one stack among all packages of a `go test ./...`. A small
// supervisor process starts each kind of server when the first test needs it, and every test gets its own database,
// index prefix or key prefix. The supervisor ends with the `go test` that it serves, and its servers end with it.
//
// Tests that stop a server or need their own settings use [PrivateStack] and [PostgresServer]. [Kafka], [RabbitMQ] and
// [Model] start a server for one test. [Patroni] and package redisstack start servers with replicas, which the test can
// fail over.
//
// If a service is not available, the tests that need it fail. With LANTERNIST_REQUIRE_SERVICES=0 they are skipped.
// Tests that need a missing micromamba are skipped, unless LANTERNIST_REQUIRE_SERVICES is 1. Tests that import package
// imitation have an imitation of Redis if redis-server is missing.
//
// Most tests link this package, so it must not import the large clients of Redis, Kafka and Elasticsearch.
package devstack
