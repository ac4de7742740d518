package console

import (
	"fmt"

	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const trustPath = "/console/settings/trust"

func (v *requestContext) showTrust() error {
	s, err := v.Trust.Status(v.ctx(), v.who)
	if err != nil {
		return err
	}
	return v.render("Trust store", v.trustPage(s))
}

func (v *requestContext) trustPage(s *trust.Status) *ui.Trust {
	p := &ui.Trust{
		CSCAs:       len(s.CSCAs),
		MayChange:   v.mayOpen("changeTrust"),
		Unreadable:  s.Unreadable,
		Notes:       s.Notes,
		Items:       trustItems("", s.Items),
		StatusLists: trustItems("", s.StatusLists),
	}
	for _, address := range s.MissingStatusLists {
		p.Notes = append(p.Notes, "Open cases wait for the status list "+address)
	}
	if a := s.Active; a != nil {
		p.By, p.Approver, p.Approved = v.actorLabel(a.By.GetId()), v.actorLabel(a.ApprovedBy.GetId()), timeFromNs(a.ApprovedNs)
	}
	for i, c := range s.CSCAs {
		if i == 0 || c.Country != s.CSCAs[i-1].Country {
			p.Countries = append(p.Countries, ui.TrustCountry{Code: c.Country})
		}
		last := &p.Countries[len(p.Countries)-1]
		last.CSCAs = append(last.CSCAs, cscaItems("", c)...)
	}
	if w := s.Pending; w != nil {
		by := w.Version.By.GetId()
		p.Pending = &ui.TrustChange{Version: w.Version.Id, By: v.actorLabel(by), At: timeFromNs(w.Version.AtNs), Own: by == v.who.Client, Notes: w.Notes,
			Items: append(trustItems("To remove", w.Removed), trustItems("To add", w.Added)...)}
		p.Pending.WhyNot = v.whyNotApprove(state.ProposedTrust, "")
		for _, c := range w.Countries {
			p.Pending.Countries = append(p.Pending.Countries, ui.TrustCountry{Code: c.Country, Added: len(c.Added), Removed: len(c.Removed), After: c.After,
				CSCAs: append(cscaItems("To remove", c.Removed...), cscaItems("To add", c.Added...)...)})
		}
	}
	return p
}

func trustItems(change string, all []trust.ItemStatus) (out []ui.TrustItem) {
	for _, i := range all {
		item := ui.TrustItem{ID: i.ID, Kind: wording.Capitalise(i.Kind.Label()), Name: i.Name, Change: change, Fingerprint: i.SHA256,
			Issued: i.Issued, Expires: i.Expires, Stale: i.Stale, Expired: i.Expired, Distrusted: i.Distrusted, Defects: i.Defects}
		switch i.Kind {
		case trust.MasterList:
			item.Detail, item.Root, item.Fingerprint = fmt.Sprintf("usable certificates: %d", i.Count), i.RootName, i.RootSHA256
		case trust.StatusList:
			item.Detail, item.Fingerprint = fmt.Sprintf("entries: %d", i.Count), ""
		case trust.CRL:
			item.Detail, item.Fingerprint = fmt.Sprintf("revoked certificates: %d", i.Count), ""
		}
		out = append(out, item)
	}
	return out
}

func cscaItems(change string, all ...trust.Certificate) (out []ui.TrustItem) {
	for _, c := range all {
		item := ui.TrustItem{Name: c.Subject, Change: change, Fingerprint: c.SHA256, Issued: c.NotBefore, Expires: c.NotAfter, Expired: c.Expired}
		if change != "" {
			item.Kind = trust.CSCA.Label()
		}
		out = append(out, item)
	}
	return out
}

func (v *requestContext) importTrust() error {
	change, release, err := v.ReceiveTrust(v.w, v.r)
	defer release()
	if err != nil {
		return err
	}
	return v.proposeTrust(change)
}

func (v *requestContext) removeTrust() error {
	return v.proposeTrust(trust.Change{Remove: v.r.PostForm["remove"]})
}

func (v *requestContext) proposeTrust(change trust.Change) error {
	s, err := v.Trust.Propose(v.ctx(), v.who, change)
	switch {
	case err != nil:
		return err
	case len(s.Notes) > 0: // nothing was stored
		return v.render("Trust store", v.trustPage(s))
	case s.Pending == nil: // it has needed no approval
		return v.redirect(trustPath, "done", "trust-approved")
	}
	return v.redirect(trustPath, "done", "trust-proposed")
}

func (v *requestContext) approveTrust() error {
	approve := v.r.PostForm.Get("approve") == "yes"
	_, err := v.Trust.Resolve(v.ctx(), v.who, v.typed("version"), approve, v.idem)
	return v.back(map[bool]string{true: "trust-approved", false: "dropped"}[approve], err)
}
