package screening

import (
	"context"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// SetElsewhere records that the caller's tenant screens its customers in another system, and so needs no sanctions list.
// That takes two people, whereas one can take it back. Error: problem AwaitsApproval.
func (s *Service) SetElsewhere(ctx context.Context, c access.Caller, enabled bool, idem *proposal.Idempotency) error {
	e := proposal.Event(c, audit.ScreeningElsewhere, "tenant", c.Tenant)
	e.Facts = map[string]string{"enabled": strconv.FormatBool(enabled)}
	_, err := s.Propose(ctx, c, command.Type_SCREEN_ELSEWHERE, &command.ScreenElsewhere{Enabled: enabled}, idem, e)
	return err
}

// ScreensElsewhere reports whether a tenant has recorded that it screens in another system.
func (s *Service) ScreensElsewhere(tenant string) (bool, error) {
	return state.Read(s.State, func(v *state.View) (bool, error) {
		t, err := v.Tenant(tenant)
		return t.GetScreensElsewhere(), err
	})
}
