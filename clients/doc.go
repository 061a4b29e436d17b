// Package clients has no code. Its folders typescript and python have the clients for those languages. Package
// test/clienttest runs their tests.
//
// The folder may import client and the folders below it in ARCHITECTURE.md.
package clients
