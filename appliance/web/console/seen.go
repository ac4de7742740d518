package console

import (
	"errors"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
	"gatehouse/ui/form"
)

// readVersions notes the versions of what the page is about. It must run before the page reads its data: a form may then be refused
// needlessly, but never acts on something newer than the page shows.
func (v *requestContext) readVersions() error {
	page, isOne := access.ObjectOf(v.pagePath())
	v.versions = map[state.Object]string{}
	if page.Kind == "" || v.who.Client == "" {
		return nil
	}
	return v.State.View(func(s *state.View) error {
		objects := []state.Object{page}
		switch {
		case !isOne:
			objects = s.ObjectsOfKind(v.who.Tenant, page.Kind)
		case page.Kind == state.ObjectSession && v.mayOpen("openCase"):
			objects = append(objects, state.Object{Kind: state.ObjectCase, ID: page.ID})
		case page.Kind == state.ObjectRetention:
			objects = append(objects, state.Object{Kind: state.ObjectHolds})
		}
		for _, o := range objects {
			var err error
			if v.versions[o], err = s.VersionOf(v.who.Tenant, o); err != nil { // a damaged row is for the page to report
				v.versions[o] = "unread" // no object has it, so the forms are refused
			}
		}
		return nil
	})
}

// renderCreated responds with the page of an object that the request has just made, and so has not read the version of.
func (v *requestContext) renderCreated(address, title string, p ui.Page) error {
	v.address = address
	if err := v.readVersions(); err != nil {
		return err
	}
	return v.render(title, p)
}

func (v *requestContext) pagePath() string {
	path, _, _ := strings.Cut(v.pageAddress(), "?")
	return path
}

// unseen stands for the version in a form whose page shows nothing that has one. Its command checks what it needs.
const unseen = "none"

// seen returns the field "seen" for a form of the page that is being rendered, or "" if the form's route needs none. It names the
// object that the form acts on if the page has read that, and otherwise the page's own.
func (v *requestContext) seen(action string) string {
	path, _, _ := strings.Cut(action, "?")
	o, needsOne := access.ObjectOf(path)
	if !needsOne {
		return ""
	}
	if v.versions[o] == "" {
		o, _ = access.ObjectOf(v.pagePath())
	}
	version := v.versions[o]
	if own := v.who.Seen; own != nil && own.Object == o && !strings.Contains(v.typed("seen"), own.Version) { // the form has just changed it
		version = own.Version
	}
	if version == "" {
		return unseen
	}
	return strings.Join([]string{string(o.Kind), version, o.ID}, ".")
}

// takeSeen makes the request's commands rest on a form's field "seen".
func (v *requestContext) takeSeen() error {
	field := v.typed("seen")
	page, _, _ := strings.Cut(v.typed(form.PageField), "?")
	_, showsOne := access.ObjectOf(page)
	isForStaff := len(v.pages[v.operation].Roles) > 0 // an identity provider posts forms, too
	if _, needsOne := access.ObjectOf(v.r.URL.Path); !needsOne || !isForStaff || (field == unseen && !showsOne) {
		return nil
	}
	parts := strings.SplitN(field, ".", 3)
	if len(parts) < 3 || len(parts[1])+len(parts[2]) > 4*id.Length {
		return problem.New(problem.Changed, "the form does not say what its page showed, so nothing was done")
	}
	v.who.Seen = &access.Seen{
		State:   v.State,
		Tenant:  v.who.Tenant,
		Object:  state.Object{Kind: state.ObjectKind(parts[0]), ID: parts[2]},
		Version: parts[1],
	}
	return nil
}

// isOutdated reports whether the page that is being rendered has changed since the user filled in a form that has had no effect.
func (v *requestContext) isOutdated() bool {
	hadNoEffect := v.trouble != nil || v.typed(form.ShowField) != ""
	hasMoved := v.isShownAgain && strings.Contains(v.typed("seen"), ".") && v.typed("seen") != v.seen(v.form.Action)
	return v.isRefused(problem.Changed) || (hadNoEffect && hasMoved)
}

// blameChange replaces the refusal of a form from an outdated page. The user must learn that the page is another one now, before
// they correct a field and send it again.
func (v *requestContext) blameChange(err error) error {
	kinds := []problem.Kind{problem.BadValue, problem.Busy, problem.CaseClosed, problem.SessionClosed, problem.EvidenceMissing}
	if p, ok := errors.AsType[*problem.Problem](err); !ok || v.who.Seen == nil || !slices.Contains(kinds, p.Kind) {
		return err
	}
	if current, unread := v.who.Seen.Current(); unread == nil && current != v.who.Seen.Version {
		return proposal.Refusal(state.Changed)
	}
	return err
}
