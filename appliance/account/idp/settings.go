package idp

import (
	"crypto/x509"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
)

const (
	maxURL      = 2048 // the length that browsers and proxies accept
	maxMappings = 100
	maxName     = 128 // in bytes, as for other names in the API
)

// IsVisibleASCII reports whether s has only visible ASCII characters (RFC 6749, appendix A: VSCHAR).
func IsVisibleASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r >= 0x7f })
}

// ParseURL parses the address in a setting. It must use HTTPS, unless it is on this host. Only an issuer
// must have no query (RFC 8414, 2).
func ParseURL(field, text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || len(text) > maxURL || !IsVisibleASCII(text) || u.User != nil || u.Fragment != "" ||
		field == "issuer" && u.RawQuery != "" {
		return nil, problem.New(problem.BadValue, "%s must be an address such as https://login.bank.example/realms/staff", field).WithField(field)
	}
	a, err := netip.ParseAddr(u.Hostname())
	if local := u.Hostname() == "localhost" || err == nil && a.IsLoopback(); u.Scheme != "https" && !(u.Scheme == "http" && local) {
		return nil, problem.New(problem.BadValue, "%s must begin with https://", field).WithField(field)
	}
	return u, nil
}

// CheckAuthority refuses a setting for additional CAs that is neither empty nor PEM.
func CheckAuthority(pem string) error {
	if pem != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(pem)) {
		return problem.New(problem.BadValue, "authority has no certificate in PEM form").WithField("authority")
	}
	return nil
}

// CheckRoles validates a mapping of groups, or other values of a claim, to roles.
func CheckRoles(field string, all []*command.Group) error {
	bad := func(format string, args ...any) *problem.Problem {
		return problem.New(problem.BadValue, format, args...).WithField(field)
	}
	if len(all) == 0 || len(all) > maxMappings {
		return bad("%s must list 1 to %d names with a role", field, maxMappings)
	}
	for i, g := range all {
		switch {
		case !isName(g.Name):
			return bad("each name in %s must be one line of 1 to %d bytes", field, maxName)
		case g.Role == string(access.PlatformAdmin): // otherwise a tenant administrator could appoint a platform_admin
			return bad("an identity provider cannot grant the role platform_admin").WithAdvice("invite platform administrators by name")
		case !slices.Contains(access.Roles(), access.Role(g.Role)):
			return bad("there is no role %.40q", g.Role)
		case slices.ContainsFunc(all[:i], func(o *command.Group) bool { return proto.Equal(o, g) }):
			return bad("%q is listed twice with the same role", g.Name)
		}
	}
	return nil
}

func isName(s string) bool {
	return s != "" && len(s) <= maxName && s == strings.TrimSpace(norm.NFC.String(s)) &&
		!strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar })
}
