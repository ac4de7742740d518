package client

import (
	"context"
	"crypto/rand"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
)

// TrustEdit says what to remove from the trust store, and then what to add.
type TrustEdit struct {
	Files []*File
	UIDAI bool // the certificates in Files are UIDAI's, whatever their subject is
	// Roots and RootSHA256 pin the roots of master lists. Without them, the roots pinned before apply.
	Roots      []*File
	RootSHA256 []string
	Remove     []string // ids of items, or fingerprints of CSCAs to distrust
}

// ChangeTrust proposes a change of the trust store, which a second person must approve.
func (c *Client) ChangeTrust(ctx context.Context, e TrustEdit) (*api.TrustStore, error) {
	r := newPost("v1", "trust")
	r.long = true
	parts := []formPart{{name: "uidai", text: strconv.FormatBool(e.UIDAI)}, {name: "root_sha256", text: strings.Join(e.RootSHA256, ",")},
		{name: "remove", text: strings.Join(e.Remove, " ")}}
	for _, f := range e.Roots {
		parts = append(parts, formPart{name: "root", file: f})
	}
	for _, f := range e.Files {
		parts = append(parts, formPart{name: "file", file: f})
	}
	var err error
	if r.body, err = multipartBody(rand.Text(), parts...); err != nil {
		return nil, err
	}
	return doJSON[api.TrustStore](ctx, c, r)
}
