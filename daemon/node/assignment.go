package node

import (
	"fmt"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
)

// assignmentFormat is the number of the form of assignments and hostReport.
const assignmentFormat = 1

// assignments are the views that the leader wants a follower to prepare or to run. The follower stops all others.
type assignments struct {
	Format int    `json:"format"`
	Term   uint64 `json:"term"`   // of the leader
	Number uint64 `json:"number"` // increases with each request of the leader
	Epoch  string `json:"epoch"`  // of the source
	// Head is the journal's end, read after the terms of the views. No checkpoint of a released view is beyond it.
	Head event.Offset `json:"head"`
	// Newest is the highest ID of a table's definition that the leader has compared with the views.
	Newest uint32       `json:"newest"`
	Views  []assignment `json:"views"`
	// Claims has the views that claims_from names. An earlier release refuses that setting, so it needs none.
	Claims []claimsAssignment `json:"claims,omitempty"`
}

// assignment is one view for a follower.
type assignment struct {
	viewVersion
	Run  bool   `json:"run"`  // otherwise the follower only prepares the view
	Term uint64 `json:"term"` // of the view's duty
}

// viewVersion is a view as the leader has compiled it. A follower never changes it.
type viewVersion struct {
	Name    string   `json:"name"`
	Source  string   `json:"source"`
	Sinks   []string `json:"sinks"`
	Hash    string   `json:"hash"`
	Binding string   `json:"binding"`
	// Tables has the ID of the definition that the view was compiled with, by OID. Latest has that of the newest one.
	Tables map[uint32]uint32 `json:"tables"`
	Latest map[uint32]uint32 `json:"latest"`
}

// versionOf returns the wanted definition of a view.
func versionOf(v daemon.PlacedView) viewVersion {
	def := v.Wanted
	return viewVersion{
		Name: v.Name, Source: def.Stored(), Sinks: v.Sinks, Hash: def.Hash(), Binding: def.Binding(),
		Tables: daemon.DefinitionIDs(def), Latest: v.LatestIDs(),
	}
}

// key identifies the version.
func (v viewVersion) key() string { return fmt.Sprint(v.Hash, v.Binding, v.Sinks, v.Tables, v.Latest) }

// hostReport is a follower's answer to assignments.
type hostReport struct {
	Needs event.Offset          `json:"needs"` // its projectors need the journal after this offset
	Views map[string]viewReport `json:"views"`
}

// viewReport is the state of an assigned view.
type viewReport struct {
	Key      string              `json:"key"`                // of the version
	Prepared bool                `json:"prepared"`           // the follower can run it at once
	Refusal  string              `json:"refusal,omitempty"`  // why the follower cannot run it
	Statuses []projectors.Status `json:"statuses,omitempty"` // of its projectors, if they run
	Returns  bool                `json:"returns,omitempty"`  // it has another definition, and so returns to the leader soon
}
