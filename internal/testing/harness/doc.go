// Package harness starts daemons for tests, generators and benchmarks. [Config] adds the edition that
// `lanternist init` writes, so that tests run the configuration that users get. A test of another value names it.
package harness
