package rest

import (
	"context"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/faces"
)

func (s *Server) GetGallery(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		stats, err := s.Faces.GalleryStats(r.Context(), c)
		if err != nil {
			return err
		}
		return s.writeGallery(w, c, http.StatusOK, stats)
	})
}

func (s *Server) RebuildGallery(w http.ResponseWriter, r *http.Request, params api.RebuildGalleryParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.RebuildRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		stats, err := s.Faces.RebuildGallery(r.Context(), c, in.Graph != nil && *in.Graph, idem)
		if err != nil {
			return err
		}
		return s.writeGallery(w, c, http.StatusAccepted, stats)
	})
}

// VerifyGallery checks the caller's gallery. It may run as long as an event stream, and stops if the caller
// disconnects or the node stops.
func (s *Server) VerifyGallery(w http.ResponseWriter, r *http.Request, params api.VerifyGalleryParams) {
	s.handle(w, r, func(c access.Caller) error {
		return s.RunLimited(c, r, func() error {
			if err := requireNoBody(r); err != nil {
				return err
			}
			idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r))
			if err != nil {
				return err
			}
			if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(streamTimeout + MaxWait)); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(r.Context(), streamTimeout)
			defer cancel()
			defer context.AfterFunc(s.Stopping, cancel)()
			report, err := s.Faces.VerifyGallery(ctx, c, idem)
			if err != nil {
				return err
			}
			return writeJSON(w, http.StatusOK, api.GalleryReport{Ok: report.OK(), Templates: report.Templates, OtherModels: report.Others,
				Damaged: report.Damaged, Missing: report.Missing, Different: report.Different, Extra: report.Extra, First: ptrOrNil(report.First),
				ComparedByOtherModel: ptrOrNil(report.Fallback), MigrationModel: ptrOrNil(report.OtherModel),
				MigrationTemplates: ptrOrNil(report.OtherTemplates)})
		})
	})
}

// writeGallery writes the statistics of the caller's gallery. Only the platform tenant sees the snapshot
// index, a Raft index that reveals other tenants' activity.
func (s *Server) writeGallery(w http.ResponseWriter, c access.Caller, code int, stats *faces.Stats) error {
	platform, err := s.isPlatformTenant(c)
	if err != nil {
		return err
	}
	out := galleryResponse(stats)
	if !platform {
		out.SnapshotIndex = nil
	}
	return writeJSON(w, code, out)
}

func galleryResponse(s *faces.Stats) api.Gallery {
	out := api.Gallery{Model: s.Model, Subjects: galleryListResponse(&s.Subjects), Blocklist: galleryListResponse(&s.Blocklist),
		SnapshotIndex: ptrOrNil(int64(s.Snapshot))}
	if s.Applicants != nil {
		l := galleryListResponse(s.Applicants)
		out.Applicants = &l
	}
	if t := s.Task; t.Name != "" {
		out.Task = &api.GalleryTask{Name: api.GalleryTaskName(t.Name), Busy: t.Busy, Done: t.Done, Of: t.Of, Error: ptrOrNil(t.Error)}
	}
	return out
}

func galleryListResponse(l *faces.ListStats) api.GalleryList {
	out := api.GalleryList{Templates: l.Templates, OtherModels: l.Others + l.Fallback, Removed: l.Removed, Segments: l.Segments, Bytes: l.Bytes,
		Locked: l.Locked, Kernel: l.Kernel, Threshold: l.Threshold, ComparedByOtherModel: ptrOrNil(l.Fallback)}
	if l.Graph > 0 {
		out.Graph = &api.GalleryGraph{Templates: l.Graph, Bytes: l.GraphSize, Recall: l.Recall}
	}
	return out
}
