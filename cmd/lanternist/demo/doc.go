// Package demo runs a shop with live traffic on services that it starts itself. The shop has plausible data.
// With Options.Once it has the awkward data and traffic of package shop instead, which test more.
//
// A PageServer runs the example page of examples/storefront.
package demo
