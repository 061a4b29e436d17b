// Package harness starts daemons for tests, generators and benchmarks.
package harness
