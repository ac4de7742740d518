package capture

import (
	"context"
	"errors"
	"net/http"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/web/relayconn"
	"gatehouse/engine/chip/terminal"
)

// relayChip reads the document's chip through the bank's app. The page's cookie does not count, because another site could make a
// browser open a WebSocket with it.
func (v *visit) relayChip() error {
	if !v.isApp() {
		return errNoToken
	}
	err := v.Tickets.CheckChipReading(v.caller)
	if errors.Is(err, problem.New(problem.ClusterState, "")) { // waiting would not help
		return errNoTries
	}
	if err != nil {
		return err
	}

	err = relayconn.Serve(v.w, v.r, v.readChip)
	if _, isTold := errors.AsType[*chiprelay.Failure](err); err != nil && !isTold {
		return err
	}
	v.status = http.StatusSwitchingProtocols
	return nil
}

// readChip tells the app no more of a refusal than the other routes do.
func (v *visit) readChip(ctx context.Context, reading session.ChipReading, relay terminal.Relay) error {
	err := v.Tickets.ReadChip(ctx, v.caller, reading, relay)
	if _, isFailure := errors.AsType[*chiprelay.Failure](err); err == nil || isFailure {
		return err
	}
	r := refusalOf(err, v.ToProblem(err))
	v.report(err, r)
	if r.status >= http.StatusTooManyRequests {
		return chiprelay.Fail(chiprelay.Unavailable, r.Message)
	}
	return chiprelay.Fail(chiprelay.Refused, r.Message)
}
