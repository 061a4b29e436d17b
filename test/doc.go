// Package test has no code. Its folder has the tests that span packages, and everything that only tests and maintainers
// use. README.md explains how to run them.
//
//	e2e       tests of the built program on real services
//	bench     the benchmark
//	tools     programs that run tests, build releases and the site, and measure rankings
//	testplan  which tests belong to the core, and which to a subject
//	devstack  real servers for a test
//	harness   daemons for a test
//	viewgen   generated views, with SQL as their judge; migrationgen does the same for migrations
//	faults    the promise and the result of each fault; faultproxy causes those of networks
//	…test     the suite or the helpers for one subject, such as sinktest and relaytest
//
// The folder may import docs and the folders below it in ARCHITECTURE.md.
package test
