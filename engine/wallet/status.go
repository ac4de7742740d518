package wallet

import (
	"compress/zlib"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	// MaxStatusList limits the token of a status list. One with ten million entries, of which a tenth is revoked, has 1.2 MB.
	MaxStatusList = 2 << 20
	// maxStatusBytes limits an inflated list. It holds 268 million entries of one bit.
	maxStatusBytes = 32 << 20
	maxURI         = 1024
	// defaultStatusLife is how long a list without an expiry counts, unless its ttl is longer.
	defaultStatusLife = 24 * time.Hour
)

// StatusEntry is a credential's place in a status list.
type StatusEntry struct {
	URI   string // only the list's name: it is never fetched
	Index int64
}

// StatusList is a Token Status List whose signature was verified.
type StatusList struct {
	URI           string
	Anchor        *x509.Certificate
	Issued, Until time.Time

	bits   int64
	packed string
}

// ParseStatusList verifies a status list in JWT form, and refuses one that does not count at a time.
func ParseStatusList(compact string, anchors []*x509.Certificate, now time.Time) (*StatusList, error) {
	if len(compact) > MaxStatusList {
		return nil, fmt.Errorf("it has more than %d bytes", MaxStatusList)
	}
	t, err := parseToken(compact)
	if err != nil {
		return nil, err
	}
	if t.header.Type != "statuslist+jwt" {
		return nil, errors.New("its type is not statuslist+jwt")
	}
	signer, anchor, err := t.findSigner(anchors, now)
	if err != nil {
		return nil, err
	}
	if t.verify(signer.PublicKey) != nil {
		return nil, errors.New("its signature is wrong")
	}

	list := t.claims.object("status_list")
	l := &StatusList{URI: t.claims.text("sub"), Anchor: anchor, Issued: t.claims.time("iat"), Until: t.claims.time("exp"), packed: list.text("lst")}
	l.bits, _ = list.integer("bits")
	if l.Until.IsZero() {
		const year = 365 * 24 * 60 * 60
		ttl, _ := t.claims.integer("ttl")
		l.Until = l.Issued.Add(max(defaultStatusLife, time.Duration(min(ttl, year))*time.Second))
	}
	switch {
	case !IsListAddress(l.URI):
		return nil, errors.New("its sub is not an address")
	case l.Issued.IsZero():
		return nil, errors.New("it does not say when it was issued (iat)")
	case l.Issued.After(now.Add(clockSkew)): // no later list could replace it
		return nil, fmt.Errorf("it is dated %s, in the future", l.Issued.Format(time.RFC3339))
	case !now.Before(l.Until):
		return nil, fmt.Errorf("it is stale since %s", l.Until.Format(time.RFC3339))
	case !slices.Contains([]int64{1, 2, 4, 8}, l.bits):
		return nil, errors.New("its entries do not have 1, 2, 4 or 8 bits")
	}
	return l, nil
}

// IsListAddress reports whether a status list can have a URI as its name.
func IsListAddress(uri string) bool {
	return uri != "" && len(uri) <= maxURI && !strings.ContainsFunc(uri, func(r rune) bool { return r <= ' ' || r > '~' })
}

// inflate returns a reader of the entries, so that they are never all in memory.
func (l *StatusList) inflate() (io.Reader, error) {
	return zlib.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(l.packed)))
}

// Count reads the whole list, and returns the number of its entries.
func (l *StatusList) Count() (int64, error) {
	r, err := l.inflate()
	var size int64
	if err == nil {
		size, err = io.Copy(io.Discard, io.LimitReader(r, maxStatusBytes+1))
	}
	switch {
	case err != nil:
		return 0, fmt.Errorf("its entries are damaged: %w", err)
	case size > maxStatusBytes:
		return 0, fmt.Errorf("its entries have more than %d bytes", maxStatusBytes)
	}
	return size * 8 / l.bits, nil
}

// Status returns the entry with an index. Only 0 means valid; 1 is revoked, and 2 suspended.
func (l *StatusList) Status(index int64) (int, error) {
	errNoEntry := errors.New("it has no entry for this credential")
	if index < 0 || index >= maxStatusBytes*8/l.bits {
		return 0, errNoEntry
	}
	bit := index * l.bits
	var entries [1]byte
	r, err := l.inflate()
	if err == nil {
		_, err = io.CopyN(io.Discard, r, bit/8)
	}
	if err == nil {
		_, err = io.ReadFull(r, entries[:])
	}
	if err != nil {
		return 0, errNoEntry
	}
	return int(entries[0]) >> (bit % 8) & (1<<l.bits - 1), nil
}

// CheckStatus reports whether the issuer has revoked or suspended a credential without a fault. find returns the stored list of a
// state with a URI, or "". An error means that nobody can tell.
func (r *Result) CheckStatus(find func(country, uri string) (string, error), anchors []*x509.Certificate, now time.Time) (isRevoked bool, err error) {
	if r.IsShortLived {
		return false, nil
	}
	if r.Status.URI == "" {
		return false, errors.New("the credential names no status list, although it is valid for more than a day")
	}
	country := CountryOf(r.Anchor)
	compact, err := find(country, r.Status.URI)
	if err != nil {
		return false, fmt.Errorf("the status list cannot be loaded: %w", err)
	}
	if compact == "" {
		return false, fmt.Errorf("the credential's status list had not been pushed: %.200q", r.Status.URI)
	}

	own := slices.DeleteFunc(slices.Clone(anchors), func(c *x509.Certificate) bool { return CountryOf(c) != country })
	list, err := ParseStatusList(compact, own, now)
	if err == nil && list.URI != r.Status.URI {
		err = errors.New("it is another one")
	}
	status := 0
	if err == nil {
		status, err = list.Status(r.Status.Index)
	}
	if err != nil {
		return false, fmt.Errorf("the credential's status list does not count: %w", err)
	}
	return status != 0, nil
}
