package client

import (
	"context"
	"io"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
)

// File is a file of a screening list, or a model pack. It is streamed, and read again on a retry.
type File struct {
	Name string
	Body *io.SectionReader
	// Columns says what the columns of a file of customers or of a list of your own hold, if their headers are unusual.
	// It is a URL query such as "cust_name=name&birth_dt=birth_date".
	Columns string
	// Encoding is the IANA name of such a file's encoding, such as "windows-1252". Without it, a text must be UTF-8 or
	// have a byte order mark.
	Encoding string
}

// parts returns the file as parts of a form. It leaves out the empty ones, which a node of 0.7.0 may not know.
func (f *File) parts() (parts []formPart) {
	if f != nil && f.Columns != "" {
		parts = append(parts, formPart{name: "columns", text: f.Columns})
	}
	if f != nil && f.Encoding != "" {
		parts = append(parts, formPart{name: "encoding", text: f.Encoding})
	}
	return append(parts, formPart{name: "file", file: f})
}

// ImportList uploads all files of a list. If name is empty, the node chooses one. sums optionally holds the
// files' published SHA-256 hashes.
func (c *Client) ImportList(ctx context.Context, key, name string, sums []string, files ...*File) (*api.ScreeningList, error) {
	parts := []formPart{{name: "list", text: name}, {name: "sha256", text: strings.Join(sums, " ")}}
	for _, f := range files {
		parts = append(parts, f.parts()...)
	}
	return doJSON[api.ScreeningList](ctx, c, newPost("v1", "lists").withKey(key).withForm(parts...))
}

// TrustEdit says what to remove from the trust store, and then what to add.
type TrustEdit struct {
	Files []*File
	UIDAI bool // the certificates in Files are UIDAI's, whatever their subject is
	// Roots and RootSHA256 pin the roots of master lists. Without them, the roots pinned before apply.
	Roots      []*File
	RootSHA256 []string
	Remove     []string // ids of items, or fingerprints of CSCAs to distrust
	// Wallet is "issuer" if Files are the anchors of providers of PIDs, and "access" if they are the bank's access certificate.
	Wallet string
}

// ChangeTrust proposes a change of the trust store, which a second person must approve.
func (c *Client) ChangeTrust(ctx context.Context, e TrustEdit) (*api.TrustStore, error) {
	parts := []formPart{{name: "uidai", text: strconv.FormatBool(e.UIDAI)}, {name: "root_sha256", text: strings.Join(e.RootSHA256, ",")},
		{name: "remove", text: strings.Join(e.Remove, " ")}}
	if e.Wallet != "" {
		parts = append(parts, formPart{name: "wallet", text: e.Wallet})
	}
	for _, f := range e.Roots {
		parts = append(parts, formPart{name: "root", file: f})
	}
	for _, f := range e.Files {
		parts = append(parts, formPart{name: "file", file: f})
	}
	return doJSON[api.TrustStore](ctx, c, newPost("v1", "trust").withForm(parts...))
}

// PushStatusLists stores the status lists of wallets' issuers. If some are refused, the others are still stored.
func (c *Client) PushStatusLists(ctx context.Context, lists ...*File) (*api.TrustStore, error) {
	var parts []formPart
	for _, f := range lists {
		parts = append(parts, formPart{name: "file", file: f})
	}
	return doJSON[api.TrustStore](ctx, c, newPost("v1", "trust", "status-lists").withForm(parts...))
}
