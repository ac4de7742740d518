package approval

import (
	"context"

	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
)

// WhyNot says why the caller cannot approve the request of a kind about an object, or returns "" if nothing is known to stand
// against that. The object is empty for a kind that has only one request at a time.
func (s *Service) WhyNot(ctx context.Context, c access.Caller, kind state.ProposalKind, object string) (string, error) {
	found, err := s.collect(ctx, c, false)
	for _, r := range found.all {
		if r.Kind == kind && (object == "" || r.Object == object) {
			return r.WhyNot, err
		}
	}
	return "", err
}
