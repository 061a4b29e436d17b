// This file keeps the Go files of node_modules out of the repository's module.
module instantsearch
