package membership

import (
	"context"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// Anybody who reaches the peer port can ask to join. After a burst, refusals are therefore recorded only at the rate of
// unknown API keys, so that they cannot fill the audit log.
const (
	denialBurst    = 5
	denialInterval = 10 * time.Second
)

// recordDenial records that an invitation was unknown, used or expired. The event holds nothing that the caller has sent.
func (s *Service) recordDenial(ctx context.Context) {
	if !s.denials.AllowN(s.Now(), 1) {
		return
	}
	e := &command.Event{Action: string(audit.AuthDeny), Result: string(audit.Denied), Reason: "invitation"}
	if err := s.Record(ctx, access.Caller{Authn: access.ByNothing}, e); err != nil {
		s.Log.Warn("a refused invitation could not be recorded in the audit log", "error", err)
	}
}
