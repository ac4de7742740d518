package customers

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// attachmentUpload hashes a file while it is read, because only the whole file tells a repeated request from a reused key.
type attachmentUpload struct {
	io.Reader
	request hash.Hash
	tenant  *keys.Tenant
	key     string
}

func (s *Service) newAttachmentUpload(c access.Caller, session string, info AttachmentInfo, file io.Reader) (*attachmentUpload, error) {
	tenant, err := s.store.TenantKey(c.Tenant)
	if err != nil {
		return nil, err
	}
	request := sha256.New()
	fmt.Fprintf(request, "attach %s %q %t %t\n", session, info.Name, info.Internal, info.Disclose)
	return &attachmentUpload{io.TeeReader(file, request), request, tenant, info.IdempotencyKey}, nil
}

// idempotency identifies the request by what has been read so far. It is nil without a key.
func (u *attachmentUpload) idempotency() (*proposal.Idempotency, error) {
	if u.key == "" {
		return nil, nil
	}
	return proposal.NewIdempotency(u.tenant, u.key, [sha256.Size]byte(u.request.Sum(nil)))
}

// findReplay returns the result of the same request, or nil if the key is new. It reads the file only if the key was used
// before, and does not store it. Error: problem KeyReused.
func (u *attachmentUpload) findReplay(s *state.State, client string) (*command.Replay, error) {
	idem, err := u.idempotency()
	if idem == nil || err != nil {
		return nil, err
	}
	_, err = state.Read(s, func(v *state.View) (*command.Replay, error) { return v.IdempotencyRecord(client, [32]byte(idem.Key)) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(io.Discard, io.LimitReader(u, MaxAttachmentBytes+1)); err != nil {
		return nil, err
	}
	if idem, err = u.idempotency(); err != nil {
		return nil, err
	}
	replay, err := proposal.LookupReplay(s, client, idem)
	if replay == nil && err == nil {
		return nil, problem.New(problem.Busy, "the idempotency key expired during the upload").WithAdvice("check whether the file is attached already")
	}
	return replay, err
}
