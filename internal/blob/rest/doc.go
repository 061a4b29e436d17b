// Package rest has the common parts of the stores for clouds. It repeats requests after temporary errors, continues to
// read after a broken connection, and writes objects in parts.
package rest
