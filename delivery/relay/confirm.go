package relay

import "context"

// confirmedTarget checks the lease of a cluster's leader before each request. A target cannot refuse a replaced leader,
// so a request that has passed the check may still arrive after those of the next leader.
type confirmedTarget struct {
	Target
	confirm func(context.Context) error
}

// Send implements Target.
func (t confirmedTarget) Send(ctx context.Context, messages []Message) ([]Rejected, error) {
	if err := t.confirm(ctx); err != nil {
		return nil, err
	}
	return t.Target.Send(ctx, messages)
}
