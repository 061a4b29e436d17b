package shared

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
)

// NodeFiles is the shared configuration as the files of a node have it now.
type NodeFiles struct {
	Config
	File string `json:"file"` // the absolute path of the configuration
	Hash string `json:"hash"` // FilesHash; empty from earlier releases
}

// ErrOtherSettings means that the digest of a node's settings is not the stored one.
var ErrOtherSettings = errors.New("settings differ from those of the cluster")

// CompareSettings returns an error that names the sections in which a node differs from the cluster, or nil.
func CompareSettings(own, stored Digest) error {
	sections := stored.Differences(own)
	if stored == nil || len(sections) == 0 {
		return nil
	}
	return fmt.Errorf("%w in %s", ErrOtherSettings, strings.Join(sections, ", "))
}

// WarnOfFiles logs how the files of a node differ from the stored target. err is the error of reading them.
func WarnOfFiles(log *slog.Logger, stored, files *Target, err error) {
	if err != nil {
		log.Warn("view files not read; the cluster uses the stored views", "error", err)
	} else if names := stored.Differences(files); len(names) > 0 {
		log.Warn("files differ from the stored tables and views, which the cluster uses", "differences", strings.Join(names, ", "),
			"fix", "update the files, or put them in force on this node: lanternist apply")
	}
}
