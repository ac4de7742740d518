package console

import (
	"errors"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/id"
	"gatehouse/ui"
)

// find looks up an ID or searches for customers. The form is posted, because the text is personal data and must not
// appear in a URL.
func (v *requestContext) find() error {
	text := v.r.PostForm.Get("text")
	for kind, path := range map[id.Kind]string{id.Session: "/console/sessions/", id.Subject: "/console/customers/", id.Case: "/console/cases/"} {
		if named := strings.ToLower(strings.TrimSpace(text)); id.Check(kind, named) == nil {
			return v.redirect(path + named)
		}
	}
	p := &ui.Search{Text: text, Names: session.IsStaff(v.who), MayStart: v.mayOpen("openNewVerification")}
	if err := directory.CheckQuery(text); err != nil {
		return err
	}
	found, err := v.sessionByShortID(text)
	switch {
	case err != nil:
	case found != "":
		return v.redirect("/console/sessions/" + found)
	case p.Names:
		err = v.findCustomers(p)
	default:
		err = v.findByReference(p)
	}
	if err != nil {
		return err
	}
	return v.render("Customers", p)
}

// sessionByShortID returns the session with this short ID, or "" if there is none that the user may see.
func (v *requestContext) sessionByShortID(text string) (string, error) {
	found, err := v.Subjects.SessionByShortID(v.ctx(), v.who, text)
	if err != nil || found == "" {
		return "", err
	}
	if _, err = v.Sessions.Get(v.ctx(), v.who, found); errors.Is(err, problem.New(problem.NotFound, "")) {
		return "", nil
	}
	return found, err
}

func (v *requestContext) findCustomers(p *ui.Search) error {
	m, err := v.Subjects.Search(v.ctx(), v.who, p.Text)
	if err != nil {
		return err
	}
	p.Found = &ui.Found{Total: m.Total, Building: m.Building, Indexed: m.Indexed, Unreadable: m.Unreadable}
	for _, c := range m.Customers {
		status := customerStatus(c.Status)
		if c.Imported && c.Status == customers.Monitored {
			status = importedStatus()
		}
		p.Found.Customers = append(p.Found.Customers,
			ui.CustomerRow{ID: c.Subject, Name: c.Name, Reference: c.Reference, Status: status, Since: timeFromNs(c.CreatedNs)})
	}
	return nil
}

// findByReference is the search of branch staff, who must not learn whose name is on file.
func (v *requestContext) findByReference(p *ui.Search) error {
	rows, _, err := v.Sessions.Find(v.ctx(), v.who, session.Query{Reference: p.Text, Newest: true, Limit: sessionsPerPage})
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return problem.New(problem.NotFound, "no verification has this ID or reference").WithField("text").
			WithAdvice("check the spelling: a reference must match exactly")
	}
	p.Sessions = v.sessionRows(rows...)
	return nil
}
