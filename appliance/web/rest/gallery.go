package rest

import (
	"context"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/faces"
)

func (s *Server) getGallery(r *request) (*api.Gallery, error) {
	stats, err := s.Faces.GalleryStats(r.ctx, r.who)
	if err != nil {
		return nil, err
	}
	return s.galleryFor(r, stats)
}

func (s *Server) rebuildGallery(r *request, in api.RebuildRequest) (*api.Gallery, error) {
	stats, err := s.Faces.RebuildGallery(r.ctx, r.who, in, r.idem)
	if err != nil {
		return nil, err
	}
	return s.galleryFor(r, stats)
}

// verifyGallery checks the caller's gallery. It stops if the caller disconnects or the node stops.
func (s *Server) verifyGallery(r *request) (*api.GalleryReport, error) {
	release, err := s.acquireSlot(r.who, r.Request)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := r.requireNoBody(); err != nil {
		return nil, err
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	report, err := s.Faces.VerifyGallery(ctx, r.who, r.idem)
	if err != nil {
		return nil, err
	}
	return &api.GalleryReport{Ok: report.OK(), Templates: report.Templates, OtherModels: report.Others,
		Damaged: report.Damaged, Missing: report.Missing, Different: report.Different, Extra: report.Extra, First: opt.Of(report.First),
		ComparedByOtherModel: opt.Of(report.Fallback), MigrationModel: opt.Of(report.OtherModel),
		MigrationTemplates: opt.Of(report.OtherTemplates)}, nil
}

// galleryFor returns the statistics of the caller's gallery. Only the platform tenant sees the snapshot
// index, a Raft index that reveals other tenants' activity.
func (s *Server) galleryFor(r *request, stats *faces.Stats) (*api.Gallery, error) {
	platform, err := s.isPlatformTenant(r.who)
	if err != nil {
		return nil, err
	}
	out := galleryResponse(stats)
	if !platform {
		out.SnapshotIndex = nil
	}
	return &out, nil
}

func galleryResponse(s *faces.Stats) api.Gallery {
	out := api.Gallery{Model: s.Model, Subjects: galleryListResponse(&s.Subjects), Blocklist: galleryListResponse(&s.Blocklist),
		SnapshotIndex: opt.Of(int64(s.Snapshot))}
	if s.Applicants != nil {
		l := galleryListResponse(s.Applicants)
		out.Applicants = &l
	}
	out.Task = galleryTaskResponse(&s.Task)
	out.GraphUpkeep = galleryTaskResponse(s.IndexTask)
	return out
}

func galleryTaskResponse(t *faces.TaskStatus) *api.GalleryTask {
	if t == nil || t.Name == "" {
		return nil
	}
	return &api.GalleryTask{Name: api.GalleryTaskName(t.Name), Busy: t.Busy, Done: t.Done, Of: t.Of, Error: opt.Of(t.Error)}
}

func galleryListResponse(l *faces.ListStats) api.GalleryList {
	out := api.GalleryList{Templates: l.Templates, OtherModels: l.Others + l.Fallback, Removed: l.Removed, Segments: l.Segments, Bytes: l.Bytes,
		Locked: l.Locked, Kernel: l.Kernel, Threshold: l.Threshold, ComparedByOtherModel: opt.Of(l.Fallback)}
	if l.Graph > 0 {
		out.Graph = &api.GalleryGraph{Templates: l.Graph, Bytes: l.GraphSize, Recall: l.Recall}
	}
	return out
}
