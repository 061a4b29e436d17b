package wire

import (
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/store/mirror"
)

// ConfirmRequest names a token and the documents that are read with it. Nodes exchange it as JSON.
type ConfirmRequest struct {
	Projector string        `json:"projector"`
	Tenants   []string      `json:"tenants"` // whose documents are read; nil for all documents
	LSN       pglogrepl.LSN `json:"lsn"`
	XID       uint64        `json:"xid,omitempty"`       // if the token is a transaction
	HasEpoch  bool          `json:"has_epoch,omitempty"` // LSN is known to be of the daemon's epoch
	Remote    bool          `json:"-"`                   // the request comes from a follower
	// Composes is the version of the view that a follower composes claims with, without running the projector.
	Composes string `json:"composes,omitempty"`
}

// Confirmation is the answer of a Confirmer. Nodes exchange its JSON.
type Confirmation struct {
	// Floor is the first position that reflects the migrations before the token. It is valid without a Hold.
	Floor mirror.Progress `json:"floor"`
	// Hold is why the token cannot be confirmed yet, or "". It may name tables and columns.
	Hold   string `json:"hold,omitempty"`
	Paused bool   `json:"paused,omitempty"` // Hold is the reason of a pause
	Early  bool   `json:"early,omitempty"`  // the next attempt is due when the mirror has reached the token
}
