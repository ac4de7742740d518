package proposal

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// commit proposes a command on the condition that what its caller has seen, if anything, still stands. The request's next command
// then rests on what this one has made of it. Looking at something needs no condition.
func (p *Proposer) commit(ctx context.Context, seen *access.Seen, cmd *command.Command) (*command.Answer, error) {
	if seen == nil || cmd.Type == command.Type_RECORD {
		return p.Cluster.Propose(ctx, cmd)
	}
	seen.Lock()
	defer seen.Unlock()

	active, err := state.Read(seen.State, func(v *state.View) (uint64, error) { return v.Version(), nil })
	if err != nil {
		return nil, err
	}
	if active < state.SincePreconditions {
		return p.commitAfterCheck(ctx, seen, cmd)
	}

	cmd.Precondition = &command.Precondition{
		Tenant:  seen.Tenant,
		Kind:    string(seen.Object.Kind),
		Id:      seen.Object.ID,
		Version: seen.Version,
	}
	a, err := p.Cluster.Propose(ctx, cmd)
	if a.GetVersion() != "" {
		seen.Version = a.Version
	}
	return a, err
}

// commitAfterCheck is commit for a cluster that is not finalised. It misses only a change in the moment before the command's own.
func (p *Proposer) commitAfterCheck(ctx context.Context, seen *access.Seen, cmd *command.Command) (*command.Answer, error) {
	current, err := seen.Current()
	if err != nil {
		return nil, err
	}
	if current != seen.Version {
		if is, err := isRetry(seen.State, cmd.Idempotency); err != nil || !is {
			return &command.Answer{Refusal: string(state.Changed)}, err
		}
	}

	a, err := p.Cluster.Propose(ctx, cmd)
	if err != nil || a.Refusal != "" || a.Replay != nil {
		return a, err
	}
	seen.Version, err = seen.Current()
	return a, err
}

// isRetry reports whether the state already has an answer under an idempotency key, which may be nil.
func isRetry(s *state.State, idem *command.Idempotency) (bool, error) {
	if idem == nil {
		return false, nil
	}
	_, err := state.Read(s, func(v *state.View) (*command.Replay, error) {
		return v.IdempotencyRecord(idem.Principal, [32]byte(idem.Key))
	})
	if errors.Is(err, state.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}
