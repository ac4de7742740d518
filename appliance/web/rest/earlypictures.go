package rest

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// maxBufferedPictures limits the memory per request for pictures that precede the "session" part. It fits three of
// the largest pictures that phones usually save.
const maxBufferedPictures = 32 << 20

// formPicture is a picture in a multipart form.
type formPicture struct {
	slot string
	kind string // media type stated by the client, or ""
	body io.Reader
}

// bufferedPictures buffers the pictures that precede the "session" part, within the memory budget. There is no
// key to encrypt them with yet.
type bufferedPictures struct {
	pictures []formPicture
	budget   *memoryBudget
	n        int64
}

func (w *bufferedPictures) release() { w.budget.release(w.n) }

// withHint adds advice on avoiding the buffer to p.
func (w *bufferedPictures) withHint(p *problem.Problem) error {
	return p.WithAdvice("send the \"session\" part first, so that the pictures need not be buffered")
}

func (w *bufferedPictures) add(p formPicture) error {
	body := &budgetedReader{ReadCloser: io.NopCloser(p.body), budget: w.budget, full: func() error {
		p := problem.New(problem.Overloaded, "too many pictures are buffered while waiting for their \"session\" part")
		p.After = time.Second
		return w.withHint(p)
	}}
	b, err := io.ReadAll(io.LimitReader(body, maxBufferedPictures-w.n+1))
	w.n += body.n
	if err != nil {
		return wrapFormError(err)
	}
	if w.n > maxBufferedPictures {
		return w.withHint(problem.New(problem.TooLarge, "the pictures before the \"session\" part are too large").WithField(p.slot).WithLimit("33554432 bytes"))
	}
	p.body = bytes.NewReader(b)
	w.pictures = append(w.pictures, p)
	return nil
}

// readSessionPart reads the form up to the "session" part and returns that part. It adds preceding pictures
// to early, and chip data to chips.
func (f *formReader) readSessionPart(early *bufferedPictures, chips *chipForm) ([]byte, error) {
	for {
		next, err := f.nextBesidesChip(chips)
		if errors.Is(err, io.EOF) {
			return nil, problem.New(problem.BadValue, "the part session is missing").WithField("session")
		}
		if err != nil {
			return nil, err
		}
		if next.FormName() == "session" {
			b, err := io.ReadAll(io.LimitReader(next, maxJSON+1))
			if err != nil {
				return nil, wrapFormError(err)
			}
			if len(b) > maxJSON {
				return nil, problem.New(problem.TooLarge, "the part session is too large").WithField("session").WithLimit("65536 bytes")
			}
			return b, nil
		}
		p, err := f.checkPicture(next)
		if err != nil {
			return nil, err
		}
		if err := early.add(p); err != nil {
			return nil, err
		}
	}
}

// nextBesidesChip returns the next part of a verification that is not chip data, and adds those that are to chips.
func (f *formReader) nextBesidesChip(chips *chipForm) (*multipart.Part, error) {
	for {
		p, err := f.next()
		switch {
		case err != nil:
			return nil, err
		case p.FormName() == session.ResponseField:
			return nil, problem.New(problem.BadValue, "a chip cannot have answered the nonce of a session that did not exist yet").
				WithField(session.ResponseField).
				WithAdvice("for active authentication, create the session first and use PUT /v1/sessions/{session}/chip; or leave the response out")
		case p.FormName() != state.SlotChip:
			return p, nil
		}
		if err := chips.add(p); err != nil {
			return nil, err
		}
	}
}

// checkPicture accepts a part if it is one of a verification's pictures and not a duplicate.
func (f *formReader) checkPicture(p *multipart.Part) (out formPicture, err error) {
	out.slot, out.body = p.FormName(), p
	if state.LookupSlot(out.slot).Kind != state.PictureSlot {
		return out, unknownPart(out.slot)
	}
	if f.seen[out.slot] {
		return out, repeatedPart(out.slot)
	}
	f.seen[out.slot] = true
	if text := p.Header.Get("Content-Type"); text != "" && text != "application/octet-stream" {
		if out.kind, _, err = mime.ParseMediaType(text); err != nil {
			return out, problem.New(problem.BadMediaType, "the part's Content-Type cannot be read").WithField(out.slot)
		}
	}
	return out, nil
}
