package session

import (
	"context"
	"errors"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Usage holds a tenant's usage and quota.
type Usage struct {
	LastMinute int // verifications submitted in the last minute
	Bytes      uint64
	Faces      int // customers' faces; -1 while the gallery is loading
	Quota      *command.Quota
}

// Usage returns a tenant's usage and quota.
func (s *Service) Usage(ctx context.Context, tenant string) (*Usage, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return s.usage(tenant)
}

func (s *Service) usage(tenant string) (*Usage, error) {
	u := &Usage{Faces: -1}
	err := s.store.State.View(func(v *state.View) (err error) {
		if u.Quota, err = v.Quota(tenant); err != nil {
			return err
		}
		now, err := v.Usage(tenant)
		u.LastMinute, u.Bytes = int(state.SubmissionsPerMinute(now, s.store.Now().UnixNano())), now.GetBytes()
		return err
	})
	if err != nil {
		return nil, err
	}
	g, err := s.galleries.Stats(tenant)
	switch {
	case errors.Is(err, faces.ErrLoading), errors.Is(err, packs.ErrNotLoaded):
	case err != nil:
		return nil, err
	default:
		u.Faces = g.Subjects.Templates + g.Subjects.Fallback + g.Subjects.Others
	}
	return u, nil
}

// CheckQuota checks that a tenant may start another verification, before its evidence is accepted. A
// verification in progress is never stopped by the quota.
func (s *Service) CheckQuota(tenant string) error {
	q, err := state.Read(s.store.State, func(v *state.View) (*command.Quota, error) { return v.Quota(tenant) })
	if err != nil || q.Tenant == "" {
		return err
	}
	u, err := s.usage(tenant)
	if err != nil {
		return err
	}
	over := func(what string, is, most uint64, next string) error {
		if most == 0 || is < most {
			return nil
		}
		p := problem.New(problem.OverQuota, "your organisation %s", what)
		if p.After = proposal.QuotaPause; next != "" {
			p.After, p.Next = time.Hour, next
		}
		return p
	}
	more := "delete what is no longer needed, or ask the cluster's operator for a larger quota"
	for _, err := range []error{
		over("has reached its quota of verifications per minute", uint64(u.LastMinute), u.Quota.PerMinute, ""),
		over("has reached its quota of stored evidence", u.Bytes, u.Quota.Bytes, more),
		over("has reached its quota of faces on file", uint64(max(0, u.Faces)), u.Quota.Faces, more),
	} {
		if err != nil {
			return err
		}
	}
	return nil
}
