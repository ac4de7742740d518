package console

import (
	"fmt"
	"image/color"
	"strings"

	"github.com/boombuler/barcode/qr"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/ui"
)

func roleNames(all []access.Role) (names []string) {
	for _, r := range all {
		names = append(names, roleName(r))
	}
	return names
}

// userName returns the display name of the signed-in user.
func (v *requestContext) userName() string { return v.Staff.Name(v.who.Tenant, v.who.Client) }

func (v *requestContext) showAccount() error {
	l, err := v.currentLogin()
	if err != nil {
		return err
	}
	p, err := v.accountPage(v.who, l, v.typed("ticket"))
	if err != nil {
		return err
	}
	return v.render("Your account", p)
}

// accountPage builds the account page for a user and login. ticket is that of a refused form, or empty.
func (v *requestContext) accountPage(who access.Caller, l *staff.Login, ticket string) (*ui.Account, error) {
	a, err := v.Staff.Account(who)
	if err != nil {
		return nil, err
	}
	p := &ui.Account{
		Login:        a.Login,
		Name:         a.Name,
		Organisation: a.Organisation,
		Roles:        roleNames(a.Roles),
		Provider:     a.Provider,
		New:          l.Unset,
		Fresh:        l.Unset || l.HasRecentStepUp(v.Now()),
		Password:     a.Password,
		Codes:        a.Codes,
		Logins:       a.Logins,
	}
	for _, k := range a.Passkeys {
		p.Passkeys = append(p.Passkeys, ui.OwnPasskey{ID: k.ID, Name: k.Name, Host: k.Host, Since: k.Since})
	}
	if !l.Unset {
		if p.Reader, err = v.readerView(); err != nil {
			return nil, err
		}
	}
	if a.Provider {
		return p, nil
	}
	origin := v.visitor().Origin
	e, err := v.Staff.SignInOptions(who.Tenant, origin)
	if err != nil {
		return nil, err
	}
	if !p.Fresh {
		if e.Passkeys && len(a.Passkeys) > 0 {
			asked, err := v.Staff.BeginPasskeyLogin(who.Tenant, origin)
			if err != nil {
				return nil, err
			}
			p.Confirm = passkeyView(asked)
		}
		return p, nil
	}
	if e.Passkeys {
		asked, err := v.Staff.BeginPasskeyRegistration(who, origin)
		if err != nil {
			return nil, err
		}
		p.Make = passkeyView(asked)
	}
	made, err := v.Staff.NewAuthenticator(who, ticket)
	if err != nil {
		return nil, err
	}
	p.Authenticator = &ui.Authenticator{Key: made.Key, Ticket: made.Ticket}
	p.Authenticator.Code, p.Authenticator.Size, err = qrCodePath(made.URL)
	return p, err
}

// quietZone is the margin that readers need around a QR code, in modules (ISO/IEC 18004).
const quietZone = 4

// qrCodePath returns a QR code as an SVG path, and its size including the quiet zone.
func qrCodePath(text string) (path string, size int, err error) {
	code, err := qr.Encode(text, qr.M, qr.Auto)
	if err != nil {
		return "", 0, err
	}
	var b strings.Builder
	n := code.Bounds().Dx()
	for y := range n {
		for x := 0; x < n; x++ {
			run := 0
			for ; x+run < n && code.At(x+run, y) == color.Black; run++ {
			}
			if run > 0 {
				fmt.Fprintf(&b, "M%d %dh%dv1h-%dz", x, y, run, run)
				x += run
			}
		}
	}
	return b.String(), n + 2*quietZone, nil
}

// changeAccount runs do, which changes how the user signs in, and shows the updated account.
func (v *requestContext) changeAccount(do func(l *staff.Login) (in *staff.SignInResult, codes []string, err error)) error {
	l, err := v.currentLogin()
	if err != nil {
		return err
	}
	in, codes, err := do(l)
	if err != nil {
		return err
	}
	who := v.who
	if in != nil { // the browser gets a new login
		v.setLoginCookies(in)
		if who, l, err = v.Staff.Authenticate(in.Cookie); err != nil {
			return err
		}
		who.Request, who.Route = v.who.Request, v.who.Route
	}
	if len(codes) == 0 {
		return v.redirect("/console/account", "done", "account")
	}
	// The codes are shown only once, so render them instead of redirecting.
	v.who = who
	p, err := v.accountPage(who, l, "")
	if err != nil {
		return err
	}
	p.Shown = codes
	return v.render("Your account", p)
}

func (v *requestContext) setPassword() error {
	return v.changeAccount(func(l *staff.Login) (*staff.SignInResult, []string, error) {
		in := v.r.PostForm
		return v.Staff.SetPassword(v.ctx(), v.visitor(), l,
			staff.PasswordChange{Login: in.Get("login"), Password: in.Get("password"), Ticket: in.Get("ticket"), Code: in.Get("code")})
	})
}

func (v *requestContext) regenerateCodes() error {
	return v.changeAccount(func(l *staff.Login) (*staff.SignInResult, []string, error) {
		codes, err := v.Staff.RegenerateRecoveryCodes(v.ctx(), v.who, l)
		return nil, codes, err
	})
}

func (v *requestContext) addPasskey() error {
	return v.changeAccount(func(l *staff.Login) (*staff.SignInResult, []string, error) {
		in, err := v.Staff.AddPasskey(v.ctx(), v.visitor(), l, v.r.PostForm.Get("name"), v.passkeyAnswer())
		return in, nil, err
	})
}

func (v *requestContext) removePasskey() error {
	return v.changeAccount(func(l *staff.Login) (*staff.SignInResult, []string, error) {
		in, err := v.Staff.RemovePasskey(v.ctx(), v.visitor(), l, v.r.PostForm.Get("passkey"))
		return in, nil, err
	})
}

func (v *requestContext) confirmByCode() error {
	return v.changeAccount(func(l *staff.Login) (*staff.SignInResult, []string, error) {
		return nil, nil, v.Staff.Confirm(v.ctx(), v.who, l, v.r.PostForm.Get("code"))
	})
}

func (v *requestContext) confirmByPasskey() error {
	return v.changeAccount(func(l *staff.Login) (*staff.SignInResult, []string, error) {
		return nil, nil, v.Staff.ConfirmPasskey(v.ctx(), v.visitor(), l, v.passkeyAnswer())
	})
}
