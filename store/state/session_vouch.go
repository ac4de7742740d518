package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// A file shows nobody's presence, and its sender chooses the channel and claims the attendance. So a selfie counts as attended only
// if one credential has the right to vouch, has claimed that the customer was there, and has uploaded that very selfie.

// ChannelBranch is the channel of a consent that was given before staff. Stating it claims the attendance.
const ChannelBranch = "branch"

// noteClaim records that the actor claims the customer's presence.
func (a *applier) noteClaim(s *command.Session) {
	if hasSafeDefaults(a) && isPerson(a.Actor) && !slices.Contains(s.AttendedBy, a.Actor.Id) {
		s.AttendedBy = append(s.AttendedBy, a.Actor.Id)
	}
}

// HasClaimed reports whether another claim of the customer's presence by a client or user would change nothing.
func (v *View) HasClaimed(s *command.Session, id string) bool { return hasClaimed(v, s, id) }

func hasClaimed(r db.Reader, s *command.Session, id string) bool {
	if !hasSafeDefaults(r) {
		return s.Attended
	}
	return slices.Contains(s.AttendedBy, id)
}

// noteUploader records who has uploaded a selfie.
func (a *applier) noteUploader(e *command.Evidence) {
	if hasSafeDefaults(a) && e.Slot == SlotSelfie {
		e.By = a.Actor
	}
}

// IsSelfieFromBank reports whether a client or user has uploaded a session's selfie, and not the customer. It is false
// for a selfie from before sinceSafeDefaults.
func IsSelfieFromBank(s *command.Session) bool { return isPerson(EvidenceIn(s, SlotSelfie).GetBy()) }

// settleVoucher decides who vouches for the selfie of a session that is being submitted. The right counts as it is now,
// so that taking it away also covers the sessions that are still open.
func (a *applier) settleVoucher(s *command.Session) error {
	s.VouchedBy = ""
	uploader := EvidenceIn(s, SlotSelfie).GetBy()
	if uploader.GetType() == ActorCustomer { // no claim covers a selfie from the customer's own device, or outlives it
		s.Attended = false
		s.AttendedBy = nil
	}
	if !hasSafeDefaults(a) || !slices.Contains(s.AttendedBy, uploader.GetId()) {
		return nil
	}

	may, err := mayVouch(a, s.Tenant, uploader)
	if may {
		s.VouchedBy = uploader.Id
	}
	return err
}

// mayVouch reports whether a client or user has the right to vouch. A user who can upload is a teller in the console.
func mayVouch(r db.Reader, tenant string, who *command.Actor) (bool, error) {
	if isFree(r, tenant) {
		return true, nil
	}
	if who.Type == "user" {
		u, err := db.LoadOptional[command.User](r, table.Users, table.Key(tenant, who.Id))
		return u != nil && u.DisabledNs == 0, err
	}
	c, err := db.LoadOptional[command.Client](r, table.Clients, table.Key(tenant, who.Id))
	return c.GetMayVouch() && c.RevokedNs == 0, err
}
