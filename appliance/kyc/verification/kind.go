package verification

import (
	"cmp"
	"errors"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// scopeOf returns what a session's verification checks.
func (p *Pipeline) scopeOf(v *verification, settings *policy.Settings) (measurement.Scope, error) {
	scope := measurement.Scope{Kind: state.EvidenceKind(v.session), Ambiguous: v.session.Ambiguous}
	if !state.IsReauthentication(v.session) {
		return scope, nil
	}
	var from *command.Session
	var stored *command.Template
	err := p.store.State.View(func(s *state.View) (err error) {
		if from, err = s.Session(v.session.Tenant, v.session.FaceSession); err == nil {
			stored, err = s.Template(from.Tenant, from.Id)
		}
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		return scope, measurement.ErrNoFaceOnFile
	}
	if err != nil {
		return scope, err
	}
	if may, err := p.store.MayReauthenticate(from, settings.Reauthentication.ImportedFaces); !may {
		return scope, cmp.Or(err, measurement.ErrNoFaceOnFile)
	}
	u, err := p.store.SubjectKey(from.Tenant, from.Subject)
	if err != nil {
		return scope, err
	}
	for _, pack := range []*packs.Pack{v.pack, v.other} {
		if pack == nil || state.SealedTemplate(stored, pack.Model()) == nil {
			continue
		}
		t, err := faces.OpenTemplate(u, stored, pack.Model(), pack.Faces.Dimension())
		if err != nil {
			return scope, err
		}
		scope.OnFile = append(scope.OnFile, t)
	}
	return scope, nil
}

// hasLostFace reports whether a re-authentication cannot be decided, because the face on file was deleted or its approval
// revoked after the submission.
func hasLostFace(err error) bool {
	return errors.Is(err, measurement.ErrNoFaceOnFile) || errors.Is(err, problem.New(problem.NoFaceOnFile, ""))
}

// inScope returns the part of a search result that counts for a session. A re-authentication uses only the blocklist, so
// that it can never link two customers.
func inScope(row *command.Session, found measurement.SearchResult) *measurement.SearchResult {
	if state.IsReauthentication(row) {
		found.Subjects, found.Applicants = measurement.ListResult{Engine: found.Subjects.Engine, Candidates: []measurement.Candidate{}}, nil
		found.Documents, found.MaxDocuments = 0, 0
	}
	return &found
}
