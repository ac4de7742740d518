package customers

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/cluster/replica"
	"gatehouse/engine/picture/format"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// MaxAttachmentBytes admits a year of bank statements, scanned in colour.
	MaxAttachmentBytes = 100 << 20
	maxAttachmentName  = 200
	// sniffBytes is enough to recognise every format.
	sniffBytes = 4096
)

// Attachment is a file of due diligence, such as a proof of funds.
type Attachment struct {
	AttachmentInfo
	*command.Evidence
	Session *command.Session
}

// AttachmentInfo is what staff say about a file. It is stored sealed, as JSON.
type AttachmentInfo struct {
	Name string `json:"name"`
	// Internal keeps the file out of the customer's data copy, where it might reveal a suspicion.
	Internal bool `json:"internal,omitempty"`
	// Disclose says that the customer may get the file although IsInternalByDefault holds.
	Disclose bool `json:"-"`
	// IdempotencyKey identifies the request, so that repeating it attaches nothing more. It may be empty.
	IdempotencyKey string `json:"-"`
}

func attachmentPlace(evidence string) keys.FieldLocation {
	return records.Place("sessions", "attachment", evidence)
}

// Attach stores a PDF or a picture with a decided session or a monitoring record. The file is never decoded.
func (s *Service) Attach(ctx context.Context, c access.Caller, session string, info AttachmentInfo, file io.Reader) (*Attachment, error) {
	info.Name = strings.TrimSpace(info.Name[strings.LastIndexAny(info.Name, `/\`)+1:]) // some browsers send the whole path
	if info.Name == "" || !utf8.ValidString(info.Name) || utf8.RuneCountInString(info.Name) > maxAttachmentName ||
		strings.ContainsFunc(info.Name, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) }) {
		return nil, problem.New(problem.BadValue, "the name must have 1 to %d characters, and no control characters", maxAttachmentName).WithField("name")
	}
	if err := cmp.Or(requireStaff(c), s.store.RequireCustomerRecords("files cannot be attached"), s.store.Cluster.Read(ctx)); err != nil {
		return nil, err
	}
	row, err := s.store.Session(c.Tenant, session)
	switch {
	case err != nil:
		return nil, err
	case row.State == state.Erased:
		return nil, records.ErasedError(row)
	case c.Test != "":
		return nil, problem.New(problem.Forbidden, "a test tenant stores no real files, and so no attachments")
	case !state.AcceptsAttachments(row):
		return nil, problem.New(problem.SessionClosed, "the session has no decision yet").WithAdvice("attach the file to one that is decided or in review")
	}
	upload, err := s.newAttachmentUpload(c, row.Id, info, file)
	if err != nil {
		return nil, err
	}
	switch replay, err := upload.findReplay(s.store.State, c.Client); {
	case err != nil:
		return nil, err
	case replay != nil:
		return s.findAttachment(ctx, c, row.Id, replay.Id)
	case len(state.Attachments(row)) >= state.MaxAttachments:
		return nil, proposal.Refusal(state.TooManyAttachments)
	}
	return s.storeAttachment(ctx, c, row, info, upload)
}

// storeAttachment receives a file that the session has room for, and commits it.
func (s *Service) storeAttachment(ctx context.Context, c access.Caller, row *command.Session, info AttachmentInfo,
	file *attachmentUpload) (*Attachment, error) {
	u, err := s.store.SubjectKey(c.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	if !info.Internal && !info.Disclose {
		if info.Internal, err = s.IsInternalByDefault(c.Tenant, row.Id); err != nil {
			return nil, err
		}
	}
	in := bufio.NewReaderSize(file, sniffBytes)
	head, err := in.Peek(sniffBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	kind, ok := format.Detect(head)
	if !ok {
		return nil, problem.New(problem.NotAPicture, "the file is empty, or not in one of the formats %s", format.Names()).WithField("file").
			WithAdvice("save or print it as a PDF")
	}
	e := &command.Evidence{Id: s.store.NewID(id.Evidence), Class: kind.MediaType(), AddedNs: s.store.Now().UnixNano(), By: &command.Actor{Id: c.Client}}
	if e.About, err = records.SealJSON(u, attachmentPlace(e.Id), info); err != nil {
		return nil, err
	}
	// If the command is refused, the sweep collects the blob.
	ref, err := s.store.Copies.Put(ctx, u, records.BlobHeader(row, e), in, MaxAttachmentBytes)
	if errors.Is(err, blob.ErrTooLarge) {
		return nil, problem.New(problem.TooLarge, "the file is too large").WithField("file").WithLimit(fmt.Sprintf("%d bytes", MaxAttachmentBytes))
	}
	if err != nil {
		return nil, records.BlobProblem(err, "the attachment")
	}
	e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
	added := attachmentEvent(c, audit.SessionAttach, row, e)
	added.Reason = "added"
	idem, err := file.idempotency()
	if err != nil {
		return nil, err
	}
	answer, err := s.store.Propose(ctx, c, command.Type_ATTACH, &command.Attach{Session: row.Id, Evidence: e}, idem, added)
	if err != nil {
		return nil, err
	}
	// If a repetition has overtaken this request, the id is that of its attachment.
	return s.findAttachment(ctx, c, row.Id, answer.Id)
}

// IsInternalByDefault reports whether a session's files might tell the customer of a finding: one stands under their reference, or the
// session has had or shared one.
func (s *Service) IsInternalByDefault(tenant, session string) (bool, error) {
	isShared := func(code string) bool {
		return state.IsHitReason(code) || code == state.ReasonSharedFinding || code == "blocklist.face"
	}
	return state.Read(s.store.State, func(v *state.View) (bool, error) {
		row, err := v.Session(tenant, session)
		if err != nil {
			return false, err
		}
		person, err1 := standing.Of(v, tenant, row.Subject)
		own, err2 := v.Finding(row)
		alerts, err3 := v.SessionRecords(row)
		if err := errors.Join(err1, err2, err3); err != nil {
			return false, err
		}
		c, _ := v.Case(tenant, session) // most have none
		reasons := slices.Concat(row.Reasons, c.GetReasons())
		return len(person.Findings) > 0 || own != nil || len(alerts) > 0 || slices.ContainsFunc(reasons, isShared), nil
	})
}

func attachmentEvent(c access.Caller, action audit.Action, row *command.Session, e *command.Evidence) *command.Event {
	event := proposal.Event(c, action, "evidence", e.Id)
	event.Subject, event.Facts = row.Subject, map[string]string{"session": row.Id, "slot": "attachment"}
	event.ObjectSha256, _ = hex.DecodeString(e.Blob) // a blob's name is its hash
	return event
}

// AttachmentsOf returns the attachments of a person, the oldest first, to a caller whose access to the record has just been recorded.
func (s *Service) AttachmentsOf(r *Record) (all []*Attachment, err error) {
	for _, row := range r.Standing.Sessions {
		some, err := s.attachments(row)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	slices.SortFunc(all, func(a, b *Attachment) int { return cmp.Compare(a.AddedNs, b.AddedNs) })
	return all, nil
}

func (s *Service) attachments(row *command.Session) (all []*Attachment, err error) {
	for _, e := range state.Attachments(row) {
		u, err := s.store.SubjectKey(row.Tenant, row.Subject)
		if err != nil {
			return nil, err
		}
		a := &Attachment{Evidence: e, Session: row}
		if err := records.OpenJSON(u, attachmentPlace(e.Id), e.About, &a.AttachmentInfo); err != nil {
			return nil, records.DamagedError(err, "the name of attachment "+e.Id)
		}
		all = append(all, a)
	}
	return all, nil
}

func (s *Service) findAttachment(ctx context.Context, c access.Caller, session, attachment string) (*Attachment, error) {
	if err := cmp.Or(requireStaff(c), s.store.Cluster.Read(ctx)); err != nil {
		return nil, err
	}
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return nil, err
	}
	if row.State == state.Erased {
		return nil, records.ErasedError(row)
	}
	all, err := s.attachments(row)
	if i := slices.IndexFunc(all, func(a *Attachment) bool { return a.Id == attachment }); i >= 0 {
		return all[i], nil
	}
	return nil, cmp.Or(err, proposal.Refusal(state.NoAttachment))
}

// FileName returns the attachment's name with the ending of its real format, so that no system runs it as something else.
func (a *Attachment) FileName() string {
	_, ending, _ := strings.Cut(a.Class, "/")
	if has := strings.ToLower(path.Ext(a.Name)); has == "."+ending || has == ".jpg" && ending == "jpeg" || has == ".tif" && ending == "tiff" {
		return a.Name
	}
	return a.Name + "." + ending
}

// OpenAttachment opens an attachment. It records the access in the audit log before it returns.
func (s *Service) OpenAttachment(ctx context.Context, c access.Caller, session, attachment string) (*Attachment, *replica.Reader, error) {
	a, err := s.findAttachment(ctx, c, session, attachment)
	if err != nil {
		return nil, nil, err
	}
	r, err := s.store.OpenEvidence(ctx, a.Session, a.Evidence)
	if err != nil {
		return nil, nil, err
	}
	if err := s.store.AuditAccess(ctx, c, a.Session.Subject, attachmentEvent(c, audit.AccessEvidence, a.Session, a.Evidence)); err != nil {
		return nil, nil, errors.Join(err, r.Close())
	}
	return a, r, nil
}

// RemoveAttachment deletes a file that was attached by mistake, unless it is under a legal hold.
func (s *Service) RemoveAttachment(ctx context.Context, c access.Caller, session, attachment string) (*Attachment, error) {
	a, err := s.findAttachment(ctx, c, session, attachment)
	if err != nil {
		return nil, err
	}
	e := attachmentEvent(c, audit.SessionAttach, a.Session, a.Evidence)
	e.Reason = "removed"
	answer, err := s.store.Propose(ctx, c, command.Type_ATTACH, &command.Attach{Session: session, Remove: a.Id}, nil, e)
	if err == nil {
		_, err = s.store.RemoveBlobs(answer.Blobs)
	}
	return a, err
}
