package hsmseal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
	"gatehouse/store/state/hsmlogin"
)

// loginPoll is how often a node checks whether the logins of other nodes have ended.
const loginPoll = 100 * time.Millisecond

// Counter counts HSM logins in the replicated state. It works on a sealed node, which takes part in Raft.
type Counter struct {
	proposal.Backend
	Peers peer.Members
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
		if hsmlogin.AdmitLogin(t, p) {
			if reserved, err := c.tryReserve(ctx, l, p, hsmlogin.IsPINUnproven(t)); reserved || err != nil {
				return err
			}
		} else if err := blocked(t, l.PINWritten); err != nil {
			return err
		}
		if task.Sleep(ctx, loginPoll) != nil {
			return fmt.Errorf("%w: other nodes have not finished their logins to token %q: start them, "+
				"or write the PIN to every node's PIN file again and run 'gatehouse seal reset-pin'",
				hsm.ErrPINBlocked, l.Token)
		}
	}
}

// tryReserve reserves a login, unless other members may have tried its PIN twice. It returns neither a reservation nor
// an error if another node was faster.
func (c Counter) tryReserve(ctx context.Context, l hsm.Login, p *command.ReserveLogin, unproven bool) (bool, error) {
	tries := c.askPeers(ctx, l, unproven)
	if err := tries.check(l.Token, nil); err != nil {
		return false, err
	}
	a, err := c.Propose(ctx, access.Caller{}, command.Type_RESERVE_LOGIN, p, nil, c.event(l.Token, "begun", audit.OK))
	switch {
	case state.Refusal(a.GetRefusal()) == hsmlogin.LoginsBlocked:
		return false, nil
	case err != nil:
		return false, uncounted(err)
	case len(tries.rejected)+len(tries.silent) == 0: // the state's own count now limits the tries
		return true, nil
	}
	if err := c.recheck(ctx, l, unproven); err != nil {
		return false, errors.Join(err, c.Settle(ctx, l.Token, hsm.Unused))
	}
	return true, nil
}

// recheck covers a member that has made the second try since it was asked. A member lists a rejected PIN before it
// settles its login, so either the state or its answer shows that try, provided that the state is read first.
func (c Counter) recheck(ctx context.Context, l hsm.Login, unproven bool) error {
	if err := c.Cluster.Read(ctx); err != nil {
		return uncounted(err)
	}
	t, err := c.logins(l.Token)
	if err != nil {
		return err
	}
	ahead := t.Pending
	if i := slices.Index(ahead, c.Node); i >= 0 {
		ahead = ahead[:i]
	}
	return c.askPeers(ctx, l, unproven).check(l.Token, ahead)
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
		t, err = v.HSMLogins(token)
		return err
	})
	return t, err
}

// blocked returns why a node with this PIN file cannot log in until an administrator acts, or nil.
func blocked(t *command.TokenLogins, pinWritten time.Time) error {
	switch {
	case t.Rejected >= hsmlogin.MaxFailedLogins:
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
