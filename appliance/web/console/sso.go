package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/ui"
)

const ssoTitle = "Single sign-on"

func (v *requestContext) ssoPage() (*ui.SingleSignOn, error) {
	origin := v.visitor().Origin
	p := &ui.SingleSignOn{Integration: v.newIntegration(), Redirect: origin + staff.ProviderPath,
		Logout: origin + staff.LogoutPath + "?" + url.Values{"organisation": {v.who.Tenant}}.Encode()}
	var err error
	if p.LocalAdmin, err = v.Staff.HasLocalAdmin(v.ctx(), v.who); err != nil {
		return nil, err
	}
	row, err := v.Staff.Provider(v.ctx(), v.who)
	if errors.Is(err, problem.New(problem.NotFound, "")) {
		fillProviderForm(p, staff.ProviderSettings{})
		return p, nil
	}
	if err != nil {
		return nil, err
	}
	fillProviderForm(p, staff.ProviderSettings{Name: row.Name, Issuer: row.Issuer, Client: row.Client, Authority: row.Authority, Claim: row.Claim,
		Groups: row.Groups, Scopes: row.Scopes, FormPost: row.FormPost})
	p.Active, p.HasSecret, p.Since, p.SetBy = true, len(row.Secret) > 0, timeFromNs(row.CreatedNs), v.actorLabel(row.CreatedBy)
	p.SignIn = origin + "/console/sign-in?" + url.Values{"organisation": {v.who.Tenant}}.Encode()
	return p, nil
}

// groupRoles returns the roles that a provider's group can have.
func groupRoles() []access.Role {
	return slices.DeleteFunc(access.Roles(), func(r access.Role) bool { return r == access.PlatformAdmin })
}

func fillProviderForm(p *ui.SingleSignOn, n staff.ProviderSettings) {
	p.Name, p.Issuer, p.Client, p.Authority, p.Claim = n.Name, n.Issuer, n.Client, n.Authority, n.Claim
	p.Scopes, p.FormPost, p.Groups = strings.Join(n.Scopes, " "), n.FormPost, nil
	for _, r := range groupRoles() {
		var names []string
		for _, g := range n.Groups {
			if g.Role == string(r) {
				names = append(names, g.Name)
			}
		}
		p.Groups = append(p.Groups, ui.RoleGroups{Role: string(r), Text: roleName(r), Groups: strings.Join(names, "\n")})
	}
}

// readProviderForm returns the settings in the form, and puts them into the page in case it is shown again.
func (v *requestContext) readProviderForm(p *ui.SingleSignOn) staff.ProviderSettings {
	n := staff.ProviderSettings{Name: v.typed("name"), Issuer: v.typed("issuer"), Client: v.typed("client"), Authority: v.typed("authority"),
		Claim: v.typed("claim"), Scopes: strings.Fields(v.typed("scopes")), FormPost: v.typed("mode") == "form_post"}
	if p.TypedSecret, p.NoSecret = v.typed("secret"), v.typed("no_secret") != ""; p.TypedSecret != "" || p.NoSecret {
		n.Secret = &p.TypedSecret
	}
	for _, r := range groupRoles() {
		for line := range strings.Lines(v.typed("groups." + string(r))) {
			if name := strings.TrimSpace(line); name != "" {
				n.Groups = append(n.Groups, &command.Group{Name: name, Role: string(r)})
			}
		}
	}
	fillProviderForm(p, n)
	return n
}

// runProviderCheck checks the settings and puts the findings into the page.
func (v *requestContext) runProviderCheck(p *ui.SingleSignOn, n staff.ProviderSettings) error {
	found, err := v.Staff.CheckProvider(v.ctx(), v.who, n, v.visitor().Origin, v.idem)
	if err != nil {
		return err
	}
	labels := map[string]string{"issuer": "Issuer", "authority": "CA certificates", "secret": "Client ID and secret", "scopes": "Scopes",
		"form_post": "Response mode"}
	p.Checked, p.Passed = true, found.Passed()
	for _, f := range found {
		p.Findings = append(p.Findings, ui.Finding{Field: f.Field, Label: cmp.Or(labels[f.Field], f.Field), Text: toSentence(f.Text), Warning: f.Warning})
	}
	return nil
}

func (v *requestContext) checkProvider(p *ui.SingleSignOn) error {
	if err := v.runProviderCheck(p, v.readProviderForm(p)); err != nil {
		return err
	}
	return v.render(ssoTitle, p)
}

// saveProvider stores settings that pass the check. The user can overrule it, because the provider may be down or
// not be set up yet.
func (v *requestContext) saveProvider(p *ui.SingleSignOn) error {
	n := v.readProviderForm(p)
	if v.typed("unchecked") == "" {
		err := v.runProviderCheck(p, n)
		if p.Overridable = !p.Passed && !errors.Is(err, problem.New(problem.BadValue, "")); err != nil {
			return err
		}
		if !p.Passed {
			return v.renderStatus(http.StatusUnprocessableEntity, ssoTitle, p)
		}
	}
	if _, err := v.Staff.SetProvider(v.ctx(), v.who, n); err != nil {
		p.Checked = false // "The check passed" would contradict the refusal
		return err
	}
	return v.redirect(ssoPath, "done", "provider-saved")
}

func (v *requestContext) removeProvider(*ui.SingleSignOn) error {
	if _, err := v.Staff.RemoveProvider(v.ctx(), v.who); err != nil {
		return err
	}
	return v.redirect(ssoPath, "done", "provider-removed")
}
