// Package cloud opens buckets of Amazon S3, Google Cloud Storage and Azure Blob Storage with gocloud.dev/blob. Importing
// it registers the schemes s3, gs and azblob with package blob. Only package main does that, because the libraries
// are large. docs/reference/configuration.md lists the parameters of the URLs, and where credentials are found.
//
// Invariants: an object is stored under its key, byte for byte. A request is sent at most six times, and ends if the
// server is silent. An error has no credentials, and wraps no error of a library.
package cloud
