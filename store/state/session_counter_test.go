package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// openedLink returns a world in which the customer of ses_1 has opened their link, and has not consented.
func openedLink(t *testing.T, version uint32) *world {
	w := foundedAt(t, version)
	c := w.create("ses_1", "sub_ses_1", "")
	p := &command.CreateSession{}
	must(t, proto.Unmarshal(c.Payload, p))
	p.Session.Consent = nil
	p.Session.Ticket = &command.Ticket{Link: "link", LinkUntilNs: w.now + int64(time.Hour)}
	w.ok(w.with(c, p, "ses_1", "sub_ses_1"))
	w.ok(byCustomer(w.command(command.Type_REDEEM_LINK, "ten_a", &command.RedeemLink{Session: "ses_1", Link: "link"})))
	return w
}

func byCustomer(c *command.Command) *command.Command {
	c.Actor = &command.Actor{Type: state.ActorCustomer, Id: "link", Authn: "ticket"}
	return c
}

func (w *world) choose(p *command.ChangeTicket) {
	p.Session = "ses_1"
	w.ok(byCustomer(w.command(command.Type_CHANGE_TICKET, "ten_a", p)))
}

func (w *world) handIn(p *command.HandIn, slots ...string) *command.Command {
	p.Session = "ses_1"
	for _, slot := range slots {
		one := &command.AddEvidence{}
		must(w.t, proto.Unmarshal(w.evidence("ses_1", slot, len(w.log)).Payload, one))
		p.Evidence = append(p.Evidence, one)
	}
	return w.command(command.Type_HAND_IN, "ten_a", p)
}

func (w *world) waitingForStaff() (ids []string) {
	w.view(func(v *state.View) {
		all, err := v.WaitingSessions("ten_a", state.SessionRange{}, 10)
		must(w.t, err)
		for _, s := range all {
			ids = append(ids, s.Id)
		}
	})
	return ids
}

func TestHandInTakesEffectWholeOrNotAtAll(t *testing.T) {
	w := openedLink(t, command.Version)
	consent := &command.Consent{TextVersion: "1", Channel: "paper"}
	w.refusedWith(w.handIn(&command.HandIn{Attended: true}, state.SlotSelfie), state.NoConsent)
	w.refusedWith(w.handIn(&command.HandIn{Consent: consent, Attended: true}, state.SlotSelfie, "no such slot"), state.TriesUsedUp)
	s := w.session("ses_1")
	assert.Nil(t, s.Consent, "consent after a refusal")
	assert.Empty(t, s.Evidence, "pictures after a refusal")
	assert.False(t, s.Attended, "attendance after a refusal")

	w.ok(w.handIn(&command.HandIn{Consent: consent, Attended: true}, state.SlotFront, state.SlotSelfie))
	w.ok(w.submit("ses_1"))
	assert.Equal(t, []string{"cli_admin"}, w.session("ses_1").AttendedBy, "who has attended")
	w.sound()
}

func TestAttendanceNeverCoversARemoteSelfie(t *testing.T) {
	w := openedLink(t, command.Version)
	w.choose(&command.ChangeTicket{Consent: &command.Consent{TextVersion: "1", Channel: "web"}})
	w.ok(w.command(command.Type_ATTEND, "ten_a", &command.Attend{Session: "ses_1"}))
	w.ok(byCustomer(w.evidence("ses_1", state.SlotSelfie, 1)))
	w.refusedWith(w.handIn(&command.HandIn{Attended: true}, state.SlotFront), state.EvidenceMissing)

	w.ok(w.handIn(&command.HandIn{}, state.SlotFront))
	w.ok(w.submit("ses_1"))
	assert.False(t, w.session("ses_1").Attended, "attended")
	assert.Empty(t, w.session("ses_1").VouchedBy, "voucher")
}

func TestDeclinedSessionWaitsUntilItHasConsent(t *testing.T) {
	w := openedLink(t, command.Version)
	assert.Empty(t, w.waitingForStaff(), "waiting at first")

	w.choose(&command.ChangeTicket{Decline: true})
	w.ok(w.tick(w.now + int64(2*time.Hour)))
	assert.Equal(t, []string{"ses_1"}, w.waitingForStaff(), "waiting after the link's end")
	w.sound()

	w.ok(w.handIn(&command.HandIn{Consent: &command.Consent{TextVersion: "1", Channel: state.ChannelBranch}}, state.SlotFront))
	assert.Empty(t, w.waitingForStaff(), "waiting after the consent")
}

func TestWaitingSessionsAreFoundAcrossAnUpgrade(t *testing.T) {
	w := openedLink(t, 8)
	w.choose(&command.ChangeTicket{AskStaff: true})
	assert.Equal(t, []string{"ses_1"}, w.waitingForStaff(), "waiting under version 8")

	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 9}))
	assert.Equal(t, []string{"ses_1"}, w.waitingForStaff(), "waiting under version 9")

	w.ok(w.cancel("ses_1"))
	assert.Empty(t, w.waitingForStaff(), "waiting after the cancellation")
	w.sound()
}
