// Package callers keeps the settings in force that apply to each request: keys, issuers, access rules, and the
// tuning of searches.
//
// They change without a rebuild, and outlast a deployment that is opened again. The package also checks them, and
// describes them for plans. Package httpapi enforces them.
package callers
