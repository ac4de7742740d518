package console

import (
	"errors"
	"net/url"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/ui"
)

const (
	blocklistPath   = "/console/blocklist"
	blockingTitle   = "Add to blocklist"
	unblockingTitle = "Remove from blocklist"
	entriesPerPage  = 50 // as in the API
)

// showBlocklist lists the entries. It shows their reasons only after recent authentication, like other personal data.
func (v *requestContext) showBlocklist() error {
	in := v.r.URL.Query()
	if after := in.Get("after"); after != "" && id.Check(id.Block, after) != nil {
		return problem.New(problem.BadValue, "invalid pagination link")
	}
	unconfirmed := v.requireRecentAuth()
	if unconfirmed != nil && (in.Has("reasons") || !errors.Is(unconfirmed, problem.New(problem.ConfirmFirst, ""))) {
		return unconfirmed
	}
	rows, err := v.Faces.Blocklist(v.ctx(), v.who, in.Get("after"), entriesPerPage+1)
	if err != nil {
		return err
	}
	p := &ui.Blocklist{MayChange: v.mayOpen("addBlocked")}
	if len(rows) > entriesPerPage {
		rows = rows[:entriesPerPage]
		p.Next = blocklistPath + "?after=" + rows[len(rows)-1].Id
	}
	var reasons map[string]string
	if v.setBlocklistPurpose(); unconfirmed != nil {
		p.ShowReasons = blocklistPath + "?" + url.Values{"after": {in.Get("after")}, "reasons": {"yes"}}.Encode()
	} else if reasons, err = v.Faces.BlockedReasons(v.ctx(), v.who, rows); err != nil {
		return err
	}
	if p.Entries, err = v.blockedViews(rows, reasons); err != nil {
		return err
	}
	return v.render("Blocklist", p)
}

// setBlocklistPurpose sets the purpose for the audit log from the user's role, which gives no other reason to open the list.
func (v *requestContext) setBlocklistPurpose() {
	if v.who.Purpose = "review"; v.who.HasRole(access.Compliance) {
		v.who.Purpose = "compliance"
	}
}

func (v *requestContext) blockedViews(rows []*command.Blocked, reasons map[string]string) (all []ui.BlockedFace, err error) {
	var sessions []string
	for _, row := range rows {
		if row.Session != "" {
			sessions = append(sessions, row.Session)
		}
	}
	labels, err := v.Subjects.Labels(v.ctx(), v.who, "blocklist", sessions...)
	if err != nil {
		return nil, err
	}
	needy, pack, err := v.Migration.EntriesNeedingOldPack(rows...)
	for _, row := range rows {
		l, onFile := labels[row.Session]
		one := ui.BlockedFace{ID: row.Id, Name: l.Name, Reference: l.Reference, Session: row.Session, OnFile: onFile, Reason: reasons[row.Id],
			By: v.actorLabel(row.CreatedBy), At: timeFromNs(row.CreatedNs)}
		if needy[row.Id] {
			one.NeedsPack = pack
		}
		all = append(all, one)
	}
	return all, err
}

func (v *requestContext) showBlocking() error {
	from := strings.TrimSpace(v.r.URL.Query().Get("from"))
	p := &ui.Blocking{From: from}
	if id.Check(id.Session, from) == nil || id.Check(id.Subject, from) == nil {
		labels, err := v.Subjects.Labels(v.ctx(), v.who, "blocklist", from)
		if err != nil {
			return err
		}
		l, onFile := labels[from]
		p.Chosen, p.Name, p.Reference = onFile, l.Name, l.Reference
	}
	return v.render(blockingTitle, p)
}

func (v *requestContext) addBlocked() (err error) {
	u := v.receiveUpload([]string{"from", "reason"}, []string{"face"})
	defer u.release()
	if err := u.err(); err != nil {
		return err
	}
	picture, isChosen := u.parts["face"]
	from := strings.ToLower(v.typed("from"))
	if isChosen == (from != "") {
		return problem.New(problem.BadValue, "enter an ID or choose a picture, but not both").WithField("from")
	}

	sample := faces.Sample{Picture: picture}
	if from != "" {
		if sample.Session, err = v.sessionOf(from); err != nil {
			return err
		}
	}
	return v.Alone(v.who, v.r, func() error {
		_, err := v.Faces.Block(v.ctx(), v.who, sample, u.text("reason"), v.idem)
		return v.leadTo(blocklistPath, "entry-added", err)
	})
}

// sessionOf returns the session that an ID stands for: for a customer, the one that their identity is from.
func (v *requestContext) sessionOf(text string) (string, error) {
	if id.Check(id.Case, text) == nil {
		text = id.WithKind(id.Session, text)
	}
	if id.Check(id.Session, text) != nil && id.Check(id.Subject, text) != nil {
		found, err := v.sessionByShortID(text)
		if err != nil || found != "" {
			return found, err
		}
		return "", problem.New(problem.NotFound, "this is not the ID of a customer, verification or case").WithField("from")
	}
	labels, err := v.Subjects.Labels(v.ctx(), v.who, "blocklist", text)
	l, onFile := labels[text]
	switch {
	case err != nil:
		return "", err
	case !onFile:
		return "", problem.New(problem.NotFound, "nobody on file has this ID").WithField("from")
	case id.Check(id.Session, text) == nil:
		return text, nil
	case l.Source == "":
		return "", problem.New(problem.NotFound, "no document of this customer was read; enter the ID of one of their verifications").WithField("from")
	}
	return l.Source, nil
}

// removalReasons returns the reasons for removing an entry, with the API's values.
func removalReasons() []ui.Option {
	return selectOption("", ui.Option{Text: "Choose a reason"}, ui.Option{Value: "error", Text: "Added in error"},
		ui.Option{Value: "retention", Text: "No longer needed"}, ui.Option{Value: "subject_request", Text: "Request by the person"},
		ui.Option{Value: "legal", Text: "Legal obligation"})
}

func (v *requestContext) unblockingPage() (*ui.Unblocking, error) {
	v.setBlocklistPurpose()
	p := &ui.Unblocking{Entry: ui.BlockedFace{ID: v.r.PathValue("entry")}, Reasons: removalReasons()}
	p.TakesTwo = v.takesTwo()
	row, reason, err := v.Faces.GetBlocked(v.ctx(), v.who, p.Entry.ID)
	if errors.Is(err, problem.New(problem.Damaged, "")) { // it must be possible to remove a damaged entry
		return p, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := v.blockedViews([]*command.Blocked{row}, map[string]string{row.Id: reason})
	if err != nil {
		return nil, err
	}
	p.Entry = all[0]
	return p, nil
}

func (v *requestContext) removeBlocked() error {
	_, err := v.Faces.Unblock(v.ctx(), v.who, v.r.PathValue("entry"), v.typed("reason"))
	return v.leadTo(blocklistPath, "entry-removed", err)
}
