package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/ui/form"
)

// findRoute returns the route that matches a path best, and the values of its parameters. Of two equal ones, it prefers GET.
func (c *Console) findRoute(address string) (best route, parameters map[string]string) {
	segments := strings.Split(address, "/")
	for _, r := range c.pages {
		found := map[string]string{}
		matches := slices.EqualFunc(strings.Split(r.Path, "/"), segments, func(pattern, segment string) bool {
			if name, isParameter := strings.CutPrefix(pattern, "{"); isParameter {
				found[strings.TrimSuffix(name, "}")] = segment
				return segment != ""
			}
			return pattern == segment
		})
		isBetter := parameters == nil || len(found) < len(parameters) || (len(found) == len(parameters) && r.Method == http.MethodGet)
		if matches && isBetter {
			best = r
			parameters = found
		}
	}
	return best, parameters
}

// isPage reports whether a route responds with a page, and not with a file or a step of signing in.
func (r route) isPage() bool {
	return strings.HasPrefix(r.Operation, "open") && !slices.Contains([]string{"openAsset", "openPicture", "openProof"}, r.Operation)
}

// pageOf returns the page to which a form's action belongs: the nearest above it, with a few exceptions.
func (c *Console) pageOf(action string) string {
	r, parameters := c.findRoute(action)
	session := "/console/sessions/" + strings.Replace(parameters["case"], "cas_", "ses_", 1) // a decision by the rules has no case yet
	elsewhere := map[string]string{
		"takeCase":       "/console/queue",
		"find":           "/console/sessions",
		"screenName":     "/console/lists",
		"waiveLists":     "/console/lists",
		"endListWaiver":  "/console/lists",
		"unseal":         "/console/cluster",
		"reopenCase":     session,
		"correctCase":    session,
		"issueLink":      path.Dir(action) + "/progress",
		"readChip":       path.Dir(action) + "/progress",
		"skipChip":       path.Dir(action) + "/progress",
		"cancelSession":  path.Dir(action) + "/progress",
		"detachSession":  path.Dir(action) + "/correct",
		"rateCustomer":   path.Dir(action) + "/review",
		"sendReviewLink": path.Dir(action) + "/review",
	}[r.Operation]
	if elsewhere != "" || r.isPage() || !OwnsPath(action) {
		return cmp.Or(elsewhere, action)
	}
	return c.pageOf(path.Dir(action))
}

// formPage returns the address of the page on which the user has filled in the form.
func (v *requestContext) formPage() string {
	return cmp.Or(safeRedirect(v.typed(form.PageField)), v.pageOf(v.r.URL.EscapedPath()))
}

// pageAddress returns the address that opens the page that is being rendered, without the message about the last action.
func (v *requestContext) pageAddress() string {
	if v.r.Method == http.MethodPost {
		return cmp.Or(v.address, v.pageOf(v.r.URL.EscapedPath()))
	}
	query := v.r.URL.Query()
	query.Del("done")
	query.Del("case")
	return (&url.URL{Path: v.r.URL.Path, RawQuery: query.Encode()}).String()
}

// showPage responds with the page at an address, and with the input and the refusal of this request. It runs the page's own
// handler, after the checks that the gate would make.
func (v *requestContext) showPage(address string) error {
	u, err := url.Parse(safeRedirect(address))
	if err != nil {
		return err
	}
	page, parameters := v.findRoute(u.Path)
	unchecked := v.pages[v.operation].Traits & (access.Sealed | access.Local | access.WhileLocked) // by the gate, for this request
	if !page.isPage() || unchecked&^page.Traits != 0 || !v.mayOpen(page.Operation) {
		return problem.New(problem.Forbidden, "that page is not open to you").WithAdvice("choose one from the menu")
	}

	again := *v
	again.operation = page.Operation
	again.isShownAgain = true
	again.who.Route = page.Method + " " + page.Path
	again.who.Purpose = ""
	again.who.Seen = nil
	again.r = (&http.Request{Method: page.Method, URL: u, Host: v.r.Host, Header: v.r.Header, RemoteAddr: v.r.RemoteAddr}).WithContext(v.ctx())
	for name, value := range parameters {
		again.r.SetPathValue(name, value)
	}
	if err := v.Sessions.CheckReach(v.who, parameters["session"], parameters["subject"]); err != nil {
		return err
	}
	return again.serve()
}

// serve runs the route's handler.
func (v *requestContext) serve() error {
	if err := v.readVersions(); err != nil {
		return err
	}
	return v.pages[v.operation].serve(v)
}

// isRefused reports whether the page is shown for a refusal of a kind.
func (v *requestContext) isRefused(kind problem.Kind) bool {
	return errors.Is(v.cause, problem.New(kind, ""))
}
