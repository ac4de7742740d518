package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/ui"
	"gatehouse/ui/form"
)

// refusal takes a request's context from Serve through the gate, which logs the error, to WriteError.
type refusal struct {
	error
	v *requestContext
}

func (r refusal) Unwrap() error { return r.error }

// WriteError responds to a refused request, if possible with the page that it came from. cause is the error that p was derived from.
func (c *Console) WriteError(w http.ResponseWriter, r *http.Request, who access.Caller, p *problem.Problem, cause error) error {
	served, isAdmitted := errors.AsType[refusal](cause)
	v := served.v
	if !isAdmitted {
		v = c.newContext(w, r, who, "")
		if r.Method == http.MethodPost && r.Header.Get("Sec-Fetch-Site") == "same-origin" { // another site's input must not be offered
			_ = v.parseForm() // the page keeps what has arrived
		}
	}
	if p.After > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(p.After/time.Second)+1))
	}

	isGet := r.Method != http.MethodPost
	switch target, _ := c.findRoute(r.URL.Path); {
	case isGet && target.Method == http.MethodPost:
		return v.redirect(c.pageOf(r.URL.EscapedPath()))
	case isGet && isSignedOut(p) && r.Header.Get("Sec-Fetch-Dest") != "empty":
		return v.redirect("/console/sign-in", "next", r.URL.RequestURI())
	case p.Kind == problem.AwaitsApproval:
		return v.showAwaiting(p)
	}

	v.explain(p, cause)
	if v.operation == "unseal" || (p.Kind == problem.Sealed && who.HasRole(access.PlatformAdmin)) {
		return v.render("Sealed", v.sealedPage())
	}
	asksForCode := p.Kind == problem.ConfirmFirst || v.isCodeWrong
	if isAdmitted && !asksForCode && !isSignedOut(p) && p.Kind != problem.Unavailable {
		err := v.showAgain(p)
		if err == nil {
			return nil
		}
		if gone, ok := errors.AsType[*problem.Problem](err); ok && gone.Kind == problem.NotFound && p.Kind == problem.BadValue {
			p = gone // correcting the input would be of no use
			v.mistakes = nil
			v.explain(p, err)
		}
		asksForCode = errors.Is(err, problem.New(problem.ConfirmFirst, ""))
	}
	if asksForCode {
		return v.askForCode()
	}
	return v.showNotice(p)
}

func isSignedOut(p *problem.Problem) bool {
	return p.Kind == problem.Unauthorized || p.Kind == problem.SignedOut
}

// showAgain shows the page of a refused form. A refused filter is a form too, and its page is shown without the filter.
func (v *requestContext) showAgain(p *problem.Problem) error {
	if v.r.Method == http.MethodPost {
		return v.showPage(v.formPage())
	}
	if p.Kind != problem.BadValue || v.r.URL.RawQuery == "" {
		return p
	}
	v.inputs = []*form.Input{{Action: v.r.URL.Path, Values: v.r.URL.Query(), Partial: true, IsQuery: true}}
	return v.showPage(v.r.URL.EscapedPath())
}

// showNotice shows a refusal whose page cannot be shown, with a way back. If the cause can pass, it offers to send the form again.
func (v *requestContext) showNotice(p *problem.Problem) error {
	notice := &ui.MessagePage{Trouble: *v.trouble}
	for _, m := range v.mistakes {
		notice.Detail = strings.TrimSpace(notice.Detail + " " + m.Text)
	}
	v.trouble = nil

	isPost := v.r.Method == http.MethodPost
	v.address = "/console"
	if isPost && p.Kind != problem.NotFound {
		v.address = v.formPage()
		notice.Link = v.address
		notice.LinkText = "Back to the page"
	}
	if isSignedOut(p) {
		notice.Trouble = ui.Trouble{Title: "You are signed out", Detail: "Nothing was changed.", Request: v.who.Request}
		notice.Link = "/console/sign-in?" + url.Values{"next": {v.address}}.Encode()
		notice.LinkText = "Sign in"
	}
	canPass := isSignedOut(p) || v.status >= http.StatusTooManyRequests
	if isPost && canPass && v.hasInput() && v.form.IsComplete() && !v.form.HasSecret() {
		notice.Again = v.carry()
	}
	return v.render(notice.Title, notice)
}

