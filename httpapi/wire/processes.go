package wire

import "github.com/google/uuid"

// InstanceRequest is an operator's request to an instance.
type InstanceRequest struct {
	Why     string    `json:"why" minLength:"1" maxLength:"1000" doc:"The reason, which the history keeps."`
	Step    string    `json:"step,omitempty" maxLength:"64" doc:"The step to skip. Required for skip, and refused for the other requests."`
	By      string    `json:"by,omitempty" maxLength:"200" doc:"Who asks."`
	EventID uuid.UUID `json:"event_id,omitzero" required:"false" format:"uuid" doc:"A request that is repeated with the same ID is stored once."`
}

// PurgedInstances is the result of a purge.
type PurgedInstances struct {
	Purged int64 `json:"purged"`
	More   bool  `json:"more" doc:"Whether the time ran out. Repeat the request."`
}
