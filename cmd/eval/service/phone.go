package service

import (
	"context"
	"errors"
	"fmt"

	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
)

const jsonType, jpegType = "application/json", "image/jpeg"

// sendPictures sends the file for each step that the node asks for, and skips a step whose file is nil.
func sendPictures(ctx context.Context, p *rig.Phone, files map[string][]byte) (err error) {
	for err == nil {
		slot := p.State.Step
		switch file, isPicture := files[slot]; {
		case p.State.Retake != "":
			return fmt.Errorf("the node asks for %s again: %s", slot, p.State.Retake)
		case !isPicture:
			return nil
		case file == nil:
			err = p.Post(ctx, "/skip/"+slot, jsonType, nil, &p.State)
		case slot == "selfie":
			err = p.Post(ctx, "/evidence/"+slot, jpegType, file, &p.State)
		default:
			err = errors.Join(preview(ctx, p, file), p.Post(ctx, "/evidence/"+slot, jpegType, file, &p.State))
		}
	}
	return err
}

func preview(ctx context.Context, p *rig.Phone, file []byte) error {
	const side = 1600 // as the page reduces its copy
	taken, err := engine.Decode(ctx, file)
	if err != nil {
		return err
	}
	return p.Post(ctx, "/preview", jpegType, encodeJPEG(taken.FitWithin(side)), nil)
}
