package measurement

import (
	"context"
	"sync"

	"gatehouse/engine/document"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// shot is a decoded picture, or a rectified part of one, that remembers the costly steps done on it. Each result is filed
// under all that it depends on, including the models, so it equals a fresh one. Callers must not modify the results.
type shot struct {
	outline.Page
	scan    *document.Scan // nil for a rectified part
	results sync.Map       // each step has its own type of key
}

func newShot(p *picture.Picture) *shot {
	return &shot{Page: outline.Page{Picture: p, ToOriginal: picture.Identity()}, scan: document.NewScan(p)}
}

// remember returns the result under key, and computes it if there is none. It keeps no error, which may be a timeout.
func remember[K comparable, V any](s *shot, key K, compute func() (V, error)) (V, error) {
	if known, ok := s.results.Load(key); ok {
		return known.(V), nil
	}
	result, err := compute()
	if err == nil {
		s.results.Store(key, result)
	}
	return result, err
}

func (s *shot) bytes() int64 {
	const perResult = 64 << 10 // an aligned face with its mesh
	n := int64(len(s.Pix))
	if s.scan != nil {
		n = int64(s.scan.Bytes())
	}
	for _, result := range s.results.Range {
		n += perResult
		if part, ok := result.(*shot); ok {
			n += part.bytes()
		}
	}
	return n
}

// rectify returns the part of the picture within an outline.
func (s *shot) rectify(o *document.Outline) *shot {
	const widest = 1600 // pixels; a portrait then has more than the recognisers take
	part, _ := remember(s, *o, func() (*shot, error) {
		return &shot{Page: o.Rectify(s.Picture, int(min(o.Width()/s.Reduction(), widest)))}, nil
	})
	return part
}

// detectPeople returns the faces in a selfie, largest first.
func (s *shot) detectPeople(ctx context.Context, by *face.Analyser) ([]face.Face, error) {
	type key struct{ by *face.Analyser }
	return remember(s, key{by}, func() ([]face.Face, error) { return by.Detect(ctx, s.Picture) })
}

// detectFaces returns the faces on a document, largest first.
func (s *shot) detectFaces(ctx context.Context, by *face.Analyser, quarters int) ([]face.Face, error) {
	type key struct {
		by       *face.Analyser
		quarters int
	}
	return remember(s, key{by, quarters}, func() ([]face.Face, error) { return by.DetectRotated(ctx, s.Picture, quarters) })
}

// faceKey identifies a face of a shot, and the models that look at it.
type faceKey struct {
	by        *face.Analyser
	box       face.Box
	landmarks [5]face.Point
}

func keyOf(by *face.Analyser, f *face.Face) faceKey {
	if f == nil {
		return faceKey{by: by}
	}
	return faceKey{by, f.Box, f.Landmarks}
}

// align returns the caller's own copy of an aligned face, or nil if it cannot be aligned.
func (s *shot) align(by *face.Analyser, f face.Face) (*alignedFace, error) {
	type key faceKey
	who, err := remember(s, key(keyOf(by, &f)), func() (*alignedFace, error) { return align(s.Picture, f) })
	if who == nil {
		return nil, err
	}
	return new(*who), nil
}

func (s *shot) embed(ctx context.Context, by *face.Analyser, f *face.Face) (face.Template, error) {
	type key faceKey
	return remember(s, key(keyOf(by, f)), func() (face.Template, error) { return by.Embed(ctx, s.Picture, f) })
}

func (s *shot) assessVisibility(ctx context.Context, by *face.Analyser, f *face.Face) (face.Visibility, error) {
	type key faceKey
	return remember(s, key(keyOf(by, f)), func() (face.Visibility, error) { return by.AssessVisibility(ctx, s.Picture, f) })
}

func (s *shot) assessLiveness(ctx context.Context, by *face.Analyser, f *face.Face) (face.Liveness, error) {
	type key faceKey
	return remember(s, key(keyOf(by, f)), func() (face.Liveness, error) { return by.AssessLiveness(ctx, s.Picture, f) })
}

// findGhosts returns the ghost portraits. portrait is nil on a side that has none.
func (s *shot) findGhosts(ctx context.Context, by *face.Analyser, portrait *face.Face) ([]face.Face, error) {
	type key faceKey
	return remember(s, key(keyOf(by, portrait)), func() ([]face.Face, error) { return by.FindGhosts(ctx, s.Picture, portrait) })
}

// matchGhost compares one of the shot's ghosts with a portrait, which may be of another shot.
func (s *shot) matchGhost(ctx context.Context, by *face.Analyser, portrait *alignedFace, ghost *face.Face) (*face.GhostMatch, error) {
	type key struct {
		ghost    faceKey
		portrait *picture.Picture
	}
	return remember(s, key{keyOf(by, ghost), portrait.aligned}, func() (*face.GhostMatch, error) {
		return by.MatchGhost(ctx, portrait.aligned, portrait.template, ghost)
	})
}
