package trust

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/disk"
)

// maxStateSize is the maximum size of a state file: 64 logs with the largest possible checkpoints (JSON
// escaping at most doubles them), or 10,000 typical ones.
const maxStateSize = 64 * 2 * audit.MaxCheckpoint

// AuditorState holds the last verified head of each log. Anyone who can change its file can make the auditor
// accept another history, so only the auditor may have write access.
type AuditorState struct {
	heads  map[string]Head
	losses []Loss
}

// Head is a verified tree head of a log.
type Head struct {
	Size       int64     `json:"size"`
	Root       tlog.Hash `json:"root"`
	Checkpoint string    `json:"checkpoint"` // the whole note
	Seen       time.Time `json:"seen"`
	// Latest is the highest ts_mono of the leaves, or zero if none was read.
	Latest audit.Time `json:"latest,omitzero"`
	// Before is the end of the previous epoch, as recorded in this epoch's first leaf. It is nil if that leaf
	// was not read.
	Before *FinalHead `json:"before,omitempty"`
}

// FinalHead is the final size and root of an epoch.
type FinalHead struct {
	Size int64     `json:"size"`
	Root tlog.Hash `json:"root,omitzero"` // omitted for an empty log
}

// Loss records that the auditor accepted a log that ended with fewer leaves than were verified.
type Loss struct {
	Log      string    `json:"log"`
	Seen     int64     `json:"seen"`
	Kept     int64     `json:"kept"`
	Accepted time.Time `json:"accepted,omitzero"`
}

// stateFile is the JSON form of the state file.
type stateFile struct {
	Format int             `json:"format"`
	Logs   map[string]Head `json:"logs"`
	Losses []Loss          `json:"losses,omitempty"`
}

// formatEpochs is the file format that adds epoch ends and losses. A file without them is written in format
// 1, which earlier releases can read.
const formatEpochs = 2

// ReadState reads the state file at path. A missing file yields an empty state.
func ReadState(path string) (*AuditorState, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &AuditorState{}, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxStateSize+1))
	if err != nil {
		return nil, err
	}
	m, err := ParseSaved(b, ParseState)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w: restore it from its last copy", ErrStateFile, path, err)
	}
	return m, nil
}

// ParseState parses the content of a state file.
func ParseState(b []byte) (*AuditorState, error) {
	var f stateFile
	if err := decodeFile(b, maxStateSize, formatEpochs, &f); err != nil {
		return nil, err
	}
	for origin, h := range f.Logs {
		c, err := audit.ParseCheckpoint([]byte(h.Checkpoint))
		if err != nil {
			return nil, fmt.Errorf("log %.300q: %w", origin, err)
		}
		if c.Origin != origin || c.Size != h.Size || c.Root != h.Root {
			return nil, fmt.Errorf("log %.300q: the entry does not match its checkpoint", origin)
		}
	}
	m := &AuditorState{f.Logs, f.Losses}
	if again, err := m.encode(); err != nil || !bytes.Equal(again, b) {
		return nil, errNotCanonical
	}
	return m, nil
}

// LastHead returns the last verified head of a log. m may be nil.
func (s *AuditorState) LastHead(origin string) (Head, bool) {
	if s == nil {
		return Head{}, false
	}
	h, ok := s.heads[origin]
	return h, ok
}

// LaterEpoch returns the origin of a verified later epoch of the log, or "" if there is none.
func (s *AuditorState) LaterEpoch(origin string) string {
	cluster, tenant, epoch, err := audit.ParseOrigin(origin)
	if s == nil || err != nil {
		return ""
	}
	for _, other := range slices.Sorted(maps.Keys(s.heads)) {
		if c, t, e, err := audit.ParseOrigin(other); err == nil && c == cluster && t == tenant && e > epoch {
			return other
		}
	}
	return ""
}

// PreviousEpoch returns the origin and head of the newest verified epoch before origin, or zero values if
// there is none.
func (s *AuditorState) PreviousEpoch(origin string) (string, Head) {
	cluster, tenant, epoch, err := audit.ParseOrigin(origin)
	if s == nil || err != nil {
		return "", Head{}
	}
	found, newest := "", int64(0)
	for other := range s.heads {
		if c, t, e, err := audit.ParseOrigin(other); err == nil && c == cluster && t == tenant && e < epoch && e > newest {
			found, newest = other, e
		}
	}
	return found, s.heads[found]
}

