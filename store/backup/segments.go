package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"gatehouse/store/audit/segment"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// segmentNames returns the names of an audit log's segment, the preferred one first. A restore that
// loses entries can close a log in the middle of a segment which the archive already has in full,
// so the last segment of a closed log is also stored under a name with the log's size.
// So is every segment of a log that may have forked in a rollback.
func segmentNames(h eventlog.LogHead, n int64, forked bool) []string {
	name := path.Join(auditFolder, h.Origin, formatNumber(uint64(n)))
	if forked || h.Size < (n+1)*segment.Leaves {
		return []string{name + "-" + formatNumber(uint64(h.Size)), name}
	}
	return []string{name}
}

// isClosedLog reports whether a name from allLogs belongs to an earlier epoch.
func isClosedLog(name string) bool { return strings.Contains(name, "/") }

func allLogs(s *state.State) (logs []string, err error) {
	return state.Read(s, (*state.View).AllLogs)
}

// PutSegments stores the sealed segments of the audit logs that the archive lacks. A copy of the
// state does not contain their events.
func (a *Archive) PutSegments(ctx context.Context, s *state.State) error {
	forked, err := s.HasForked()
	if err != nil {
		return err
	}
	logs, err := allLogs(s)
	for _, name := range logs {
		if err := a.putLogSegments(ctx, s.Log(name), forked && isClosedLog(name)); err != nil {
			return err
		}
	}
	return err
}

func (a *Archive) putLogSegments(ctx context.Context, log *eventlog.Log, forked bool) error {
	h, err := log.Head()
	if err != nil || h.SegmentCount() == 0 {
		return err
	}
	folder := path.Join(auditFolder, h.Origin)
	entries, err := a.target.List(ctx, folder)
	if err != nil {
		return err
	}
	has := map[string]bool{}
	for _, e := range entries {
		has[path.Join(folder, e.Name)] = true
	}
	for n := range h.SegmentCount() {
		for _, name := range segmentNames(h, n, forked) {
			if has[name] {
				continue
			}
			f, err := log.OpenSegment(n)
			if err != nil {
				return err
			}
			info, err := f.Stat()
			if err == nil {
				err = a.putFile(ctx, name, File{Reader: f, Size: info.Size()})
			}
			if err = errors.Join(err, f.Close()); err != nil {
				return err
			}
		}
	}
	return nil
}

// fetchSegments imports the sealed segments that the state's audit logs lack.
func (a *Archive) fetchSegments(ctx context.Context, s *state.State) error {
	logs, err := allLogs(s)
	if err != nil {
		return err
	}
	for i, name := range logs {
		a.reportProgress("audit logs", i, len(logs))
		if err := a.fetchLogSegments(ctx, s.Log(name), isClosedLog(name)); err != nil {
			return fmt.Errorf("audit log %s: %w", name, err)
		}
	}
	a.reportProgress("audit logs", 1, 1)
	return nil
}

func (a *Archive) fetchLogSegments(ctx context.Context, log *eventlog.Log, mayHaveForked bool) error {
	missing, err := log.MissingSegments()
	if err != nil {
		return err
	}
	h, err := log.Head()
	if err != nil {
		return err
	}
	for _, n := range missing {
		for _, name := range segmentNames(h, n, mayHaveForked) {
			if err = a.getFile(ctx, name, func(f File) error { return log.ImportSegment(n, f) }); !IsDataLoss(err) {
				break
			}
		}
		if err != nil {
			return err
		}
	}
	return log.CheckSegments()
}
