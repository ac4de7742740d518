package capture

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	tickets "gatehouse/appliance/kyc/capture"
	ui "gatehouse/ui/capture"
	"gatehouse/ui/capture/language"
)

// welcome makes the response that of a tenant's page: in its languages, and open to the frames of its sites.
func (v *visit) welcome(session string, who tickets.Visitor) {
	v.session, v.visitor = session, who
	b, err := v.Tickets.Branding(who.Tenant, "")
	if err != nil { // whatever needs more of the branding reports that
		return
	}
	if v.texts, v.origins = b.Texts, b.EmbedOrigins; len(v.origins) > 0 {
		ancestors := "frame-ancestors " + strings.Join(v.origins, " ")
		v.w.Header().Set("Content-Security-Policy", strings.Replace(contentSecurityPolicy, "frame-ancestors 'none'", ancestors, 1))
	}
}

// setCookie sets a cookie for a path. SameSite must be Lax, because customers arrive from a message on another site. In a frame,
// a browser keeps only a cookie that is partitioned by the embedding site.
func (v *visit) setCookie(name, value, path string) {
	c := &http.Cookie{Name: name, Value: value, Path: path, MaxAge: int(cookieLife.Seconds()), Secure: true, HttpOnly: true,
		SameSite: http.SameSiteLaxMode}
	if len(v.origins) > 0 && v.isFramed() {
		c.SameSite, c.Partitioned = http.SameSiteNoneMode, true
	}
	http.SetCookie(v.w, c)
}

// isFramed reports whether the request is from a frame. Browsers say so only for a navigation, so the script says it for its own requests.
func (v *visit) isFramed() bool {
	return v.r.Header.Get("Sec-Fetch-Dest") == "iframe" || v.r.Header.Get("Gatehouse-Framed") == "true"
}

func (v *visit) chooseLanguage(code string) {
	if language.IsCode(code) {
		v.chosen = code
	}
}

// keepLanguage remembers the language that this request has chosen, and in which session.
func (v *visit) keepLanguage() {
	if slices.Contains(v.texts.Languages(), v.chosen) {
		v.setCookie(languageCookie, v.chosen+"-"+v.session, v.root)
	}
}

// language returns the customer's choice, else the bank's for this session, else a choice in another session, else the browser's.
func (v *visit) language() string {
	wishes := []string{v.chosen, v.visitor.Language, v.cookie(languageCookie), v.r.Header.Get("Accept-Language")}
	if strings.HasSuffix(wishes[2], "-"+v.session) {
		wishes[1] = ""
	}
	return v.texts.Negotiate(strings.Join(wishes, ","))
}

// newPage returns a page with a tenant's branding. at is the link or the session that it belongs to.
func (v *visit) newPage(s ui.State, b *tickets.Branding, at string) *ui.View {
	page := &ui.View{State: s, Root: v.root + "/", Language: v.language(), Texts: b.Texts, Origins: b.EmbedOrigins,
		Links:       ui.Links{Page: at, Return: cmp.Or(v.visitor.ReturnURL, b.ReturnURL, v.visitor.Site)},
		Brand:       ui.Brand{Name: b.Name, Colour: b.Colour, Contact: b.Help},
		NeedsCamera: b.RequireCamera}
	page.IsTrial = v.Services != nil && v.Sources.State.IsTrial()
	page.BeganElsewhere = v.visitor.BeganElsewhere
	if v.r.PathValue("ticket") != "" && !v.followsTab() {
		page.Links.Tab = v.linkPath() + "?show=tab&lang=" + page.Language
	}
	if len(b.Logo) > 0 {
		page.Brand.Logo = at + "/logo"
	}
	return page
}
