package hsmseal

import (
	"context"
	"fmt"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// loginPoll is how often a node checks whether the logins of other nodes have ended.
const loginPoll = 100 * time.Millisecond

// Counter counts HSM logins in the replicated state. It works on a sealed node, which takes part in Raft.
type Counter struct {
	*proposal.Proposer
	Cluster interface{ Read(context.Context) error }
	State   *state.State
}

// Reserve implements hsm.Counter. While other nodes' logins are unresolved, it waits until ctx ends.
func (c Counter) Reserve(ctx context.Context, l hsm.Login) error {
	p := &command.ReserveLogin{Token: l.Token, Node: c.Node, CountLow: l.CountLow, PinWrittenNs: l.PINWritten.UnixNano()}
	for {
		if err := c.Cluster.Read(ctx); err != nil {
			return uncounted(err)
		}
		t, err := c.logins(l.Token)
		if err != nil {
			return err
		}
		if state.AdmitLogin(t, p) {
			a, err := c.Propose(ctx, access.Caller{}, command.Type_RESERVE_LOGIN, p, nil, c.event(l.Token, "begun", audit.OK))
			if state.Refusal(a.GetRefusal()) != state.LoginsBlocked { // otherwise another node was faster
				return uncounted(err)
			}
		} else if err := blocked(t, l.PINWritten); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: other nodes have not finished their logins to token %q: start them, or run 'gatehouse seal reset-pin'",
				hsm.ErrPINBlocked, l.Token)
		case <-time.After(loginPoll):
		}
	}
}

// Settle implements hsm.Counter.
func (c Counter) Settle(ctx context.Context, token string, o hsm.Outcome) error {
	p := &command.SettleLogin{Token: token, Node: c.Node, Accepted: o == hsm.Accepted, Rejected: o == hsm.Rejected}
	result := audit.OK
	if p.Rejected {
		result = audit.Failed
	}
	_, err := c.Propose(ctx, access.Caller{}, command.Type_SETTLE_LOGIN, p, nil, c.event(token, "done", result))
	return uncounted(err)
}

func (c Counter) event(token, step string, result audit.Result) *command.Event {
	return &command.Event{Action: string(audit.SealHSMLogin), ObjectType: "node", ObjectId: c.Node, Result: string(result),
		Facts: map[string]string{"token": token, "step": step}}
}

func (c Counter) logins(token string) (t *command.TokenLogins, err error) {
	err = c.State.View(func(v *state.View) (err error) {
		if v.Version() < uint64(command.MinVersion(command.Type_RESERVE_LOGIN)) {
			return fmt.Errorf("%w: finalise the upgrade first, with 'gatehouse cluster finalise'", hsm.ErrUnavailable)
		}
		t, err = v.HSMLogins(token)
		return err
	})
	return t, err
}

// blocked returns why a node with this PIN file cannot log in until an administrator acts, or nil.
func blocked(t *command.TokenLogins, pinWritten time.Time) error {
	switch {
	case t.Rejected >= state.MaxFailedLogins:
		return fmt.Errorf("%w: token %q has rejected %d PINs: write the right PIN to every node's PIN file, then run 'gatehouse seal reset-pin'",
			hsm.ErrPINBlocked, t.Token, t.Rejected)
	case pinWritten.UnixNano() <= t.PinAfterNs:
		return fmt.Errorf("%w: this node's PIN file is older than the last wrong PIN (%s) and may hold it: write the right PIN to it again",
			hsm.ErrPINBlocked, time.Unix(0, t.PinAfterNs).UTC().Format(time.RFC3339))
	}
	return nil
}

func uncounted(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: the cluster cannot count the login: %w", hsm.ErrUnavailable, err)
}
