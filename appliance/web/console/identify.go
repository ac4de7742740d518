package console

import (
	"errors"
	"net"
	"net/http"
	"net/url"
	"time"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
)

// Names of the console's cookies. The __Host- prefix makes browsers accept them only from this host, and only
// over TLS (RFC 6265bis, 4.1.3.2).
const (
	loginCookie    = "__Host-gh"
	deviceCookie   = "__Host-gh-device"
	activityCookie = "__Host-gh-active"
	providerCookie = "__Host-gh-detour"
	// signedOutCookie makes the identity provider ask for credentials. It spares the detour of staff.SignedOutError,
	// and works before an upgrade is finalised.
	signedOutCookie = "__Host-gh-left"
)

// signedOutCookieAge outlasts a session at any identity provider.
const signedOutCookieAge = 365 * 24 * time.Hour

// providerCookieAge limits the round trip to the identity provider. It equals the validity of the cookie's
// content.
const providerCookieAge = 10 * time.Minute

// Identify sets *who to the signed-in user, based on the request's cookie. Without a login, the caller stays
// anonymous.
func (c *Console) Identify(r *http.Request, who *access.Caller) error {
	known, _, err := c.Staff.Authenticate(cookieValue(r, loginCookie))
	if errors.Is(err, problem.New(problem.SignedOut, "")) {
		return nil
	}
	if err != nil {
		return err
	}
	known.Request, known.Route = who.Request, who.Route
	*who = known
	return nil
}

// cookieValue returns a cookie of the request, or "" if it has none of that name.
func cookieValue(r *http.Request, name string) string {
	cookie, err := r.Cookie(name)
	if err != nil {
		return ""
	}
	return cookie.Value
}

// currentLogin returns the signed-in user's login.
func (v *requestContext) currentLogin() (*staff.Login, error) {
	_, l, err := v.Staff.Authenticate(cookieValue(v.r, loginCookie))
	return l, err
}

// visitor returns the sender's identity, address, origin and device.
func (v *requestContext) visitor() staff.Visitor {
	out := staff.Visitor{Caller: v.who, Address: v.r.RemoteAddr, Origin: "https://" + v.r.Host, Device: cookieValue(v.r, deviceCookie)}
	if address, _, err := net.SplitHostPort(v.r.RemoteAddr); err == nil {
		out.Address = address
	}
	return out
}

// setLoginCookies stores a login and the device token in the browser.
func (v *requestContext) setLoginCookies(in *staff.SignInResult) {
	v.setCookie(loginCookie, in.Cookie, 0, http.SameSiteStrictMode)
	v.setCookie(deviceCookie, in.Device, staff.DeviceTTL, http.SameSiteStrictMode)
}

// setCookie sets an HttpOnly cookie, or deletes it if value is empty. If lasts is 0, the cookie expires when
// the browser closes.
func (v *requestContext) setCookie(name, value string, lasts time.Duration, site http.SameSite) {
	c := &http.Cookie{Name: name, Value: value, Path: "/", Secure: true, HttpOnly: true, SameSite: site, MaxAge: int(lasts / time.Second)}
	if value == "" {
		c.MaxAge = -1
	}
	http.SetCookie(v.w, c)
}

// safeRedirect returns the path and query of address if it points into the console, and "" otherwise.
func safeRedirect(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "" || u.Host != "" || u.User != nil || !OwnsPath(u.Path) || u.Path != u.EscapedPath() {
		return ""
	}
	return u.RequestURI()
}
