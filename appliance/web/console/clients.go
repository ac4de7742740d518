package console

import (
	"cmp"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"mime"
	"strconv"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const (
	clientsTitle = "API clients"
	// clientsPerPage lets a bank see all its branches at once, and find one with the browser's search.
	clientsPerPage = 200
)

func (v *requestContext) clientsPage() (*ui.Clients, error) {
	after := v.r.URL.Query().Get("after")
	if after != "" && id.Check(id.Client, after) != nil {
		return nil, problem.New(problem.BadValue, "invalid pagination link")
	}
	rows, err := v.Admin.Clients(v.ctx(), v.who, after, clientsPerPage)
	if err != nil {
		return nil, err
	}
	p := &ui.Clients{Integration: v.newIntegration(), Roles: v.roleOptions([]string{string(access.Operator)})}
	for _, row := range rows {
		p.Clients = append(p.Clients, clientView(row, v.Now()))
	}
	if len(rows) == clientsPerPage {
		p.Next = clientsPath + "?after=" + rows[len(rows)-1].Id
	}
	return p, nil
}

func clientView(row *command.Client, now time.Time) ui.Client {
	c := ui.Client{ID: row.Id, Name: row.Name, Branch: row.Branch, OwnBranch: row.OwnBranch, MinVersion: int(row.MinApiVersion),
		Certificate: len(row.Certificate) > 0, TokenSubject: row.TokenSubject,
		Created: timeFromNs(row.CreatedNs), Rotated: timeFromNs(row.RotatedNs), Revoked: timeFromNs(row.RevokedNs)}
	for _, r := range row.Roles {
		c.Roles = append(c.Roles, roleName(access.Role(r)))
	}
	for _, old := range state.WorkingOldKeys(row, now.UnixNano()) {
		c.OverlapEnds = timeFromNs(old.UntilNs) // the newest ends last
	}
	switch days := int(now.Sub(timeFromNs(cmp.Or(row.RotatedNs, row.CreatedNs))).Hours() / 24); {
	case days < 1:
		c.KeyAge = "Under a day"
	case days == 1:
		c.KeyAge = "1 day"
	default:
		c.KeyAge = fmt.Sprintf("%d days", days)
	}
	return c
}

func (v *requestContext) clientPage() (*ui.ClientDetail, error) {
	row, err := v.Admin.Client(v.ctx(), v.who, v.r.PathValue("client"))
	if err != nil {
		return nil, err
	}
	return v.clientDetail(row), nil
}

func (v *requestContext) clientDetail(row *command.Client) *ui.ClientDetail {
	p := &ui.ClientDetail{Integration: v.newIntegration(), Client: clientView(row, v.Now()), Manageable: admin.MayManage(v.who, row), TypedBranch: row.Branch}
	p.Versions = selectOption(strconv.Itoa(max(1, p.MinVersion)), ui.Option{Value: "1", Text: "Any"}, ui.Option{Value: "2", Text: "2 or later"},
		ui.Option{Value: "3", Text: "3 or later"})
	p.CreatedBy = v.actorName(row.GetIssuer().GetId())
	p.Overlaps = selectOption(cmp.Or(v.typed("overlap_hours"), strconv.Itoa(admin.DefaultOverlapHours)),
		ui.Option{Value: "0", Text: "No time: the key has leaked"}, ui.Option{Value: "1", Text: "1 hour"}, ui.Option{Value: "24", Text: "1 day"},
		ui.Option{Value: "168", Text: "7 days"}, ui.Option{Value: "720", Text: "30 days"}, ui.Option{Value: "2160", Text: "90 days"})
	return p
}

// showEnrolment shows a client with its new key, this once.
func (v *requestContext) showEnrolment(e *admin.Enrolment, err error) error {
	if err != nil {
		return err
	}
	if e.Key == "" { // it has a certificate
		return v.redirect(clientsPath+"/"+e.Client.Id, "done", "client-created")
	}
	p := v.clientDetail(e.Client)
	p.Secret = e.Key
	return v.render(clientsTitle, p)
}

func (v *requestContext) createClient(p *ui.Clients, idem *proposal.Idempotency) error {
	if err := v.checkFirstSubmission(idem); err != nil {
		return err
	}
	p.Name, p.Branch, p.Certificate, p.Roles = v.typed("name"), v.typed("branch"), v.typed("certificate"), v.roleOptions(v.r.PostForm["role"])
	p.OwnBranch = v.typed("own_branch") != ""
	limits := admin.Limits{Branch: access.Branch{Label: p.Branch, Own: p.OwnBranch}}
	return v.showEnrolment(v.Admin.CreateLimitedClient(v.ctx(), v.who, p.Name, limits, v.chosenRoles(), p.Certificate, idem))
}

func (v *requestContext) rotateClientKey(p *ui.ClientDetail, idem *proposal.Idempotency) error {
	if err := v.checkFirstSubmission(idem); err != nil {
		return err
	}
	if err := v.checkConfirmed(); err != nil {
		return err
	}
	hours, err := strconv.Atoi(v.typed("overlap_hours"))
	if err != nil {
		return problem.New(problem.BadValue, "choose how long the old key keeps working").WithField("overlap_hours")
	}
	return v.showEnrolment(v.Admin.RotateKey(v.ctx(), v.who, p.ID, hours, idem))
}

func (v *requestContext) endClientOverlap(p *ui.ClientDetail, _ *proposal.Idempotency) error {
	if err := v.checkConfirmed(); err != nil {
		return err
	}
	if _, err := v.Admin.EndOverlap(v.ctx(), v.who, p.ID); err != nil {
		return err
	}
	return v.redirect(clientsPath+"/"+p.ID, "done", "overlap-ended")
}

func (v *requestContext) setClientBranch(p *ui.ClientDetail, _ *proposal.Idempotency) error {
	p.TypedBranch = v.typed("branch")
	to := admin.LimitsChange{Branch: &p.TypedBranch, OwnBranch: new(v.typed("own_branch") != "")}
	if n, err := strconv.Atoi(v.typed("minimum_api_version")); err == nil {
		to.MinVersion = &n
	}
	if _, err := v.Admin.ChangeLimits(v.ctx(), v.who, p.ID, to); err != nil {
		return err
	}
	return v.redirect(clientsPath+"/"+p.ID, "done", "client-branch")
}

func (v *requestContext) revokeClient(p *ui.ClientDetail, _ *proposal.Idempotency) error {
	if err := v.checkConfirmed(); err != nil {
		return err
	}
	if _, err := v.Admin.Revoke(v.ctx(), v.who, p.ID); err != nil {
		return err
	}
	return v.redirect(clientsPath, "done", "client-revoked")
}

// clientProfile returns the profile of a key, with the nodes that a client can fail over to.
func (v *requestContext) clientProfile(key string) (*api.Profile, error) {
	encode := func(der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	address, trusted, err := v.Endpoint(v.r.Host)
	if err != nil {
		return nil, err
	}
	o, err := v.Members.Overview()
	if err != nil {
		return nil, err
	}
	p := &api.Profile{Server: address, CA: encode(trusted), Key: key}
	for _, m := range o.Members {
		if len(o.Members) > 1 && m.Report.API != "" {
			p.Nodes = append(p.Nodes, api.ProfileNode{Server: m.Report.API, Certificate: encode(m.Report.APICertificate)})
		}
	}
	return p, nil
}

// downloadProfile wraps a key in a profile. The node has only the key's hash, so the key comes from the page that
// showed it, and no later page can offer the download.
func (v *requestContext) downloadProfile() error {
	if err := v.parseForm(); err != nil {
		return err
	}
	row, err := v.Admin.Client(v.ctx(), v.who, v.r.PathValue("client"))
	if err != nil {
		return err
	}
	key := v.typed("secret")
	if hash, err := access.HashKey(key); err != nil || !state.KeyWorks(row, hash, v.Now().UnixNano()) {
		return problem.New(problem.BadValue, "this key does not work any more").WithAdvice("rotate the client's key to get a new profile")
	}
	profile, err := v.clientProfile(key)
	if err != nil {
		return err
	}
	b, err := json.MarshalIndent(profile, "", "  ")
	if err != nil {
		return err
	}
	words := strings.FieldsFunc(strings.ToLower(row.Name), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	name := cmp.Or(strings.Join(words, "-"), row.Id) + ".json"
	v.w.Header().Set("Content-Type", "application/json")
	v.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	_, _ = v.w.Write(append(b, '\n')) // a write error means that the client is gone
	return nil
}
