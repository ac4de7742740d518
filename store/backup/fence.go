package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	fenceFolder = "fence"
	// fenceTitle keeps a fence apart from the other notes that the audit logs' keys sign.
	fenceTitle = "gatehouse fence 1\n"
)

// ErrFence is returned for a fence that the cluster's keys have not signed.
var ErrFence = errors.New("the fence is damaged, or was not signed with this cluster's keys")

// Fence tells a cluster that a standby has replaced it. It is stored unencrypted, as a signed note.
type Fence struct {
	Cluster   string     `json:"cluster"`
	Epoch     uint64     `json:"epoch"` // that the standby begins
	Standby   string     `json:"standby"`
	Index     uint64     `json:"index"` // the last entry that the standby has
	Until     time.Time  `json:"until"` // when that entry was proposed
	At        time.Time  `json:"at"`    // of the promotion, by the standby's clock
	Approvals []Approval `json:"approvals"`
}

// Approval records one person's consent to a promotion.
type Approval struct {
	Client string `json:"client"`
	// OldSite is what the person has confirmed about the old site: OldSiteStopped or OldSiteIsolated.
	OldSite string `json:"old_site"`
}

// What an approver can confirm.
const (
	OldSiteStopped  = "stopped"
	OldSiteIsolated = "isolated"
)

func fenceSigner(cluster string) string { return "gatehouse/" + cluster + "/fence" }

func fenceName(epoch uint64) string { return path.Join(fenceFolder, formatNumber(epoch)) }

// Sign returns the fence as a note that is signed with the keys of the audit logs.
func (f *Fence) Sign(k *keys.Store) ([]byte, error) {
	b, err := json.Marshal(f)
	if err != nil {
		return nil, err
	}
	signers, err := k.Signers(fenceSigner(f.Cluster))
	if err != nil {
		return nil, err
	}
	return note.Sign(&note.Note{Text: fenceTitle + string(b) + "\n"}, signers...)
}

// OpenFence verifies a signed fence of the cluster. Errors: ErrFence, keys.ErrSealed.
func OpenFence(signed []byte, cluster string, k *keys.Store) (*Fence, error) {
	texts, err := k.Verifiers(fenceSigner(cluster))
	if err != nil {
		return nil, err
	}
	var known []note.Verifier
	for _, text := range texts {
		v, err := note.NewVerifier(text)
		if err != nil {
			return nil, err
		}
		known = append(known, v)
	}
	if _, err := note.Open(signed, note.VerifierList(known...)); err != nil {
		return nil, ErrFence
	}
	f, err := ParseFence(signed)
	if err == nil && f.Cluster != cluster {
		return nil, ErrFence
	}
	return f, err
}

// ParseFence reads a fence whose signature was verified earlier. Error: ErrFence.
func ParseFence(signed []byte) (*Fence, error) {
	rest, ok := strings.CutPrefix(string(signed), fenceTitle)
	line, _, _ := strings.Cut(rest, "\n")
	f := &Fence{}
	if !ok || len(signed) > state.MaxFence || json.Unmarshal([]byte(line), f) != nil || f.Epoch < 2 {
		return nil, ErrFence
	}
	return f, nil
}

// PutFence stores a signed fence. It returns fs.ErrExist if the epoch has one, so of two standbys one wins.
func PutFence(ctx context.Context, t Target, epoch uint64, signed []byte) error {
	return t.Put(ctx, fenceName(epoch), bytes.NewReader(signed))
}

// ReplaceFence stores a signed fence whether or not the epoch has one.
func ReplaceFence(ctx context.Context, t Target, epoch uint64, signed []byte) error {
	return t.Replace(ctx, fenceName(epoch), signed)
}

// FindFence returns the first valid fence of an epoch later than after, with its signed form, or nil. It
// returns ErrFence only if there are such fences and none is valid.
func FindFence(ctx context.Context, t Target, cluster string, after uint64, k *keys.Store) (*Fence, []byte, error) {
	entries, err := t.List(ctx, fenceFolder)
	if err != nil {
		return nil, nil, err
	}
	var invalid error
	for _, e := range entries {
		epoch, ok := parseNumber(e.Name)
		if !ok || e.Folder || epoch <= after {
			continue
		}
		signed, err := readAll(ctx, t, fenceName(epoch), state.MaxFence+1)
		if err != nil {
			return nil, nil, err
		}
		f, err := OpenFence(signed, cluster, k)
		if err == nil && f.Epoch == epoch {
			return f, signed, nil
		}
		if err != nil && !errors.Is(err, ErrFence) {
			return nil, nil, err
		}
		invalid = fmt.Errorf("%s: %w", fenceName(epoch), ErrFence)
	}
	return nil, nil, invalid
}
