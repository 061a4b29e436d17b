// Package past opens what a deployment keeps of earlier moments: the archive of the journal, the copies of the mirror,
// the views as of moments, and the history of documents.
package past
