// Package demo runs a shop with live traffic on services that it starts itself.
package demo
