package console

import (
	"cmp"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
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
		p.Clients = append(p.Clients, v.clientView(row))
	}
	if len(rows) == clientsPerPage {
		p.Next = clientsPath + "?after=" + rows[len(rows)-1].Id
	}
	return p, nil
}

// clientView returns a client with the names of its roles, and without an overlap that has ended.
func (v *requestContext) clientView(of api.Client) ui.Client {
	c := ui.Client{Client: of, RoleNames: roleNames(opt.Strings[access.Role](of.Roles))}
	if !opt.Value(c.OverlapEndsAt).After(v.Now()) {
		c.OverlapEndsAt = nil
	}
	switch days := int(v.Now().Sub(*cmp.Or(c.RotatedAt, &c.CreatedAt)).Hours() / 24); {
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
	p := v.clientDetail(admin.DescribeClient(row))
	p.Manageable, p.CreatedBy = admin.MayManage(v.who, row), v.actorName(row.GetIssuer().GetId())
	return p, nil
}

func (v *requestContext) clientDetail(c api.Client) *ui.ClientDetail {
	p := &ui.ClientDetail{Integration: v.newIntegration(), Client: v.clientView(c)}
	p.IsOperator = slices.Contains(c.Roles, api.RoleOperator)
	p.Overlaps = selectOption(strconv.Itoa(admin.DefaultOverlapHours),
		ui.Option{Value: "0", Text: "No time: the key has leaked"}, ui.Option{Value: "1", Text: "1 hour"}, ui.Option{Value: "24", Text: "1 day"},
		ui.Option{Value: "168", Text: "7 days"}, ui.Option{Value: "720", Text: "30 days"}, ui.Option{Value: "2160", Text: "90 days"})
	return p
}

// showEnrolment shows a client with its new key, this once. by is who created the client, if that is known.
func (v *requestContext) showEnrolment(e *api.Enrolled, by string, err error) error {
	if err != nil {
		return err
	}
	if e.Key == nil { // it has a certificate
		return v.redirect(clientsPath+"/"+e.Client.Id, "done", "client-created")
	}
	p := v.clientDetail(e.Client)
	p.Secret, p.Manageable, p.CreatedBy = *e.Key, true, by
	return v.renderCreated(clientsPath+"/"+p.Id, clientsTitle, p)
}

func (v *requestContext) createClient() error {
	if err := v.checkFirstSubmission(); err != nil {
		return err
	}
	limits := admin.Limits{Branch: access.Branch{Label: v.typed("branch")}, MayVouch: v.typed("may_vouch") != ""}
	e, err := v.Admin.CreateClient(v.ctx(), v.who, v.typed("name"), limits, v.chosenRoles(), v.typed("certificate"), v.idem)
	return v.showEnrolment(e, "", err)
}

func (v *requestContext) rotateClientKey() error {
	p, err := v.clientPage()
	if err != nil {
		return err
	}
	if err := v.checkFirstSubmission(); err != nil {
		return err
	}
	hours, err := strconv.Atoi(v.typed("overlap_hours"))
	if err != nil {
		return problem.New(problem.BadValue, "choose how long the old key keeps working").WithField("overlap_hours")
	}
	e, err := v.Admin.RotateKey(v.ctx(), v.who, p.Id, hours, v.idem)
	return v.showEnrolment(e, p.CreatedBy, err)
}

func (v *requestContext) endClientOverlap() error {
	_, err := v.Admin.EndOverlap(v.ctx(), v.who, v.r.PathValue("client"))
	return v.back("overlap-ended", err)
}

func (v *requestContext) setClientBranch() error {
	to := api.ClientLimits{Branch: new(v.typed("branch"))}
	done := "client-branch"
	if grant := v.typed("may_vouch"); grant != "" { // it has a form of its own, because a grant waits for a second person
		to = api.ClientLimits{MayVouch: new(grant == "yes")}
		done = "vouching-" + grant
	}
	_, err := v.Admin.ChangeLimits(v.ctx(), v.who, v.r.PathValue("client"), to)
	return v.back(done, err)
}

func (v *requestContext) revokeClient() error {
	_, err := v.Admin.Revoke(v.ctx(), v.who, v.r.PathValue("client"))
	return v.leadTo(clientsPath, "client-revoked", err)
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
	row, err := v.Admin.Client(v.ctx(), v.who, v.r.PathValue("client"))
	if err != nil {
		return err
	}
	key := v.typed("secret")
	if hash, err := access.HashKey(key); err != nil || !state.KeyWorks(row, hash, v.Now().UnixNano()) {
		return problem.New(problem.BadValue, "this key does not work any more").WithAdvice("rotate the client's key to get a new profile")
	}
	profile, err := v.encodeProfile(key)
	if err != nil {
		return err
	}
	return v.sendFile(profileName(row.Name, row.Id), "application/json", profile)
}

// encodeProfile returns the file that holds the profile of a key.
func (v *requestContext) encodeProfile(key string) ([]byte, error) {
	profile, err := v.clientProfile(key)
	if err != nil {
		return nil, err
	}
	b, err := json.MarshalIndent(profile, "", "  ")
	return append(b, '\n'), err
}

// profileName names a profile's file after its client, or else after the fallback.
func profileName(client, fallback string) string {
	words := strings.FieldsFunc(strings.ToLower(client), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return cmp.Or(strings.Join(words, "-"), fallback) + ".json"
}