// Follows reports whether any epoch of the log was verified.
func (s *AuditorState) Follows(origin string) bool {
	_, known := s.LastHead(origin)
	earlier, _ := s.PreviousEpoch(origin)
	return known || earlier != "" || s.LaterEpoch(origin) != ""
}

// OtherTenant returns a verified log of another tenant in the same cluster, unless the state also follows origin.
// Two tenants cannot share a state, because their bundles hold different ranges of the same system log.
func (s *AuditorState) OtherTenant(origin string) string {
	cluster, _, _, err := audit.ParseOrigin(origin)
	if s == nil || err != nil || s.Follows(origin) {
		return ""
	}
	for _, other := range slices.Sorted(maps.Keys(s.heads)) {
		if c, t, _, err := audit.ParseOrigin(other); err == nil && c == cluster && t != audit.System {
			return other
		}
	}
	return ""
}

// EpochEnd returns how a log ended, as recorded in the first leaf of the next epoch.
func (s *AuditorState) EpochEnd(origin string) (FinalHead, bool) {
	next, err := audit.NextEpoch(origin)
	if h, ok := s.LastHead(next); err == nil && ok && h.Before != nil {
		return *h.Before, true
	}
	return FinalHead{}, false
}

// SetPreviousEnd stores the end of the previous epoch, as recorded in the first leaf of origin. It does
// nothing if origin has no stored head.
func (s *AuditorState) SetPreviousEnd(origin string, before FinalHead) {
	if h, ok := s.heads[origin]; ok {
		h.Before = &before
		s.heads[origin] = h
	}
}

// AcceptLoss records a loss that the auditor considers legitimate.
func (s *AuditorState) AcceptLoss(l Loss) {
	l.Accepted = l.Accepted.UTC().Truncate(time.Second)
	s.losses = append(s.losses, l)
}

// SetHead stores c, parsed from note, as the last head of its log. latest is the ts_mono of its last leaf, or
// 0. It returns ErrRollback or ErrFork if c contradicts the stored head. The caller must have verified the
// note, and that c extends the stored head.
func (s *AuditorState) SetHead(c *audit.Checkpoint, note []byte, latest audit.Time, at time.Time) error {
	noted, err := audit.ParseCheckpoint(note)
	if err != nil {
		return err
	}
	if noted.Text() != c.Text() {
		return fmt.Errorf("%w: the note does not match size %d of %s", audit.ErrCheckpoint, c.Size, c.Origin)
	}
	last, ok := s.heads[c.Origin]
	switch {
	case ok && c.Size < last.Size:
		return fmt.Errorf("%w: %s has %d records, but had %d on %s", ErrRollback, c.Origin, c.Size, last.Size, last.Seen.Format(time.DateOnly))
	case ok && c.Size == last.Size && c.Root != last.Root:
		return fmt.Errorf("%w: %s at size %d has the root %v, it was %v on %s", ErrFork, c.Origin, c.Size, c.Root, last.Root, last.Seen.Format(time.DateOnly))
	}
	if ok && c.Size == last.Size { // no new leaf was read
		latest = max(latest, last.Latest)
	}
	if s.heads == nil {
		s.heads = map[string]Head{}
	}
	s.heads[c.Origin] = Head{c.Size, c.Root, string(note), at.UTC().Truncate(time.Second), latest, last.Before}
	return nil
}

// Write replaces the state file durably. Callers must serialise concurrent read-modify-write cycles.
func (s *AuditorState) Write(path string) error {
	b, err := s.Encode()
	if err != nil {
		return err
	}
	return disk.WriteFile(path, b, 0o600)
}

// Encode returns the content of the state file.
func (s *AuditorState) Encode() ([]byte, error) {
	b, err := s.encode()
	if err != nil {
		return nil, fmt.Errorf("writing the auditor's state: %w", err)
	}
	if len(b) > maxStateSize {
		return nil, fmt.Errorf("%w: too large (%d bytes for %d logs, limit %d): start another state file", ErrStateFile, len(b), len(s.heads), maxStateSize)
	}
	return b, nil
}

func (s *AuditorState) encode() ([]byte, error) {
	f := stateFile{format, s.heads, s.losses}
	if f.Logs == nil {
		f.Logs = map[string]Head{}
	}
	if len(f.Losses) > 0 {
		f.Format = formatEpochs
	}
	for _, h := range f.Logs {
		if h.Before != nil {
			f.Format = formatEpochs
		}
	}
	return encodeFile(f)
}
