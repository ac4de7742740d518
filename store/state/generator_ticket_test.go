package state_test

import (
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ticketMove issues a capture link and has a customer use it, who is sometimes not its holder.
func (g *generator) ticketMove() {
	s := g.pick(state.Created, state.Collecting)
	link := s.Ticket.GetLink()
	asCustomer := func(typ command.Type, payload proto.Message) {
		c := g.command(typ, "ten_a", payload)
		c.Actor = &command.Actor{Type: state.ActorCustomer, Id: oneOf(g, link, link, link, "other"), Authn: "ticket"}
		g.step(c)
	}
	if link == "" || g.oneIn(2) {
		link = g.name("link")
		until := g.now + int64(oneOf(g, time.Minute, time.Hour, 24*time.Hour))
		g.step(g.command(command.Type_ISSUE_LINK, "ten_a", &command.IssueLink{Session: s.Id, Link: link, UntilNs: until}))
	}
	asCustomer(command.Type_REDEEM_LINK, &command.RedeemLink{Session: s.Id, Link: link, Claim: hash(link)})
	if g.knows(9) && g.oneIn(3) {
		asCustomer(command.Type_CHANGE_TICKET, &command.ChangeTicket{Session: s.Id, Decline: true})
		if g.oneIn(2) {
			g.handIn(s.Id)
		}
	}
	asCustomer(command.Type_CHANGE_TICKET, &command.ChangeTicket{Session: s.Id, Consent: &command.Consent{TextVersion: "1", Channel: "web"}})
	asCustomer(command.Type_CHANGE_TICKET, &command.ChangeTicket{Session: s.Id, NoBack: g.oneIn(3), AskStaff: g.oneIn(2), Resume: g.oneIn(2)})
	asCustomer(command.Type_EXTEND_TICKET, &command.ExtendTicket{Session: s.Id})
	if !s.Retakes || g.find(s.Id).GetTicket() == nil { // before version 5, no customer proposes anything
		return
	}
	for g.knows(8) && g.oneIn(2) {
		for _, p := range g.walletChanges(g.find(s.Id)) {
			asCustomer(command.Type_CHANGE_WALLET, p)
		}
	}
	for _, slot := range []string{state.SlotFront, oneOf(g, state.SlotBack, state.SlotSelfie), state.SlotFront} {
		p := &command.AddEvidence{}
		must(g.t, proto.Unmarshal(g.evidence(s.Id, slot, len(g.log)).Payload, p))
		p.Evidence.Refused = oneOf(g, "", "", "document.blurred", state.ReasonExpired, state.ReasonNotTaken)
		if slot == state.SlotSelfie && g.version() >= 8 {
			p.Evidence.Judged = oneOf(g, "", state.JudgedHarmless, state.JudgedDoubt, state.JudgedAttack)
		}
		asCustomer(command.Type_ADD_EVIDENCE, p)
	}
	if g.knows(9) && g.oneIn(3) {
		g.handIn(s.Id)
	}
	submit := g.submit(s.Id)
	submit.Actor = &command.Actor{Type: state.ActorCustomer, Id: link, Authn: "ticket"}
	g.step(submit)
}

// handIn has staff finish a session at the counter.
func (g *generator) handIn(session string) {
	p := &command.HandIn{Session: session, Attended: g.oneIn(2), Waive: g.oneIn(3)}
	if s := g.find(session); s != nil && state.AwaitsConsent(s) {
		p.Consent = &command.Consent{TextVersion: "1", Channel: oneOf(g, "paper", state.ChannelBranch)}
	}
	for _, slot := range []string{state.SlotFront, oneOf(g, state.SlotBack, state.SlotSelfie)} {
		one := &command.AddEvidence{}
		must(g.t, proto.Unmarshal(g.evidence(session, slot, len(g.log)).Payload, one))
		p.Evidence = append(p.Evidence, one)
	}
	g.step(g.asStaff(g.command(command.Type_HAND_IN, "ten_a", p)))
}

// walletChanges returns a customer's refusal of a wallet, or its response, after which a browser may return.
func (g *generator) walletChanges(s *command.Session) []*command.ChangeWallet {
	first := &command.ChangeWallet{Session: s.GetId(), Request: s.GetWallet().GetRequests()}
	if g.oneIn(4) {
		first.Outcome = "declined"
		return []*command.ChangeWallet{first}
	}

	p := &command.AddEvidence{}
	must(g.t, proto.Unmarshal(g.evidence(s.GetId(), state.SlotWallet, len(g.log)).Payload, p))
	first.Evidence, first.Code = p.Evidence, hash(p.Evidence.Id)
	back := &command.ChangeWallet{Session: s.GetId(), Code: first.Code, Outcome: oneOf(g, state.WalletPresented, "expired"), NoSelfie: g.oneIn(2)}
	return []*command.ChangeWallet{first, back, first}[:1+g.r.IntN(3)]
}
