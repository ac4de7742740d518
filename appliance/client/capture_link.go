package client

import (
	"context"

	"gatehouse/appliance/api"
)

// IssueCaptureLink returns a link with which the customer adds the pictures of an open session, and revokes the link
// before it. To get a link with a new session, set Capture in the request of CreateSession.
func (c *Client) IssueCaptureLink(ctx context.Context, key, session string, in api.CaptureRequest) (*api.CaptureLink, error) {
	r, err := newPost("v1", "sessions", session, "capture-link").withKey(key).withJSON(in)
	if err != nil {
		return nil, err
	}
	return doJSON[api.CaptureLink](ctx, c, r)
}

// RecordConsent records the consent of a session that was created without one, so that staff can upload its pictures.
func (c *Client) RecordConsent(ctx context.Context, key, session string, consent api.Consent) (*api.Session, error) {
	r, err := newPost("v1", "sessions", session, "consent").withKey(key).withJSON(consent)
	if err != nil {
		return nil, err
	}
	return doJSON[api.Session](ctx, c, r)
}
