package rest

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/store/state"
)

func (s *Server) GetModels(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error { return s.writeModels(w, r, c) })
}

func (s *Server) writeModels(w http.ResponseWriter, r *http.Request, c access.Caller) error {
	status, err := s.Migration.Status(r.Context())
	if err != nil {
		return err
	}
	out := modelsResponse(status)
	if p := out.Proposal; p != nil {
		p.ProposerName, p.Own = status.ProposerName(s.Staff.Name), p.ProposedBy == c.Client
	}
	return writeJSON(w, http.StatusOK, out)
}

func (s *Server) GetModelDryRun(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(access.Caller) error {
		tenants, revision, err := s.Migration.DryRun(r.Context())
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, modelDryRunResponse(tenants, revision))
	})
}

func (s *Server) ImportModels(w http.ResponseWriter, r *http.Request, params api.ImportModelsParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkIdempotencyKey(params.IdempotencyKey); err != nil {
			return err
		}
		if err := s.ReceivePack(w, r, c, params.IdempotencyKey); err != nil {
			return err
		}
		return s.writeModels(w, r, c)
	})
}

// ReceivePack imports the model pack that a multipart form names or contains. The file is streamed, so it must be
// the last part.
func (s *Server) ReceivePack(w http.ResponseWriter, r *http.Request, c access.Caller, key *api.IdempotencyKey) error {
	r.Body = http.MaxBytesReader(w, r.Body, packs.MaxPackSize+FormOverhead)
	parts, err := newFormReader(r)
	if err != nil {
		return err
	}
	from, file, err := readPackForm(parts)
	if err != nil {
		return err
	}
	err = s.Migration.Import(r.Context(), c, from, func(pack string) (*proposal.Idempotency, error) {
		return s.idempotencyKey(c, key, requestHash(r, []byte(pack)))
	})
	if file != nil && file.err != nil && file.err != io.EOF { // it says more than the import's own error
		return file.err
	}
	if err != nil || file == nil || file.err == io.EOF {
		return err
	}
	return wrapFormError(parts.drain()) // a repeated request; some clients read no response before they have sent it all
}

// readPackForm reads a form up to the start of its file, if it has one.
func readPackForm(parts *formReader) (from models.Source, file *lastPart, err error) {
	said := map[string]string{}
	for file == nil {
		next, err := parts.next()
		if errors.Is(err, io.EOF) {
			if err := parts.drain(); err != nil {
				return from, nil, wrapFormError(err)
			}
			break
		}
		if err != nil {
			return from, nil, err
		}
		name := next.FormName()
		switch _, twice := said[name]; {
		case name == "file":
			file = &lastPart{part: next, form: parts}
			from.File = file
		case name != "name" && name != "sha256":
			return from, nil, problem.New(problem.UnknownMember, "unknown part %.80q", name).WithField(strings.ToValidUTF8(name, "?"))
		case twice:
			return from, nil, problem.New(problem.Malformed, "the part %s appears twice", name).WithField(name)
		default:
			b, err := io.ReadAll(io.LimitReader(next, maxJSON))
			if err != nil {
				return from, nil, wrapFormError(err)
			}
			said[name] = strings.TrimSpace(string(b))
		}
	}
	if from.Name = said["name"]; said["sha256"] != "" {
		if from.SHA256, err = hex.DecodeString(said["sha256"]); err != nil || len(from.SHA256) != sha256.Size {
			return from, nil, problem.New(problem.BadValue, "sha256 must be 64 hexadecimal digits").WithField("sha256")
		}
	}
	return from, file, nil
}

// lastPart reads a part that must end its form. It reports io.EOF only once the whole body has arrived.
type lastPart struct {
	part io.Reader
	form *formReader
	err  error
}

func (p *lastPart) Read(b []byte) (n int, err error) {
	if p.err != nil {
		return 0, p.err
	}
	if n, err = p.part.Read(b); err == io.EOF {
		p.err = p.finish()
	} else {
		p.err = wrapFormError(err)
	}
	return n, p.err
}

func (p *lastPart) finish() error {
	switch _, err := p.form.next(); {
	case err == nil:
		return problem.New(problem.Malformed, "the file must be the last part of the form").WithField("file")
	case !errors.Is(err, io.EOF):
		return err
	}
	if err := p.form.drain(); err != nil {
		return wrapFormError(err)
	}
	return io.EOF
}

func (s *Server) ShadowModels(w http.ResponseWriter, r *http.Request, params api.ShadowModelsParams) {
	s.takePlainModelStep(w, r, params.IdempotencyKey, state.StepShadow)
}

func (s *Server) PromoteModels(w http.ResponseWriter, r *http.Request, params api.PromoteModelsParams) {
	s.takePlainModelStep(w, r, params.IdempotencyKey, state.StepPromote)
}

func (s *Server) WithdrawModels(w http.ResponseWriter, r *http.Request, params api.WithdrawModelsParams) {
	s.takePlainModelStep(w, r, params.IdempotencyKey, state.StepWithdraw)
}

func (s *Server) RollBackModels(w http.ResponseWriter, r *http.Request, params api.RollBackModelsParams) {
	s.takePlainModelStep(w, r, params.IdempotencyKey, state.StepRollback)
}

func (s *Server) takePlainModelStep(w http.ResponseWriter, r *http.Request, key *api.IdempotencyKey, name string) {
	var in api.ModelStep
	s.takeModelStep(w, r, key, &in, func() models.Step { return models.Step{Name: name, Revision: valueOrZero(in.Revision)} })
}

func (s *Server) CanaryModels(w http.ResponseWriter, r *http.Request, params api.CanaryModelsParams) {
	var in api.ModelCanary
	s.takeModelStep(w, r, params.IdempotencyKey, &in, func() models.Step {
		ms := max(-1, min(valueOrZero(in.P95Ms), math.MaxInt32)) // so that the product cannot overflow
		return models.Step{Name: state.StepCanary, Revision: valueOrZero(in.Revision), Percent: valueOrZero(in.Percent),
			Budget: time.Duration(ms) * time.Millisecond}
	})
}

func (s *Server) RetireModels(w http.ResponseWriter, r *http.Request, params api.RetireModelsParams) {
	var in api.ModelRetirement
	s.takeModelStep(w, r, params.IdempotencyKey, &in, func() models.Step {
		return models.Step{Name: state.StepRetire, Revision: valueOrZero(in.Revision), Pack: in.Pack, Faces: valueOrZero(in.Faces)}
	})
}

// takeModelStep reads the body into in, and takes the step that toStep makes of it.
func (s *Server) takeModelStep(w http.ResponseWriter, r *http.Request, key *api.IdempotencyKey, in any, toStep func() models.Step) {
	s.handle(w, r, func(c access.Caller) error {
		if _, err := readJSON(r, in); err != nil {
			return err
		}
		step := toStep()
		// The revision is not part of the hash: a client that repeats its request reads the new one first.
		idem, err := s.idempotencyKey(c, key, requestHash(r, fmt.Append(nil, step.Percent, step.Budget, step.Faces, " ", step.Pack)))
		if err != nil {
			return err
		}
		if err := s.Migration.Take(r.Context(), c, step, idem); err != nil {
			return err
		}
		return s.writeModels(w, r, c)
	})
}

func valueOrZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
