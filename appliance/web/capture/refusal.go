package capture

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"gatehouse/appliance/base/problem"
	tickets "gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
	ui "gatehouse/ui/capture"
)

// refusal is an error as a customer's device sees it. The codes are few and fixed, so that no error tells anything
// about a result or the cluster.
type refusal struct {
	Code    string `json:"code"`
	Message string `json:"message"`

	status int
	// A browser gets its current step with the problem, if there is one and the session is known, and otherwise the state.
	problem ui.Problem
	state   ui.State
}

func (r *refusal) Error() string { return r.Code + ": " + r.Message }

var (
	errNoRoute     = &refusal{"not_found", "there is no such route", http.StatusNotFound, "", ui.Expired}
	errNoToken     = &refusal{"no_token", "the request has neither the page's cookie nor a bearer token", http.StatusUnauthorized, "", ui.NoCookie}
	errCrossSite   = &refusal{"forbidden", "the request was sent from another site", http.StatusForbidden, "", ui.Unavailable}
	errTooMany     = &refusal{"too_many_requests", "wait, and send the request again", http.StatusTooManyRequests, ui.Busy, ui.Unavailable}
	errUnavailable = &refusal{"unavailable", "wait, and send the request again", http.StatusServiceUnavailable, "", ui.Unavailable}
	errInternal    = &refusal{"internal", "the request could not be answered", http.StatusInternalServerError, "", ui.Unavailable}
	errWrongStep   = &refusal{"wrong_step", "the session is at another step: read its state", http.StatusConflict, ui.Stale, ui.Unavailable}
	errNoTries     = &refusal{"no_tries", "this cannot be done again: go on, or ask staff", http.StatusConflict, "", ui.Staff}
	errNoConsent   = &refusal{"bad_request", "agree must be true", http.StatusBadRequest, ui.NoConsent, ui.Unavailable}
	errNoFile      = &refusal{"bad_request", "send a picture as the body, or as a form's part named file", http.StatusBadRequest, ui.NoFile, ui.Unavailable}
)

func refusalOfDenial(d *tickets.Denial, p *problem.Problem) *refusal {
	switch d.Reason {
	case tickets.Expired, tickets.Replaced:
		return &refusal{"link_expired", p.Detail, http.StatusGone, "", ui.Expired}
	case tickets.Used:
		return &refusal{"link_used", p.Detail, http.StatusConflict, "", ui.Used}
	case tickets.Moved:
		return &refusal{"moved", p.Detail, http.StatusGone, "", ui.Moved}
	case tickets.OtherBrowser:
		return &refusal{"other_browser", p.Detail, http.StatusForbidden, "", ui.OtherBrowser}
	case tickets.Finished:
		return &refusal{"finished", p.Detail, http.StatusGone, "", ui.Done}
	case tickets.Ended:
		return &refusal{"closed", p.Detail, http.StatusGone, "", ui.Cancelled}
	}
	return &refusal{"link_invalid", p.Detail, http.StatusNotFound, "", ui.Expired}
}

// refusalOf passes on a problem's detail only if it describes the request itself.
func refusalOf(err error, p *problem.Problem) *refusal {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	if d, ok := errors.AsType[*tickets.Denial](err); ok {
		return refusalOfDenial(d, p)
	}
	if errors.Is(err, liveness.ErrStale) {
		return errWrongStep
	}
	switch p.Kind {
	case problem.Malformed, problem.BadValue, problem.UnknownMember, problem.DigestMismatch, problem.NotAChip:
		return &refusal{"bad_request", p.Detail, http.StatusBadRequest, ui.Stale, ui.Unavailable}
	case problem.NotAPicture, problem.BadMediaType, problem.NotASpecimen:
		return &refusal{"not_a_picture", p.Detail, http.StatusUnprocessableEntity, ui.NotPicture, ui.Unavailable}
	case problem.TooLarge:
		return &refusal{"too_large", p.Detail, http.StatusRequestEntityTooLarge, ui.TooLarge, ui.Unavailable}
	case problem.TooSlow:
		return &refusal{"interrupted", p.Detail, http.StatusRequestTimeout, ui.Busy, ui.Unavailable}
	case problem.SessionClosed, problem.EvidenceMissing, problem.Exists:
		return errWrongStep
	case problem.TriesUsedUp, problem.TooManyAttempts, problem.NoFaceOnFile: // only staff can go on, and the customer must not learn why
		return errNoTries
	case problem.SessionExpired:
		return refusalOfDenial(&tickets.Denial{Reason: tickets.Ended}, problem.New(p.Kind, "the verification has ended"))
	case problem.NotFound, problem.SubjectErased, problem.TicketInvalid:
		return refusalOfDenial(&tickets.Denial{Reason: tickets.Unknown}, problem.New(p.Kind, "the link is not known"))
	case problem.TenantSuspended:
		return &refusal{"tenant_suspended", "the bank takes no verifications at present", http.StatusForbidden, "", ui.Unavailable}
	case problem.TooMany, problem.Overloaded, problem.OverQuota:
		return errTooMany
	case problem.Internal, problem.Damaged:
		return errInternal
	}
	return errUnavailable
}

// retryAfter is the least Retry-After. It is about the time of an election.
const retryAfter = 2 * time.Second

// refuse answers with an error, as JSON or as a page that has a way out.
func (v *visit) refuse(err error) {
	p := v.ToProblem(err)
	r := refusalOf(err, p)
	v.report(err, r)
	if d, ok := errors.AsType[*tickets.Denial](err); ok && d.Tenant != "" {
		v.welcome(cmp.Or(v.r.PathValue("session"), tickets.SessionOf(v.r.PathValue("ticket"))), d.Visitor)
	}
	if v.visitor.Follows == "" || v.followerState(r) == "" { // a page that follows the customer polls
		v.Metrics.CountCaptureRefusal(r.Code)
	}
	if r == errTooMany || r == errUnavailable {
		v.w.Header().Set("Retry-After", strconv.Itoa(int(max(retryAfter, p.After).Seconds())))
	}
	v.drain()
	switch {
	case v.isWallet():
		err = v.sendJSON(r.status, map[string]string{"error": "invalid_request", "error_description": r.Message})
	case v.wantsJSON():
		err = v.sendJSON(r.status, r)
	default:
		err = v.sendPage(r.status, v.refusalPage(r))
	}
	if err != nil {
		v.Log.Error("a page could not be written", "request", v.id, "error", err)
		v.send(r.status, "text/plain; charset=utf-8", []byte(r.Message))
	}
}

// report logs an error that is the node's fault, and stops a node whose disk has failed.
func (v *visit) report(err error, r *refusal) {
	if errors.Is(err, disk.ErrSync) || errors.Is(err, blob.ErrSync) {
		v.Fatal(err)
	}
	if r.status >= http.StatusInternalServerError && err != r && !errors.Is(err, context.Canceled) {
		v.Log.Error("a request failed", "request", v.id, "route", v.route, "error", err)
	}
}

// maxDrain is how much of a refused body is read. It covers a phone's picture.
const maxDrain = 16 << 20

// drain discards the rest of a refused body. A browser that is cut off while it uploads shows an error of its own in
// place of our page. Meanwhile the request counts only against its address, so that slow strangers cannot fill the node.
func (v *visit) drain() {
	if len(v.held) > 0 && (v.body.n > 0 || v.r.Header.Get("Expect") == "") {
		v.releaseAfter(1)
		_, _ = io.CopyN(io.Discard, v.body, maxDrain) // the response is written however this ends
	}
}
