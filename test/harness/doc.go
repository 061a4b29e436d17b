// Package harness starts daemons for tests, generators and benchmarks. [API.Await] waits until a daemon accepts work.
package harness
