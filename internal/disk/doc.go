// Package disk wraps the file operations of a daemon's stores. It distinguishes two kinds of errors.
//
// A temporary error is a full disk or a lack of file descriptors. The operation is repeated until it succeeds. So a
// full disk pauses the stream but does not end the process, and the stream continues by itself.
//
// All other errors of writes and syncs are permanent, and are reported once. A failed sync is never repeated: the
// system may have marked pages as written that are not, and the second attempt would seem to succeed. The process must
// end, and the next one reads the stores again.
//
// A nil *Disk uses the file system directly. The stores decide which files exist and what they contain.
package disk
