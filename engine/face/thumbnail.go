package face

import (
	"context"
	"errors"

	"gatehouse/engine/picture"
)

// EmbedThumbnail computes the template of the face in a portrait as small as Aadhaar's, which fails every check of quality.
// Only pack.ThumbnailThreshold may judge its similarities. The template has no vector if no face is found.
func (a *Analyser) EmbedThumbnail(ctx context.Context, p *picture.Picture) (Template, error) {
	found, err := a.Detect(ctx, p)
	if len(found) == 0 || err != nil {
		return Template{}, err
	}
	t, err := a.Embed(ctx, p, &found[0])
	if errors.Is(err, ErrDegenerate) {
		return Template{}, nil
	}
	return t, err
}
