package evaluation

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"gatehouse/engine"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// alignedSide is the side of a picture that is taken to be an aligned face already.
const alignedSide = 112

// embedded is a picture with its template from each engine, or with the reason why it has none.
type embedded struct {
	Picture
	digest    [sha256.Size]byte
	isAligned bool
	vectors   [][]float32
	unusable  error
}

// embedAll holds only one decoded picture for each worker.
func embedAll(ctx context.Context, set *Dataset, engines []*engine.Engine, progress func(done, total int)) ([]embedded, error) {
	all := make([]embedded, len(set.Pictures))
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(engines[0].Workers())
	var done atomic.Int64
	for i := 0; i < len(all) && groupCtx.Err() == nil; i++ {
		group.Go(func() error {
			all[i].Picture = set.Pictures[i]
			if err := all[i].embed(groupCtx, set, engines); err != nil {
				return fmt.Errorf("%s: %w", all[i].File, err)
			}
			progress(int(done.Add(1)), len(all))
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return all, ctx.Err()
}

// embed returns an error only if the fault is not the picture's.
func (p *embedded) embed(ctx context.Context, set *Dataset, engines []*engine.Engine) error {
	data, err := set.read(p.File)
	if err != nil {
		p.unusable = err
		return nil
	}
	p.digest = sha256.Sum256(data)
	pages, err := engines[0].DecodePages(ctx, data)
	if err == nil {
		p.isAligned = len(pages) == 1 && pages[0].Width == alignedSide && pages[0].Height == alignedSide
	}
	for i := 0; i < len(engines) && err == nil; i++ {
		var t face.Template
		if p.isAligned {
			t, err = engines[i].Faces.EmbedAligned(ctx, pages[0])
		} else {
			t, err = embedLargestFace(ctx, engines[i].Faces, pages)
		}
		p.vectors = append(p.vectors, slices.Clone(t.Vector)) // without spare capacity
	}
	if picture.IsRefusal(err) || errors.Is(err, face.ErrNoFace) || errors.Is(err, face.ErrDegenerate) || errors.Is(err, errSmallFace) {
		p.unusable, err = err, nil
	}
	return err
}

func readPicture(path string) ([]byte, error) {
	switch info, err := os.Stat(path); {
	case err != nil:
		return nil, errors.Unwrap(err)
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > int64(picture.DefaultLimits().Bytes):
		return nil, picture.ErrTooLarge
	}
	data, err := os.ReadFile(path)
	return data, errors.Unwrap(err)
}

var errSmallFace = fmt.Errorf("the face has fewer than %d pixels between the eyes", face.MinEyeDistance)

// embedLargestFace searches all pages, because a scan may show the back of a document first.
func embedLargestFace(ctx context.Context, faces *face.Analyser, pages []*picture.Picture) (face.Template, error) {
	var (
		largest *face.Face
		page    *picture.Picture
	)
	for _, p := range pages {
		found, err := faces.Detect(ctx, p)
		if err != nil {
			return face.Template{}, err
		}
		if len(found) > 0 && (largest == nil || found[0].EyeDistance() > largest.EyeDistance()) {
			largest, page = &found[0], p
		}
	}
	switch {
	case largest == nil:
		return face.Template{}, face.ErrNoFace
	case largest.EyeDistance() < face.MinEyeDistance:
		return face.Template{}, errSmallFace
	}
	return faces.Embed(ctx, page, largest)
}

// keepUsable lists the unusable and the identical files in the result, and returns the others. A copy under one
// person would count as a perfect match, so it is used once. A file under two people is not used at all.
func (r *Result) keepUsable(all []embedded) []embedded {
	copies := map[[sha256.Size]byte][]*embedded{}
	for i := range all {
		if p := &all[i]; p.unusable == nil {
			copies[p.digest] = append(copies[p.digest], p)
		}
	}
	var usable []embedded
	for i := range all {
		p := &all[i]
		same := copies[p.digest]
		switch {
		case p.unusable != nil:
			r.Unusable = append(r.Unusable, Skipped{File: p.File, Reason: p.unusable.Error()})
		case p != same[0]:
			r.Duplicates = append(r.Duplicates, newPair(same[0], p, 1))
		case !slices.ContainsFunc(same, func(other *embedded) bool { return other.Person != p.Person }):
			usable = append(usable, *p)
		}
	}
	return usable
}