// renderRefused responds with a page that only this refusal leads to, such as one that asks how a file is to be read.
func (v *requestContext) renderRefused(title string, page ui.Page, cause error) error {
	p, isProblem := errors.AsType[*problem.Problem](cause)
	if !isProblem {
		return cause
	}
	v.explain(p, cause)
	return v.render(title, page)
}

// explain has the next page show a refusal in the user's words, with their input.
func (v *requestContext) explain(p *problem.Problem, cause error) {
	v.keepInput()
	if bad := badRows(cause); bad != nil { // the page has a table of them
		p.Heading = fmt.Sprintf("The file has %d mistakes", len(bad.Rows)+bad.More)
		p.Detail = ""
	}
	t := &ui.Trouble{
		Title:   p.Kind.Title(),
		Detail:  toSentence(p.Detail),
		Next:    toSentence(p.Advice()),
		Runbook: runbookFor(p.Kind),
		Request: v.who.Request,
	}
	if len(v.mistakes) == 0 && p.Field != "" && p.Detail != "" {
		v.mistakes = []form.Mistake{{Field: p.Field, Text: t.Detail}}
		t.Detail = ""
	}

	switch p.Kind {
	case problem.BadValue:
		t.Title = "Check what you entered"
		t.Request = "" // a slip in a form needs no reference to the node's log
	case problem.CaseClosed: // the detail says what state the case is in
		t.Title = strings.TrimSuffix(toSentence(p.Detail), ".")
		t.Detail = ""
	case problem.Forbidden:
		explainForbidden(t, p)
	case problem.NoRoute:
		t.Title = "There is no such page"
		t.Detail = ""
	}
	t.Title = cmp.Or(p.Heading, t.Title)
	if strings.HasPrefix(t.Detail, t.Title) { // the detail would repeat the title
		t.Title = strings.TrimSuffix(t.Detail, ".")
		t.Detail = ""
	}
	if strings.Contains(t.Next, "/v1/") { // advice meant for API clients
		t.Next = ""
	}
	v.cause = cause
	v.trouble = t
	v.status = p.Kind.Status()
}

// explainForbidden rewords a refusal for a person, who knows neither credentials nor routes nor the API's names of roles.
func explainForbidden(t *ui.Trouble, p *problem.Problem) {
	t.Title = "You are not allowed to do this"
	if p.Next == "" {
		t.Next = "If you need it for your work, ask your administrator."
	}
	if route, roles, found := strings.Cut(p.Detail, " requires the role "); found && strings.Contains(route, " /") {
		var names []string
		for role := range strings.SplitSeq(roles, ", ") {
			names = append(names, wording.Role(access.Role(role)))
		}
		t.Detail = "It needs the role " + strings.Join(names, " or ") + "."
	}
}

// WriteWaitingPage responds with a page that explains why the node is not ready yet. The browser reloads it
// automatically.
func WriteWaitingPage(w http.ResponseWriter, p *problem.Problem, request string) error {
	look, err := ui.New()
	if err != nil {
		return err
	}
	c := &Console{ui: look}
	w.Header().Set("Refresh", "5")
	SetSecurityHeaders(w.Header())
	v := c.newContext(w, &http.Request{URL: &url.URL{}}, access.Caller{}, "")
	t := ui.Trouble{Title: p.Kind.Title(), Detail: toSentence(p.Detail), Next: toSentence(p.Advice()), Runbook: runbookFor(p.Kind), Request: request}
	return v.renderStatus(p.Kind.Status(), t.Title, &ui.MessagePage{Trouble: t})
}
