package console

import (
	"context"
	"net/url"
	"regexp"
	"strings"
	"time"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/counter"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const (
	readChipField = "read_chip"
	// shownParameter has the mark of the reading's status that the browser shows.
	shownParameter = "shown"
	// readerWait is how long the reload of a reading's page waits for news. Meanwhile the browser keeps the page, and the keyboard its place.
	readerWait = 20 * time.Second
)

// accessNumber matches a card access number (ICAO 9303 part 11, 9.7.3).
var accessNumber = regexp.MustCompile(`^[0-9]{6}$`)

// readerView returns the account page's card for the user's chip reader, or nil if they are no teller.
func (v *requestContext) readerView() (*ui.OwnReader, error) {
	if !v.mayOpen("pairReader") {
		return nil, nil
	}
	since, err := v.Staff.ReaderPairedAt(v.who)
	if err != nil || since.IsZero() {
		return &ui.OwnReader{}, err
	}
	return &ui.OwnReader{Since: since, IsConnected: v.Counter.Status(v.ctx(), v.who).IsConnected}, nil
}

// pairReader shows a pairing code. Nothing changes until a program redeems it.
func (v *requestContext) pairReader() error {
	code, err := v.Staff.NewPairingCode(v.who)
	if err != nil {
		return err
	}
	l, err := v.currentLogin()
	if err != nil {
		return err
	}
	p, err := v.accountPage(v.who, l, "")
	if err != nil {
		return err
	}
	p.Reader = &ui.OwnReader{Code: code, Minutes: int(staff.PairingTTL.Minutes())}
	return v.render("Your account", p)
}

func (v *requestContext) unpairReader() error {
	return v.back("unpaired", v.Staff.UnpairReader(v.ctx(), v.who))
}

// canReadChip reports whether the user has a reader, and a session takes a reading. A new session has only a kind.
func (v *requestContext) canReadChip(s *session.Session) (bool, error) {
	since, err := v.Staff.ReaderPairedAt(v.who)
	if err != nil || since.IsZero() {
		return false, err
	}
	hasTries := s.ChipReadings < state.MaxChipReadings && isReplaceable(s.Session, state.SlotChip)
	return hasTries && v.who.Test != state.SpecimenTenant, nil
}

// readChip has the teller's reader read a session's chip again.
func (v *requestContext) readChip() error {
	s, err := v.Sessions.Get(v.ctx(), v.who, v.r.PathValue("session"))
	if err != nil {
		return err
	}
	can := strings.ReplaceAll(v.typed("can"), " ", "")
	if can != "" && !accessNumber.MatchString(can) {
		return problem.New(problem.BadValue, "a card access number has six digits").WithField("can")
	}
	if err := v.Sessions.CheckChipReading(v.who, s.Id); err != nil {
		return err
	}
	v.Counter.Ask(v.ctx(), v.who, s.Id, can)
	return v.redirect(progressPath(s.Id))
}

// skipChip has a session verified by its pictures. It leaves no trace of the readings that have failed.
func (v *requestContext) skipChip() error {
	s, err := v.Sessions.Get(v.ctx(), v.who, v.r.PathValue("session"))
	if err != nil {
		return err
	}
	v.Counter.Withdraw(v.ctx(), v.who, s.Id)
	if err := v.Sessions.SubmitIfComplete(v.ctx(), v.who, s.Id); err != nil {
		return inTellersWords(err)
	}
	return v.redirect(progressPath(s.Id))
}

// awaitReader returns the teller's request for a session, which is empty if they have made none. If the browser has reloaded by itself, it
// first waits for something new to show.
func (v *requestContext) awaitReader(session string) (counter.Status, error) {
	if !v.mayOpen("readChip") {
		return counter.Status{}, nil
	}
	if since, err := v.Staff.ReaderPairedAt(v.who); err != nil || since.IsZero() {
		return counter.Status{}, err
	}

	if shown := v.r.URL.Query().Get(shownParameter); shown != "" && !v.isShownAgain {
		ctx, cancel := context.WithTimeout(v.ctx(), readerWait)
		defer cancel()
		defer context.AfterFunc(v.Stopping, cancel)()
		v.Counter.Watch(ctx, v.who, shown)
	}
	status := v.Counter.Status(v.ctx(), v.who)
	if status.Session != session {
		return counter.Status{}, nil
	}
	if err := v.Health.Node.Read(v.ctx()); err != nil { // another node may just have stored the chip
		return status, err
	}
	return status, v.readVersions()
}

// chipReadingView returns the card of a request that is open or has failed, and has the browser follow an open one.
func (v *requestContext) chipReadingView(s *session.Session, status counter.Status) *ui.ChipReading {
	p := &ui.ChipReading{Percent: status.Percent, IsReading: status.Stage == counter.Reading}
	if !p.IsReading {
		p.Warning = programWarning(status)
	}
	switch {
	case status.Stage == counter.Failed:
		p.Title = "The chip was not read"
		p.Text = failureText(status.Failure)
		p.IsOver = true
	case v.r.URL.Query().Has("number") || v.trouble != nil: // a reload would wipe the input away
		p.Title = "Read the chip"
		p.Text = "Put the document on the reader."
		p.IsOver = true
	case p.IsReading:
		p.Title = "Reading the chip"
		p.Text = "Leave the document on the reader."
	default:
		p.Title = "Put it on the reader"
		p.Text = "Lay the document flat on the reader, and leave it there. The result appears here."
		if status.Failure != nil {
			p.Text = "The reading broke off. " + p.Text
		}
	}

	if p.IsOver {
		p.MayRepeat = v.Sessions.CheckChipReading(v.who, s.Id) == nil
	} else {
		v.w.Header().Set("Refresh", "1; url="+progressPath(s.Id)+"?"+url.Values{shownParameter: {status.Mark()}}.Encode())
	}
	return p
}

func programWarning(status counter.Status) string {
	switch {
	case !status.IsConnected:
		return "The reader’s program does not answer. Start gatehouse-reader on your computer."
	case status.IsUnplugged:
		return "The program finds no reader. Check that it is plugged in."
	}
	return ""
}

// failureText tells a teller why a request has failed. Whether the chip is genuine is never among the reasons.
func failureText(f *chiprelay.Failure) string {
	if f == nil {
		return "No chip has answered in time. A document with a chip has the chip’s symbol on its cover or its front."
	}
	switch f.Reason {
	case chiprelay.NoAccessData:
		return "The picture has no readable machine-readable zone, which opens the chip. Type the card access number, if the document has one."
	case chiprelay.WrongAccessData:
		return "The chip does not open. Check that it is the document that you have photographed, or type its card access number."
	case chiprelay.NoPassport:
		return "The card on the reader is no passport or identity card with a chip. Take other cards away."
	case chiprelay.Unsupported, chiprelay.BadRelay:
		return "Gatehouse cannot read this chip. If you have typed a card access number, try without it."
	case chiprelay.Interrupted:
		return "The reading broke off. Take the document out of its cover, and try it open or on its other side."
	}
	return toSentence(f.Detail)
}
