package verification

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine/picture"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// neededRetakes maps each slot that needs a new picture to its reason. It is empty if the session is rejected
// anyway, if compliance must see these pictures, or if the tries are used up.
func neededRetakes(row *command.Session, r *measurement.Result) map[string]string {
	again := map[string]string{}
	if !row.Retakes || r.Decision == ruleset.Rejected || r.Triage.Escalate {
		return again
	}
	for _, reason := range r.Reasons {
		if reason.Class != ruleset.Retake {
			continue
		}
		reason.Code = r.RetakeCode(reason)
		for _, in := range r.Pictures(reason.Signal) {
			slot := slotOf(in)
			if !state.TakesSlot(row, slot) {
				continue
			}
			unsent := state.EvidenceIn(row, slot) == nil
			if again[slot] == "" && (records.TriesLeft(row, slot) > 0 || unsent) {
				again[slot] = reason.Code
			}
		}
	}
	return again
}

// AttemptsLeft returns how many more submissions of a session the customer's limit allows, or math.MaxInt if it does not apply.
func (p *Pipeline) AttemptsLeft(row *command.Session) (int, error) {
	if !state.IsReauthentication(row) || state.AwaitsRetake(row) {
		return math.MaxInt, nil
	}

	active, err := p.policies.Active(row.Tenant)
	if err != nil {
		return 0, err
	}
	used, err := state.Read(p.store.State, func(v *state.View) (uint32, error) { return v.Reauthentications(row.Tenant, row.Subject) })
	if err != nil {
		return 0, err
	}
	return max(0, int(active.Settings.MaxReauthentications())-int(used)), nil
}

// reasonForOtherDocument returns why the customer of a capture link should replace the document, or "" if they need not or may
// not. It serves those whom a busy node, or their app, has not told on arrival.
func reasonForOtherDocument(row *command.Session, r *measurement.Result) string {
	mayReplace := row.Ticket != nil && row.Retakes && !state.AwaitsRetake(row) && records.TriesLeft(row, state.SlotFront) > 0
	mustDecide := slices.ContainsFunc(r.Reasons, func(reason ruleset.Reason) bool {
		return reason.Escalate || reason.Outcome == ruleset.Rejected && reason.Signal != ruleset.Unexpired && reason.Signal != ruleset.DocumentAccepted
	})
	if !mayReplace || mustDecide || r.Triage.Escalate {
		return ""
	}
	return r.Unaccepted()
}

// returnAttempt asks for new pictures of a session that is measured. The session remembers a suspected clone, because the
// client may replace the chip data too, and who has come, because they may return as another person.
func (p *Pipeline) returnAttempt(ctx context.Context, v *verification, again map[string]string) error {
	cmd := &command.Return{Retakes: again, ComputeMs: uint64(time.Since(v.started).Milliseconds()), CloneSuspected: v.result.Chip.SuspectsClone()}
	if row := v.session; row.Outcome == "" && v.caller.Test == "" {
		u, err := p.store.SubjectKey(row.Tenant, row.Subject)
		if err != nil {
			return err
		}
		if cmd.Template, err = v.sealTemplate(u); err != nil {
			return err
		}
		if err := standing.NoteShown(u, cmd.Template, v.result.Document); err != nil {
			return err
		}
	}
	return p.requestRetakes(ctx, v.caller, v.session, cmd)
}

// requestRetakes completes and proposes a command that returns the session to the client for new pictures.
func (p *Pipeline) requestRetakes(ctx context.Context, c access.Caller, row *command.Session, cmd *command.Return) error {
	slots := slices.Sorted(maps.Keys(cmd.Retakes))
	var events []*command.Event
	for _, slot := range slots {
		events = append(events, returnEvent(c, row, slot, cmd.Retakes[slot]))
	}
	cmd.Session = row.Id
	cmd.Attempt = row.Attempt
	cmd.Slot = slots[0]
	cmd.Reason = cmd.Retakes[cmd.Slot] + ":" + cmd.Slot
	_, err := p.store.Propose(ctx, c, command.Type_RETURN, cmd, nil, events...)
	return err
}

// returnUnusable requests a replacement for an unusable picture.
func (p *Pipeline) returnUnusable(ctx context.Context, c access.Caller, row *command.Session, refused *measurement.InputError) error {
	slot := slotOf(refused.Input)
	if refused.Input == measurement.Frame {
		var frames []string
		for _, e := range records.SortedEvidence(row.Evidence) {
			if state.LookupSlot(e.Slot).Kind == state.FrameSlot && e.Refused == "" && !e.Challenged {
				frames = append(frames, e.Slot)
			}
		}
		slot = frames[refused.Index]
	}
	reason := cmp.Or(picture.Code(refused.Err), "picture_unusable")

	attempts, err := p.AttemptsLeft(row)
	if err != nil {
		return err
	}
	if attempts == 0 { // as after a slot's last try: a reviewer would have nothing to look at
		return p.fail(ctx, c, row.Id, row.Attempt, reason+":"+slot)
	}

	if row.Retakes && records.TriesLeft(row, slot) > 0 {
		return ignoreStale(p.requestRetakes(ctx, c, row, &command.Return{Retakes: map[string]string{slot: reason}}))
	}
	e := returnEvent(c, row, slot, reason)
	if records.TriesLeft(row, slot) == 0 { // no tries left, so the session fails
		e.Action, e.Result = string(audit.SessionFail), string(audit.Failed)
	}
	_, err = p.store.Propose(ctx, c, command.Type_RETURN,
		&command.Return{Session: row.Id, Attempt: row.Attempt, Slot: slot, Reason: reason + ":" + slot}, nil, e)
	if err == nil && e.Action == string(audit.SessionFail) {
		p.countFinished(row.Tenant, state.Failed)
	}
	return ignoreStale(err)
}

func returnEvent(c access.Caller, row *command.Session, slot, reason string) *command.Event {
	e := proposal.Event(c, audit.SessionReturn, "session", row.Id)
	e.Subject, e.Result, e.Reason, e.Facts = row.Subject, string(audit.Refused), reason, map[string]string{"slot": slot}
	return e
}

func slotOf(in measurement.Input) string {
	return map[measurement.Input]string{measurement.DocumentFront: state.SlotFront, measurement.DocumentBack: state.SlotBack,
		measurement.Selfie: state.SlotSelfie}[in]
}

// InputOf returns what a measurement calls the picture in a slot.
func InputOf(slot string) measurement.Input {
	for _, in := range []measurement.Input{measurement.DocumentFront, measurement.DocumentBack, measurement.Selfie} {
		if slotOf(in) == slot {
			return in
		}
	}
	return measurement.Frame
}
