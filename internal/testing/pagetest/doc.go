// Package pagetest runs the examples of the manual.
package pagetest
