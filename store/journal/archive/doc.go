// Package archive keeps the batches of a journal in a blob store. Each file has a range of batches. Files are
// compressed, have checksums, and describe themselves.
//
// An Archive reads the files of one journal. Package journal reads batches from it that the journal no longer has. An
// Archiver writes the files, and is a reader of the journal: nothing is trimmed before it is archived. Entries are
// stored exactly as they were appended, with their checksum and their link to the entry before.
//
// Invariants:
//   - A file appears whole or not at all, and is never changed. Its name says which batches it holds.
//   - Every byte of a file is covered by a checksum. Damage, or a missing file, is an error that names the file and the
//     range of batches (journal.CorruptError). Readers never skip such a range.
//   - Files do not overlap. One Archiver writes; another one that writes the same journal differently is noticed.
//
// Package blob opens the blob stores, and package journal defines what entries mean. DESIGN.md in this
// folder describes the format of files and what the decisions cost.
package archive
