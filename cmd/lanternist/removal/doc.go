// Package removal finds what a deployment has stored in Postgres, in the sinks and on disk, and removes it.
package removal
