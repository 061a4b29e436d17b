// Package harness starts daemons for tests, generators and benchmarks. [Config] and [View] add the settings that
// `lanternist init` writes, so that tests run the configuration that users get. A test of another value names it.
package harness
