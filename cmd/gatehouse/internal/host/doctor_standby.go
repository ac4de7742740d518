package host

import (
	"context"
	"fmt"

	"gatehouse/appliance/offline"
	"gatehouse/installer"
)

// checkRunningStandby checks the standby that runs on this server. A standby is never ready, so the checks of a
// node would fail.
func (r *runFlags) checkRunningStandby(ctx context.Context) installer.Check {
	s, err := (&offline.StandbyControl{Data: r.config.Data}).Status(ctx)
	if err != nil {
		return installer.Check{Name: "standby", Verdict: installer.Fail, Found: err.Error(), Remedy: "see its log: journalctl -u gatehouse"}
	}
	check := installer.Check{Name: "standby", Verdict: installer.Pass, Found: fmt.Sprintf("%s, %.0f s behind", s.Condition, s.LagSeconds)}
	if s.Condition != offline.Following || s.Problem != "" || !s.Approvers {
		check.Verdict, check.Remedy = installer.Fail, "'gatehouse standby status --data "+r.config.Data+"' says what is wrong"
	}
	return check
}
