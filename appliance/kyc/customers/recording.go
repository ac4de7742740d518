package customers

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// recordingType returns the media type of a file that begins like MP4, MOV, WebM or Matroska, or "". Nothing else of it is ever parsed.
func recordingType(head []byte) string {
	const boxHeader = 8
	if len(head) < boxHeader+4 {
		return ""
	}
	box, brand := string(head[4:boxHeader]), string(head[boxHeader:boxHeader+4])
	switch {
	case bytes.HasPrefix(head, []byte{0x1a, 0x45, 0xdf, 0xa3}): // EBML, whose header names the type of the document
		if bytes.Contains(head[:min(len(head), 64)], []byte("webm")) {
			return "video/webm"
		}
		if bytes.Contains(head[:min(len(head), 64)], []byte("matroska")) { // Chrome writes it for H.264, even if asked for WebM
			return "video/x-matroska"
		}
	case box == "ftyp" && brand == "qt  ", isQuickTimeBox(box, head[0]):
		return "video/quicktime"
	case box == "ftyp" && !slices.Contains([]string{"M4A ", "M4B ", "M4P ", "crx "}, brand): // sound alone, and a camera's raw picture
		return "video/mp4"
	}
	return ""
}

// isQuickTimeBox reports whether a box can begin an older MOV file, which has no brand. first is the highest byte of its size.
func isQuickTimeBox(box string, first byte) bool {
	return (box == "mdat" && first <= 0x40) || (first == 0 && (box == "moov" || box == "wide"))
}

// checkRecordingFits refuses a recording that a session or its tenant has no room for.
func (s *Service) checkRecordingFits(row *command.Session) error {
	if !state.AcceptsRecordings(row) {
		return problem.New(problem.SessionClosed, "the session has ended without a decision, so its evidence is not kept").
			WithAdvice("add the recording to the customer's next session")
	}
	return s.store.State.View(func(v *state.View) error {
		quota, err := v.Quota(row.Tenant)
		if err != nil || quota.Bytes == 0 {
			return err
		}
		used, err := v.Usage(row.Tenant)
		if err == nil && used.GetBytes() >= quota.Bytes {
			return problem.New(problem.OverQuota, "your organisation has reached its quota of stored evidence").
				WithAdvice("delete what is no longer needed, or ask the cluster's operator for a larger quota")
		}
		return err
	})
}

// viewingPeriod is how long requests for a recording count as one viewing, at the least. A player sends one at each seek.
const viewingPeriod = 30 * time.Minute

// auditViewing records an access to a recording, unless any node has recorded it for this caller and purpose in this period or the last.
func (s *Service) auditViewing(ctx context.Context, c access.Caller, e *command.Event) error {
	tenant, err := s.store.TenantKey(c.Tenant)
	if err != nil {
		return err
	}
	var idem *proposal.Idempotency
	now := s.store.Now()
	for _, at := range []time.Time{now.Add(-viewingPeriod), now} {
		key := fmt.Sprintf("viewing\x00%s %s %d", e.ObjectId, c.Purpose, at.Truncate(viewingPeriod).Unix()) // no client can send that key
		if idem, err = proposal.NewIdempotency(tenant, key, sha256.Sum256([]byte(key))); err != nil {
			return err
		}
		if earlier, err := proposal.LookupReplay(s.store.State, c.Client, idem); earlier != nil || err != nil {
			return err
		}
	}
	_, err = s.store.Propose(ctx, c, command.Type_RECORD, nil, idem, e)
	return err
}
