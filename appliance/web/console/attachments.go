package console

import (
	"cmp"
	"crypto/rand"
	"io"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/store/id"
	"gatehouse/ui"
)

// attachments returns the card of a person's attachments. New ones go to the session to, and the forms lead back to a
// case, or else to the profile.
func (v *requestContext) attachments(r *customers.Record, to, ofCase string) (*ui.Attachments, error) {
	card := &ui.Attachments{Session: to, Case: ofCase, Purpose: cmp.Or(v.who.Purpose, "review"), MayRemove: v.mayOpen("removeAttachment"), Key: rand.Text()}
	if v.who.Test != "" || !v.mayOpen("addAttachment") {
		card.Session = ""
	}
	all, err := v.Subjects.AttachmentsOf(r)
	for _, a := range all {
		file := ui.Attachment{
			Path:     "/console/sessions/" + a.Session.Id + "/attachments/" + a.Id,
			Name:     a.Name,
			Bytes:    a.Bytes(),
			Internal: a.Internal,
			By:       v.actorLabel(a.By.GetId()),
			At:       timeFromNs(a.AddedNs),
		}
		card.Files = append(card.Files, file)
		if a.IsRecording() && (ofCase == "" || a.Session.Id == to) { // another session's must not pass for that of the case
			card.Recordings = append(card.Recordings, file)
		}
	}
	if err == nil && card.Session != "" {
		card.Internal, err = v.Subjects.IsInternalByDefault(v.who.Tenant, to)
	}
	return card, err
}

// addAttachment streams the form's file, which is its last field, because a recording does not fit into memory.
func (v *requestContext) addAttachment() error {
	const maxFields = 16
	form, err := v.r.MultipartReader()
	if err != nil {
		return problem.New(problem.BadMediaType, "the body must be multipart/form-data")
	}
	fields := &upload{parts: map[string][]byte{}}
	for range maxFields {
		part, err := form.NextPart()
		if err != nil {
			break
		}
		if part.FormName() == "file" {
			return v.attach(fields, part)
		}
		if fields.parts[part.FormName()], err = io.ReadAll(io.LimitReader(part, maxUploadText)); err != nil {
			break
		}
	}
	return problem.New(problem.Malformed, "the form has come without a file").WithAdvice("choose the file again")
}

func (v *requestContext) attach(form *upload, file io.Reader) error {
	if form.text("key") == "" {
		return problem.New(problem.BadValue, "the form has no idempotency key").WithAdvice("send it again")
	}
	if err := v.requirePurpose(form.text("purpose")); err != nil {
		return err
	}
	a, err := v.Subjects.Attach(v.ctx(), v.who, v.r.PathValue("session"), customers.AttachmentInfo{
		Name:           form.text("name"),
		Internal:       form.text("internal") != "",
		Disclose:       form.text("disclose") != "",
		IdempotencyKey: form.text("key"),
		IsOfForm:       true,
	}, file)
	return v.afterAttachment(a, form.text("case"), "attached", err)
}

func (v *requestContext) removeAttachment() error {
	if err := cmp.Or(v.checkConfirmed(), v.requirePurpose(v.r.PostForm.Get("purpose"))); err != nil {
		return err
	}
	a, err := v.Subjects.RemoveAttachment(v.ctx(), v.who, v.r.PathValue("session"), v.r.PathValue("attachment"))
	return v.afterAttachment(a, v.r.PostForm.Get("case"), "attachment-removed", err)
}

func (v *requestContext) afterAttachment(a *customers.Attachment, ofCase, done string, err error) error {
	switch {
	case err != nil:
		return err
	case id.Check(id.Case, ofCase) == nil:
		return v.redirect("/console/cases/"+ofCase, "done", done)
	}
	return v.backToCustomer(a.Session.Subject, done, nil)
}

func (v *requestContext) downloadAttachment() error {
	if err := v.requirePurpose(v.r.URL.Query().Get("purpose")); err != nil {
		return err
	}
	return v.SendAttachment(v.w, v.r, v.who, v.r.PathValue("session"), v.r.PathValue("attachment"))
}
