package records

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"

	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/audit/sample"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// The log commits to each file and each result. The salts follow from the subject's key, so nothing more is stored, and an erasure
// leaves nothing against which a guess could be tested.

func deriveSalt(u *keys.Subject, field, unique string) (sample.Salt, error) {
	return u.Object(sha256.Sum256([]byte("gatehouse commitment")), []byte(field+" "+unique))
}

// FileSalt returns the salt of the commitment to the evidence with an id.
func FileSalt(u *keys.Subject, evidence string) (sample.Salt, error) {
	return deriveSalt(u, audit.FileField, evidence)
}

// CommitToFile adds to the event about a piece of evidence a commitment to the SHA-256 of its file.
func CommitToFile(e *command.Event, u *keys.Subject, tenant string, digest []byte) error {
	salt, err := FileSalt(u, e.ObjectId)
	if err != nil {
		return err
	}
	return addCommitment(e, tenant, sample.DigestOpening(audit.FileField, digest, salt))
}

func addCommitment(e *command.Event, tenant string, o audit.Opening) error {
	sum, err := o.Commit(tenant)
	if e.Commitments == nil {
		e.Commitments = map[string][]byte{}
	}
	e.Commitments[o.Field] = sum[:]
	return err
}

// AuditedResult is the text of a sample.Result, with the opening of the commitment to it.
type AuditedResult struct {
	Text []byte
	audit.Opening
}

// OpenAuditedResult returns a stored result as the log commits to it.
func OpenAuditedResult(u *keys.Subject, r *command.Result) (*AuditedResult, error) {
	summary, err1 := proposal.OpenCompact(u, Place("results", "summary", r.Session), r.Summary)
	detail, err2 := proposal.OpenCompact(u, Place("results", "detail", r.Session), r.Detail)
	if err := errors.Join(err1, err2); err != nil {
		return nil, DamagedError(err, "the result of session "+r.Session)
	}
	text, err := sample.EncodeResult(summary, detail)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(text)
	salt, err := deriveSalt(u, audit.ResultField, hex.EncodeToString(digest[:]))
	return &AuditedResult{text, sample.DigestOpening(audit.ResultField, digest[:], salt)}, err
}

// CommitToResult adds to the event of a decision a commitment to its result. It reads that back, because storing rounds its numbers.
func CommitToResult(e *command.Event, u *keys.Subject, tenant string, stored *command.Result) error {
	r, err := OpenAuditedResult(u, stored)
	if err != nil {
		return err
	}
	return addCommitment(e, tenant, r.Opening)
}
