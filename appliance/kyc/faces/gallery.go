package faces

import (
	"context"
	"strconv"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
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

// RebuildGallery starts a rebuild of the galleries or of the HNSW index, and enables or disables that index for all
// nodes. A repeated request starts nothing.
func (s *Service) RebuildGallery(ctx context.Context, c access.Caller, in api.RebuildRequest, idem *proposal.Idempotency) (*Stats, error) {
	graph, noGraph := opt.Value(in.Graph), opt.Value(in.NoGraph)
	if graph && noGraph {
		return nil, problem.New(problem.BadValue, "graph and no_graph exclude each other").WithField("no_graph").WithAdvice("send one of them")
	}
	again, err := proposal.LookupReplay(s.store.State, c.Client, idem)
	if err != nil {
		return nil, err
	}
	now, err := s.GalleryStats(ctx, c)
	if err != nil || again != nil {
		return now, err
	}
	if s.galleries.isWorking() { // Start catches a task that begins after this check
		return nil, ErrBusy
	}
	e := proposal.Event(c, audit.GalleryRebuild, "gallery", c.Tenant)
	e.Facts = map[string]string{"task": map[bool]string{true: "graph", false: "rebuild"}[graph]}
	typ, payload := command.Type_RECORD, proto.Message(nil)
	if graph || noGraph {
		typ, payload = command.Type_SET_FACE_INDEX, &command.SetFaceIndex{Enabled: graph}
		e.Facts["enabled"] = strconv.FormatBool(graph)
	}
	a, err := s.store.Propose(ctx, c, typ, payload, idem, e)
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
	var r *Report
	if err := s.store.Report(ctx, c.Tenant, "check of the gallery", func(ctx context.Context, w *walk.Worker) (err error) {
		r, err = s.galleries.Verify(ctx, w, c.Tenant)
		return err
	}); err != nil {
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
