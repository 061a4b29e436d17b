package stores

import (
	"github.com/lanternist/lanternist/internal/cloud/bloburl"
	"github.com/lanternist/lanternist/journal/archive"
)

// Archiving has the archive of the journal and the archiver that writes it. It is empty if the configuration has no
// archive.
type Archiving struct {
	Store    *bloburl.Lazy
	Archive  *archive.Archive
	Archiver *archive.Archiver
}
