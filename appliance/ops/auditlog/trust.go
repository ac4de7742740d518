package auditlog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/store/audit"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// maxPinnedKeys is how many of a log's most recently retired keys a policy lists. A policy has at most 256
// lines, and a key takes two for each of the two logs. Keys are usually rotated once a year.
const maxPinnedKeys = 48

// maxPinnedEpochs is how many of the latest closed epochs a policy lists. Each takes four lines, and a
// cluster is rarely recovered.
const maxPinnedEpochs = 8

// TrustPolicy returns the policy that pins the keys of a tenant's log and of the system log: the current
// keys, and each retired key up to the log size at which it was retired.
func (s *Service) TrustPolicy(ctx context.Context, tenant string) (string, error) {
	p := policyLines{}
	for _, name := range []string{tenant, audit.System} {
		h, err := s.State.Log(name).Head()
		if err != nil {
			return "", err
		}
		ended, err := s.retiredKeys(ctx, name, h)
		if err != nil {
			return "", damagedError(err, h.Origin)
		}
		signing, err := s.Keys.Verifiers(h.Origin)
		if err != nil {
			return "", err
		}
		for _, key := range signing {
			p.keys += "log " + key + "\n"
			delete(ended, key) // its retirement was recorded, but failed
		}
		if err := p.addBoundedKeys(ended); err != nil {
			return "", damagedError(err, h.Origin)
		}
	}
	if err := s.pinClosedEpochs(ctx, tenant, &p); err != nil {
		return "", err
	}
	if err := s.pinImportedLogs(ctx, tenant, &p); err != nil {
		return "", err
	}
	nodes, err := s.witnessLines()
	if err != nil {
		return "", err
	}
	return p.keys + p.bounds + nodes + "quorum none\n", nil
}

// policyLines accumulates the lines of a trust policy.
type policyLines struct{ keys, bounds string }

// addBoundedKeys adds keys, each limited to the log size at which it last signed.
func (p *policyLines) addBoundedKeys(ended map[string]int64) error {
	last := slices.SortedFunc(maps.Keys(ended), func(a, b string) int { return cmp.Or(cmp.Compare(ended[b], ended[a]), cmp.Compare(a, b)) })
	for _, key := range last[:min(len(last), maxPinnedKeys)] {
		v, err := note.NewVerifier(key)
		if err != nil {
			return err
		}
		p.keys += "log " + key + "\n"
		p.bounds += fmt.Sprintf("valid %s+%08x - %d\n", v.Name(), v.KeyHash(), ended[key]+1)
	}
	return nil
}

// pinClosedEpochs pins the keys of closed epochs: all keys that existed until then, and the keys that now
// sign their bundles. Each is limited to the size at which it was retired or the log was closed.
func (s *Service) pinClosedEpochs(ctx context.Context, tenant string, p *policyLines) error {
	epoch, err := state.Read(s.State, func(v *state.View) (uint64, error) { return v.Epoch(), nil })
	if err != nil {
		return err
	}
	for e := max(epoch, maxPinnedEpochs+1) - maxPinnedEpochs; e < epoch; e++ {
		for _, name := range []string{tenant, audit.System} {
			h, err := s.State.Log(eventlog.EpochLogName(name, e)).Head()
			if err != nil {
				return err
			}
			if h.Size == 0 {
				continue
			}
			ended, err := s.retiredKeys(ctx, eventlog.EpochLogName(name, e), h)
			if err != nil {
				return damagedError(err, h.Origin)
			}
			follows, err := s.readLeaf(eventlog.EpochLogName(name, e+1), 0)
			if err != nil {
				return damagedError(err, h.Origin)
			}
			for _, k := range s.Keys.SigningKeys() {
				key, err := note.NewEd25519VerifierKey(h.Origin, k.Public[:])
				if err != nil {
					return err
				}
				if _, retired := ended[key]; !retired && (k.State != "retired" || audit.Time(k.Created.UnixNano()) <= follows.TS) {
					ended[key] = h.Size
				}
			}
			if err := p.addBoundedKeys(ended); err != nil {
				return damagedError(err, h.Origin)
			}
		}
	}
	return nil
}

// retiredKeys maps each retired key of a log to the log size recorded at its retirement.
func (s *Service) retiredKeys(ctx context.Context, name string, h eventlog.LogHead) (map[string]int64, error) {
	log := s.State.Log(name)
	root, err := audit.Root(h.Size, log)
	if err != nil {
		return nil, err
	}
	q := Query{Action: string(audit.KeyDestroy)}
	found, err := s.finder.findAll(ctx, name, h, q.terms()...)
	if err != nil {
		return nil, err
	}
	ended := map[string]int64{}
	for _, seq := range found {
		b, matches, err := s.readVerifiedEvent(log, h.Size, root, seq, &q)
		if err != nil {
			return nil, err
		}
		if !matches {
			continue
		}
		leaf, err := audit.DecodeLeaf(b)
		if err != nil {
			return nil, err
		}
		if leaf.Object.Type != signingKeyObjectType {
			continue
		}
		key, _ := leaf.Data["key"].(string)
		size, _ := leaf.Data["log_size"].(string)
		if ended[key], err = strconv.ParseInt(size, 10, 64); err != nil {
			return nil, err
		}
	}
	return ended, nil
}
