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
	"gatehouse/ui/form"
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

// readProviderForm returns the settings in the form.
func (v *requestContext) readProviderForm() staff.ProviderSettings {
	n := staff.ProviderSettings{Name: v.typed("name"), Issuer: v.typed("issuer"), Client: v.typed("client"), Authority: v.typed("authority"),
		Claim: v.typed("claim"), Scopes: strings.Fields(v.typed("scopes")), FormPost: v.typed("mode") == "form_post"}
	if v.typed("secret") != "" || v.typed("no_secret") != "" {
		n.Secret = new(v.typed("secret"))
	}
	for _, r := range groupRoles() {
		for line := range strings.Lines(v.typed("groups." + string(r))) {
			if name := strings.TrimSpace(line); name != "" {
				n.Groups = append(n.Groups, &command.Group{Name: name, Role: string(r)})
			}
		}
	}
	return n
}

// checkProvider shows what the check of the form's settings has found. On "Check and save", it stores settings that pass. The
// user can overrule the check, because the provider may be down or not be set up yet.
func (v *requestContext) checkProvider() error {
	saves := v.operation == "setProvider"
	if saves && v.typed("unchecked") != "" {
		return v.saveProvider()
	}
	found, failure := v.Staff.CheckProvider(v.ctx(), v.who, v.readProviderForm(), v.visitor().Origin, v.idem)
	if errors.Is(failure, problem.New(problem.BadValue, "")) {
		return failure
	}
	if failure == nil && saves && found.Passed() {
		return v.saveProvider()
	}

	p, err := v.ssoPage()
	if err != nil {
		return err
	}
	p.Overridable = saves
	p.TypedSecret = v.typed("secret") // a check is a step towards saving, and must not cost the secret
	if failure != nil {
		return v.renderRefused(ssoTitle, p, failure)
	}
	labels := map[string]string{"issuer": "Issuer", "authority": "CA certificates", "secret": "Client ID and secret", "scopes": "Scopes",
		"form_post": "Response mode"}
	p.Checked = true
	p.Passed = found.Passed()
	for _, f := range found {
		p.Findings = append(p.Findings, ui.Finding{Field: f.Field, Label: cmp.Or(labels[f.Field], f.Field), Text: toSentence(f.Text), Warning: f.Warning})
		if !f.Warning {
			v.mistakes = append(v.mistakes, form.Mistake{Field: f.Field, Text: toSentence(f.Text)})
		}
	}
	if saves {
		v.status = http.StatusUnprocessableEntity
	}
	v.keepInput()
	return v.render(ssoTitle, p)
}

func (v *requestContext) saveProvider() error {
	_, err := v.Staff.SetProvider(v.ctx(), v.who, v.readProviderForm())
	return v.back("provider-saved", err)
}

func (v *requestContext) removeProvider() error {
	_, err := v.Staff.RemoveProvider(v.ctx(), v.who)
	return v.back("provider-removed", err)
}
