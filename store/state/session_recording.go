package state

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// A recording is an attachment that is stored in parts, each a blob with a row of evidence. So whatever copies, repairs or moves a
// picture does the same for a recording, in as little memory. The first part is the attachment.

// sinceRecordings is the version from which a session takes recordings.
const sinceRecordings = 8

const (
	// PartBytes is the size of a recording's parts. The storage tier delivers only whole ones.
	PartBytes = 2_000_000
	// MaxRecordingBytes limits a recording. An hour of a video call has about half of it.
	MaxRecordingBytes = 1 << 30
	// maxSessionParts admits four of the largest recordings, and keeps the session's row below half a megabyte.
	maxSessionParts = 4 * (MaxRecordingBytes/PartBytes + 1)
)

// IsRecording reports whether evidence is a recording, or a part of one.
func IsRecording(e *command.Evidence) bool {
	return IsAttachment(e) && strings.HasPrefix(e.Class, "video/")
}

// HasRecording reports whether a session has one.
func HasRecording(s *command.Session) bool { return slices.ContainsFunc(s.Evidence, IsRecording) }

// PartID returns the id of a recording's part, counted from 0.
func PartID(recording string, n int) string {
	if n == 0 {
		return recording
	}
	return recording + "." + strconv.Itoa(n)
}

// FileID returns the id of the file to which evidence belongs. That is its own, unless it is a later part of a recording.
func FileID(e *command.Evidence) string {
	id, _, _ := strings.Cut(e.Id, ".")
	return id
}

func isLaterPart(e *command.Evidence) bool { return IsRecording(e) && FileID(e) != e.Id }

// countFiles counts evidence, and a recording once.
func countFiles(all []*command.Evidence) int {
	return len(slices.DeleteFunc(slices.Clone(all), isLaterPart))
}

// PartsOf returns the parts of a session's file, in order. Only a recording has several.
func PartsOf(s *command.Session, e *command.Evidence) []*command.Evidence {
	if !IsRecording(e) {
		return []*command.Evidence{e}
	}
	return slices.DeleteFunc(slices.Clone(s.Evidence), func(part *command.Evidence) bool { return FileID(part) != e.Id })
}

// AcceptsRecordings reports whether a session is kept. Unlike other attachments, a recording may precede the decision.
func AcceptsRecordings(s *command.Session) bool { return s.State != Erased && s.State != Expired }

// RecordingMonths returns the retention period of recordings.
func RecordingMonths(p *command.Periods) uint32 { return cmp.Or(p.GetRecordings(), p.GetPictures()) }

// isRecordingCommand reports whether an ATTACH adds or removes a recording.
func (a *applier) isRecordingCommand(s *command.Session, p *command.Attach) bool {
	e := &command.Evidence{Slot: attachmentPrefix, Class: p.Evidence.GetClass()}
	if p.Remove != "" {
		e = EvidenceIn(s, AttachmentSlot(p.Remove))
	}
	return !rule.IsLegacy(a, sinceRecordings) && e != nil && IsRecording(e)
}

// addLaterParts adds the rest of a recording whose first part the session has.
func (a *applier) addLaterParts(s *command.Session, first *command.Evidence, parts []*command.Evidence) error {
	if len(parts) == 0 {
		return nil
	}
	if !IsRecording(first) || FileID(first) != first.Id {
		return rule.Refuse(Malformed)
	}
	if len(s.Evidence)-countFiles(s.Evidence)+len(parts) > maxSessionParts {
		return rule.Refuse(TooManyAttachments)
	}

	for i, part := range parts {
		if !rule.IsValidName(part.GetBlob()) {
			return rule.Refuse(Malformed)
		}
		id := PartID(first.Id, i+1)
		err := a.appendEvidence(s, &command.Evidence{
			Id:      id,
			Slot:    AttachmentSlot(id),
			Class:   first.Class,
			Blob:    part.Blob,
			Stored:  part.Stored,
			Size:    part.Size,
			AddedNs: first.AddedNs,
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// deleteEvidenceWhere deletes the evidence of a session that fits, and counts the files. The caller saves the session.
func (a *applier) deleteEvidenceWhere(s *command.Session, fits func(*command.Evidence) bool) (files int, err error) {
	for _, e := range s.Evidence {
		if !fits(e) {
			continue
		}
		if err := a.deleteEvidence(e); err != nil {
			return 0, err
		}
		if !isLaterPart(e) {
			files++
		}
	}
	s.Evidence = slices.DeleteFunc(s.Evidence, fits)
	return files, nil
}
