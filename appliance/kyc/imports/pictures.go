package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/onnx"
	"gatehouse/store/state"
)

// pictures holds those of a row's pictures that can be used, and what they show.
type pictures struct {
	files    map[string][]byte // by slot; empty if a customer has no face
	face     *faces.Probe
	document *document.Document // may be nil
	problems []string
}

// leaveOut drops all pictures, because it is not certain whom they show.
func (p *pictures) leaveOut(why string) { *p = pictures{problems: append(p.problems, why)} }

func faceSource(hasPhotograph bool) string {
	if hasPhotograph {
		return records.FromPhotograph
	}
	return records.FromDocument
}

// inBackground runs the models in a turn of the background work, so that an import yields to verifications and to new sanctions.
func (s *Service) inBackground(ctx context.Context, tenant string, measure func(context.Context) error) error {
	return s.store.Walks.Worker(tenant, walk.Normal).Step(ctx, func() error { return measure(onnx.Claim{Owner: tenant, Background: true}.Context(ctx)) })
}

// verifier returns the one that reads a tenant's pictures with a pack.
func (s *Service) verifier(tenant string, by *packs.Pack) (*measurement.Verifier, error) {
	active, err := s.Standing.Policies.For(tenant, by.Calibration())
	if err != nil {
		return nil, err
	}
	return s.Verifier.WithLayouts(active.Layouts).WithEngine(by.Engine), nil
}

// examinePictures finds the face in a row's pictures. A photograph is preferred to a portrait. Pictures that contradict each other, or the
// row's identity, have probably been mixed up.
func (s *Service) examinePictures(ctx context.Context, tenant string, files map[string][]byte, identity []person.Identity) (*pictures, error) {
	set, err := s.Standing.Models.Current()
	if err != nil {
		return nil, err
	}
	p := &pictures{files: maps.Clone(files)}
	photograph, err1 := s.findFace(ctx, tenant, set.Active, p, state.SlotSelfie)
	scan, err2 := s.findFace(ctx, tenant, set.Active, p, state.SlotFront, state.SlotBack)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	chosen := photograph.Template
	if chosen.Vector == nil {
		chosen = scan.Template
	} else if scan.Template.Vector != nil {
		if c, err := set.Active.Faces.Compare(chosen, scan.Template); err != nil || !c.Match && !c.Review {
			p.leaveOut("the photograph and the document show different people")
			return p, err
		}
	}
	if standing.CertainIdentity(scan.Document) != nil && person.Differ(identity, measurement.IdentityOf(scan.Document)) == person.OtherIdentity {
		p.leaveOut("the document has another name and date of birth than the row")
	} else if chosen.Vector != nil {
		second := s.secondTemplate(ctx, tenant, set, p)
		p.face, p.document = &faces.Probe{Template: chosen, Second: func() face.Template { return second }}, scan.Document
		p.face.Mean = set.Active.Faces.Mean(photograph.Template, scan.Template)
	}
	return p, ctx.Err()
}

// findFace returns the face in the photograph or in the scan, whichever the slots name. It drops them from p if there is none.
func (s *Service) findFace(ctx context.Context, tenant string, by *packs.Pack, p *pictures, slots ...string) (found measurement.FiledFace, err error) {
	some := maps.Clone(p.files)
	maps.DeleteFunc(some, func(slot string, _ []byte) bool { return !slices.Contains(slots, slot) })
	verifier, err := s.verifier(tenant, by)
	if err != nil || len(some) == 0 {
		return found, err
	}
	found, err = verifier.FindFiledFace(ctx, evidenceOf(some))
	if unusable, ok := errors.AsType[*measurement.InputError](err); ok {
		found.Fault, err = fmt.Sprintf("cannot be read: %v", unusable.Err), nil
	}
	if found.Fault != "" {
		p.problems, found.Document = append(p.problems, "the "+faceSource(slots[0] == state.SlotSelfie)+" "+found.Fault), nil
		maps.DeleteFunc(p.files, func(slot string, _ []byte) bool { return some[slot] != nil })
	}
	return found, err
}

func evidenceOf(files map[string][]byte) measurement.Evidence {
	return measurement.Evidence{Selfie: files[state.SlotSelfie], Document: files[state.SlotFront], DocumentBack: files[state.SlotBack]}
}

// secondTemplate returns the face by the remaining pack of a migration. If that fails, the recomputation supplies it.
func (s *Service) secondTemplate(ctx context.Context, tenant string, set *packs.Set, p *pictures) face.Template {
	if set.Other == nil || set.Other.Model() == set.Active.Model() {
		return face.Template{}
	}
	var found measurement.FiledFace
	verifier, err := s.verifier(tenant, set.Other)
	if err == nil {
		found, err = verifier.FindFiledFace(ctx, evidenceOf(p.files))
	}
	if err != nil && ctx.Err() == nil {
		s.store.Log.Warn("an imported face's second template is left to the recomputation", "pack", set.Other.Ref.Name, "error", err)
	}
	return found.Template
}
