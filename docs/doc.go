// Package docs has no code. Its folder is the manual, which begins in index.md. Its tests run the examples of the
// pages, and check their links and facts.
//
// The folder may import cmd and the folders below it in ARCHITECTURE.md.
package docs
