package service

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/specimen/head"
)

const jsonType, jpegType = "application/json", "image/jpeg"

// phone speaks the capture protocol for one session, as the page's script does.
type phone struct {
	http         *http.Client
	header       http.Header
	session, url string
	state        struct{ Step, Retake string }
	challenge    liveness.Status
}

// openLink creates a session, opens its capture link and consents.
func openLink(ctx context.Context, n *rig.Node) (*phone, error) {
	session, err := n.Branch.CreateSession(ctx, "", api.SessionRequest{Kind: api.SessionKindIdentity, Capture: &api.CaptureRequest{}})
	if err != nil {
		return nil, err
	}
	p := &phone{http: &http.Client{Transport: n.Transport()}, header: http.Header{"Accept": {jsonType}}, session: session.Id, url: n.Address + "/capture/"}
	var opened struct {
		Token string
		State struct{ Consent struct{ Version string } }
	}
	_, start, _ := strings.Cut(session.CaptureLink.Url, "/capture/")
	if err := p.post(ctx, start, jsonType, []byte("{}"), &opened); err != nil {
		return nil, err
	}
	p.url += "session/" + session.Id
	p.header.Set("Authorization", "Bearer "+opened.Token)
	return p, p.post(ctx, "/consent", jsonType, fmt.Appendf(nil, `{"agree": true, "version": %q}`, opened.State.Consent.Version), &p.state)
}

// post sends a request, and decodes the response into answer unless that is nil.
func (p *phone) post(ctx context.Context, path, kind string, body []byte, answer any) error {
	p.header.Set("Content-Type", kind)
	b, err := rig.Fetch(ctx, p.http, http.MethodPost, p.url+path, p.header, bytes.NewReader(body))
	if err != nil || answer == nil {
		return err
	}
	return json.Unmarshal(b, answer)
}

// sendPictures sends the file for each step that the node asks for, and skips a step whose file is nil.
func (p *phone) sendPictures(ctx context.Context, files map[string][]byte) (err error) {
	for err == nil {
		slot := p.state.Step
		switch file, isPicture := files[slot]; {
		case p.state.Retake != "":
			return fmt.Errorf("the node asks for %s again: %s", slot, p.state.Retake)
		case !isPicture:
			return nil
		case file == nil:
			err = p.post(ctx, "/skip/"+slot, jsonType, nil, &p.state)
		case slot == "selfie":
			err = p.post(ctx, "/evidence/"+slot, jpegType, file, &p.state)
		default:
			err = errors.Join(p.preview(ctx, file), p.post(ctx, "/evidence/"+slot, jpegType, file, &p.state))
		}
	}
	return err
}

func (p *phone) preview(ctx context.Context, file []byte) error {
	const side = 1600 // as the page reduces its copy
	taken, err := engine.Decode(ctx, file)
	if err != nil {
		return err
	}
	return p.post(ctx, "/preview", jpegType, encodeJPEG(taken.FitWithin(side)), nil)
}

// tryChallenge answers the steps of one try.
func (p *phone) tryChallenge(ctx context.Context, customer *head.Customer) error {
	err := p.post(ctx, "/challenge", jsonType, []byte("{}"), &p.challenge)
	for err == nil && p.challenge.State == liveness.Running {
		err = p.answerStep(ctx, customer)
	}
	return err
}

func (p *phone) answerStep(ctx context.Context, customer *head.Customer) error {
	asked, shown := p.challenge.Step, time.Now()
	step := challenge.Step{Kind: challenge.Kind(asked.Action), DurationMS: asked.DurationMS, IntervalMS: asked.IntervalMS}
	for _, text := range asked.Colours {
		var c challenge.Colour
		if _, err := hex.Decode(c[:], []byte(text[1:])); err != nil {
			return err
		}
		step.Colours = append(step.Colours, c)
	}
	frames, err := customer.Perform(step)
	if err != nil {
		return err
	}
	m := liveness.Manifest{Nonce: p.challenge.Nonce, Step: asked.Number, Previous: p.challenge.Previous}
	for _, f := range frames {
		m.Frames = append(m.Frames, liveness.ManifestFrame{SHA256: fmt.Sprintf("%x", sha256.Sum256(f.JPEG)), AtMS: int(f.At.Milliseconds())})
	}
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	manifest, err := json.Marshal(m)
	err = errors.Join(err, form.WriteField("manifest", string(manifest)))
	for _, f := range frames {
		err = errors.Join(err, form.WriteField("frame", string(f.JPEG)))
	}
	// The node refuses frames that come sooner than they can have been recorded.
	if err := errors.Join(err, form.Close(), task.Sleep(ctx, frames[len(frames)-1].At-time.Since(shown))); err != nil {
		return err
	}
	p.challenge = liveness.Status{}
	return p.post(ctx, "/challenge/steps", form.FormDataContentType(), body.Bytes(), &p.challenge)
}
