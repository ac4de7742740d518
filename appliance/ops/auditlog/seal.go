package auditlog

import (
	"context"
	"fmt"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
)

// sealEvery is how often the logs are checked for full segments. At a hundred events a second, a segment is
// full after eleven minutes.
const sealEvery = 10 * time.Second

// Run seals full segments until ctx ends. It also keeps the unsealed events indexed, so that searches need
// not wait for indexing.
func (s *Service) Run(ctx context.Context) {
	for range task.Every(ctx, sealEvery, nil) {
		if err := s.Seal(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("cannot seal a full audit log segment; it stays in the state", "error", err)
		}
		if err := s.indexRecent(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("the newest events of an audit log cannot be indexed", "error", err)
		}
	}
}

// indexRecent indexes the recent events of up to maxCachedTails logs.
func (s *Service) indexRecent(ctx context.Context) error {
	logs, err := s.Logs()
	if err != nil {
		return err
	}
	for _, name := range logs[:min(len(logs), maxCachedTails)] {
		h, err := s.State.Log(name).Head()
		if err != nil {
			return err
		}
		if _, err := s.finder.indexRecentSegments(ctx, name, h, h.SegmentCount()); err != nil {
			return err
		}
	}
	return nil
}

// Seal moves all full segments from the state into files. It resumes after an interruption: a file is written
// atomically, and the state records which leaves have been dropped.
func (s *Service) Seal(ctx context.Context) error {
	logs, err := s.allLogs()
	if err != nil {
		return err
	}
	for _, name := range logs {
		log := s.State.Log(name)
		for {
			h, err := log.Head()
			if err != nil {
				return err
			}
			n, full := h.NextSegmentToSeal()
			if !full {
				break
			}
			if err := s.sealSegment(ctx, name, h, n); err != nil {
				return fmt.Errorf("segment %d of %s: %w", n, h.Origin, err)
			}
			if !s.IsLeader() {
				break // the file is written; only the leader drops the leaves
			}
		}
	}
	return nil
}

// sealSegment durably writes the segment's file and index on this node. The leader then drops the leaves from the
// state.
func (s *Service) sealSegment(ctx context.Context, name string, h eventlog.LogHead, n int64) error {
	if err := s.State.Log(name).WriteSegment(ctx, n); err != nil {
		return err
	}
	if _, err := s.finder.openSegment(ctx, name, h.Origin, n); err != nil {
		return err
	}
	for until := h.Sealed; s.IsLeader() && until < (n+1)<<segment.Height; {
		if err := ctx.Err(); err != nil {
			return err
		}
		until = min(until+eventlog.MaxLeavesPerSeal, (n+1)<<segment.Height)
		if _, err := s.Propose(ctx, access.Caller{}, command.Type_SEAL_SEGMENT, &command.SealSegment{Log: name, Until: uint64(until)}, nil); err != nil {
			return err
		}
	}
	return nil
}
