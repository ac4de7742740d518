package faces

import (
	"context"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// GalleryStats returns the statistics and task status of the caller's galleries.
func (s *Service) GalleryStats(ctx context.Context, c access.Caller) (*Stats, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return s.galleries.Stats(c.Tenant)
}

// RebuildGallery starts a rebuild or, if graph is set, builds the HNSW index. A repeated request starts
// nothing.
func (s *Service) RebuildGallery(ctx context.Context, c access.Caller, graph bool, idem *proposal.Idempotency) (*Stats, error) {
	again, err := proposal.LookupReplay(s.store.State, c.Client, idem)
	if err != nil {
		return nil, err
	}
	now, err := s.GalleryStats(ctx, c)
	if err != nil || again != nil {
		return now, err
	}
	if now.Task.Busy { // Start catches a task that begins after this check
		return nil, ErrBusy
	}
	e := proposal.Event(c, audit.GalleryRebuild, "gallery", c.Tenant)
	e.Facts = map[string]string{"task": map[bool]string{true: "graph", false: "rebuild"}[graph]}
	a, err := s.store.Propose(ctx, c, command.Type_RECORD, nil, idem, e)
	if err != nil {
		return nil, err
	}
	if a.Replay == nil {
		if err := s.galleries.Start(c.Tenant, graph); err != nil {
			return nil, err
		}
	}
	return s.galleries.Stats(c.Tenant)
}

// VerifyGallery compares the caller's galleries with the templates. It records the result in the audit log
// before it returns.
func (s *Service) VerifyGallery(ctx context.Context, c access.Caller, idem *proposal.Idempotency) (*Report, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	r, err := s.galleries.Verify(ctx, c.Tenant)
	if err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.GalleryVerify, "gallery", c.Tenant)
	e.Facts = map[string]string{"templates": strconv.Itoa(r.Templates), "other_models": strconv.Itoa(r.Others),
		"damaged": strconv.Itoa(r.Damaged), "missing": strconv.Itoa(r.Missing), "different": strconv.Itoa(r.Different), "extra": strconv.Itoa(r.Extra)}
	if !r.OK() {
		e.Result = string(audit.Failed)
	}
	return r, s.store.RecordIdempotent(ctx, c, idem, e)
}
