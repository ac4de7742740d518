package rest

import (
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
)

// Limits of a face search, as in the OpenAPI description.
const (
	defaultCandidates = 5
	maxCandidates     = 100
	maxFPIR           = 0.5
	// maxText is the size limit in bytes of a part that holds a word, a number or an ID. IDs have 30.
	maxText = 64
)

func (s *Server) searchFaces(r *request) (*api.FaceSearch, error) {
	release, err := s.acquireSlot(r.who, r.Request)
	if err != nil {
		return nil, err
	}
	defer release()
	limitBody(r.w, r.Request, int64(picture.DefaultLimits().Bytes)+FormOverhead)
	in, err := readFields(r.Request, map[string]int{"face": picture.DefaultLimits().Bytes, "session": maxText, "k": maxText,
		"fpir": maxText, "list": maxText, "engine": maxText})
	if err != nil {
		return nil, err
	}
	q, err := parseFaceQuery(in)
	if err != nil {
		return nil, err
	}
	if err := r.checkKeyOf(in["face"], in["session"], in["k"], in["fpir"], in["list"], in["engine"]); err != nil {
		return nil, err
	}
	if err := r.checkReplay(); err != nil {
		return nil, err
	}
	found, err := s.Faces.SearchFaces(r.ctx, r.who, q, r.idem)
	if err != nil {
		return nil, err
	}
	out := api.FaceSearch{Model: &found.Model, Test: opt.Of(r.who.IsTest())}
	if q.Subjects {
		out.Subjects = matchesResponse(&found.Subjects, state.FaceListSubjects)
		out.Subjects.Recall = opt.Of(found.Recall)
	}
	if q.Blocklist {
		out.Blocklist = matchesResponse(&found.Blocklist, state.FaceListBlocklist)
	}
	if q.Applicants {
		out.Applicants = matchesResponse(found.Applicants, state.FaceListApplicants)
	}
	return &out, nil
}

// parseProbe returns the face to search for. The form must have exactly one of "session" and "face".
func parseProbe(in map[string][]byte) (p faces.Sample, err error) {
	if (in["session"] == nil) == (in["face"] == nil) {
		return p, problem.New(problem.BadValue, "exactly one of face and session is required").WithField("face")
	}
	for _, name := range []string{"session", "face"} {
		if in[name] != nil && len(in[name]) == 0 {
			return p, problem.New(problem.BadValue, "the part %s is empty", name).WithField(name)
		}
	}
	return faces.Sample{Session: string(in["session"]), Picture: in["face"]}, nil
}

// parseFaceQuery validates and converts the form of a face search.
func parseFaceQuery(in map[string][]byte) (q faces.FaceQuery, err error) {
	if q.Sample, err = parseProbe(in); err != nil {
		return q, err
	}
	q.K, q.FPIR, q.Engine, q.Subjects, q.Blocklist = defaultCandidates, pack.DefaultFPIR, gallery.Exact, true, true
	if in["k"] != nil {
		if q.K, err = strconv.Atoi(string(in["k"])); err != nil || q.K < 1 || q.K > maxCandidates {
			return q, problem.New(problem.BadValue, "k must be between 1 and %d", maxCandidates).WithField("k")
		}
	}
	if in["fpir"] != nil {
		if q.FPIR, err = strconv.ParseFloat(string(in["fpir"]), 64); err != nil || !(q.FPIR > 0 && q.FPIR <= maxFPIR) {
			return q, problem.New(problem.BadValue, "fpir must be above 0 and at most %g", maxFPIR).WithField("fpir")
		}
	}
	if in["list"] != nil {
		switch list := api.SearchList(in["list"]); list {
		case api.SearchListBoth:
		case api.SearchListSubjects, api.SearchListBlocklist, api.SearchListApplicants:
			q.Subjects, q.Blocklist, q.Applicants = list == api.SearchListSubjects, list == api.SearchListBlocklist, list == api.SearchListApplicants
		default:
			return q, problem.New(problem.BadValue, "list must be subjects, blocklist, applicants or both").WithField("list")
		}
	}
	if in["engine"] != nil {
		if q.Engine = gallery.Engine(in["engine"]); !api.SearchEngine(q.Engine).Valid() {
			return q, problem.New(problem.BadValue, "engine must be exact or graph").WithField("engine")
		}
	}
	return q, nil
}

// matchesResponse converts the search result for one list to its API form.
func matchesResponse(g *measurement.ListResult, list string) *api.FaceMatches {
	out := &api.FaceMatches{Outcome: api.SearchOutcomeUnknown, Compared: g.Compared, OtherModels: g.Others, Engine: api.SearchEngine(g.Engine),
		Threshold: g.Threshold, ThresholdFmr: g.ThresholdFMR, Fpir: g.ActualFPIR(), BeyondCalibration: g.Beyond,
		ComparedByOtherModel: opt.Of(g.Fallback), Candidates: []api.FaceCandidate{}}
	for _, one := range g.All() {
		c := api.FaceCandidate{Subject: one.Subject, Model: opt.Of(one.Model), Similarity: one.Similarity, Fmr: one.FMR, Fpir: one.FPIR}
		c.Basis = opt.Of(api.FaceCandidateBasis(one.Basis))
		c.Threshold = opt.Of(one.Threshold)
		if list == state.FaceListBlocklist {
			c.Entry = &one.ID
		} else {
			c.Session = &one.ID
		}
		out.Candidates = append(out.Candidates, c)
		out.Outcome = api.SearchOutcomeFound
	}
	return out
}

func (s *Server) getFaceChanges(r *request) (*api.FaceChanges, error) {
	contradictions, err := s.Subjects.Contradictions(r.ctx, r.who)
	if err != nil {
		return nil, err
	}
	found, err := s.Faces.FindChanges(r.ctx, r.who)
	if err != nil {
		return nil, err
	}
	out := api.FaceChanges{Customers: []api.FaceChange{}, Threshold: found.Threshold, Compared: found.Compared, NotCompared: found.NotCompared}
	out.Contradictions = &contradictions
	for _, one := range found.All {
		out.Customers = append(out.Customers, api.FaceChange{Subject: one.Subject, EarlierSession: one.Earlier, Session: one.Later,
			Similarity: one.Similarity, ApprovedAt: one.At, Reviewed: one.Reviewed})
	}
	return &out, nil
}
