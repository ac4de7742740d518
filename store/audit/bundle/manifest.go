package bundle

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"gatehouse/store/audit"
)

// formatVersion is the version of the bundle format.
const formatVersion = 1

const (
	// chunk is the number of leaves per entries member. It matches a log segment, which starts at a multiple
	// of chunk.
	chunk = 1 << 16
	// maxChunks bounds the manifest. 2³² leaves last eleven years at a million a day.
	maxChunks = 1 << 16
	// maxFiles allows 16 files besides the entries.
	maxFiles = maxChunks + 16
	// maxManifest is the maximum manifest size. Each file takes at most 140 bytes.
	maxManifest = maxFiles*140 + 4<<10
	// maxNonce is the maximum nonce length. Sixteen random bytes take 32 hex digits.
	maxNonce = 128
)

// manifest is the content of bundle.json. Its fields are in canonical order (RFC 8785).
type manifest struct {
	Challenge *int64          `json:"challenge,omitempty"`
	Cluster   string          `json:"cluster"`
	Files     []manifestEntry `json:"files"`
	Format    int             `json:"format"`
	From      int64           `json:"from"`
	Nonce     string          `json:"nonce,omitempty"`
	Origin    string          `json:"origin"`
	System    *systemRange    `json:"system,omitempty"`
	Tenant    string          `json:"tenant"`
	To        int64           `json:"to"`
}

type manifestEntry struct {
	Name   string `json:"name"`
	SHA256 string `json:"sha256"`
	Size   int64  `json:"size"`
}

// systemRange identifies the part of the system log that anchors this log.
type systemRange struct {
	From   int64  `json:"from"`
	Origin string `json:"origin"`
	To     int64  `json:"to"`
}

// encode returns canonical JSON: members are in order, numbers are integers, and no string needs escaping
// once validate has passed.
func (m *manifest) encode() ([]byte, error) { return json.Marshal(m) }

func parseManifest(b []byte) (*manifest, error) {
	if len(b) > maxManifest {
		return nil, fmt.Errorf("%w: manifest too large (%d bytes, limit %d)", errFormat, len(b), maxManifest)
	}
	// Bound the files by counting commas (three each) before decoding. An empty JSON object would take twenty
	// times its size in memory.
	if bytes.Count(b, []byte{','}) > 3*maxFiles+16 {
		return nil, fmt.Errorf("%w: more than %d files", errFormat, maxFiles)
	}
	var m manifest
	if err := json.Unmarshal(b, &m); err != nil {
		return nil, fmt.Errorf("%w: %w", errFormat, err)
	}
	if again, err := m.encode(); err != nil || !bytes.Equal(again, b) {
		return nil, fmt.Errorf("%w: JSON is not canonical or has unknown members", errFormat)
	}
	return &m, m.validate()
}

// validate runs all checks that need only the manifest.
func (m *manifest) validate() error {
	cluster, tenant, _, err := audit.ParseOrigin(m.Origin)
	if err != nil {
		return err
	}
	wrong := ""
	switch {
	case m.Format != formatVersion:
		wrong = fmt.Sprintf("unsupported format %d (expected %d)", m.Format, formatVersion)
	case m.Cluster != cluster || m.Tenant != tenant:
		wrong = "cluster or tenant does not match the origin"
	case m.From < 0 || m.To < m.From || m.To > audit.MaxSize:
		wrong = fmt.Sprintf("invalid range from %d to %d", m.From, m.To)
	case (m.To-m.From)/chunk+2 > maxChunks:
		wrong = fmt.Sprintf("more than %d leaves", (maxChunks-2)*chunk)
	case (m.System == nil) != (tenant == audit.System):
		wrong = "a tenant's bundle must include a range of the system log, and a system bundle must not"
	case (m.Nonce == "") != (m.Challenge == nil) || m.Nonce != "" && !isValidNonce(m.Nonce):
		wrong = "a valid nonce and a challenge must be given together"
	case m.Challenge != nil && (*m.Challenge < m.From || *m.Challenge >= m.To):
		wrong = "the challenge is not in the range"
	}
	if wrong != "" {
		return fmt.Errorf("%w: %s", errFormat, wrong)
	}
	if s := m.System; s != nil {
		_, t, _, err := audit.ParseOrigin(s.Origin) // of another cluster, if that has imported the log
		if err != nil {
			return err
		}
		if t != audit.System || s.From < 0 || s.To < s.From || s.To > audit.MaxSize || (s.From > 0) != (m.From > 0) {
			return fmt.Errorf("%w: the range of %.200s from %d to %d does not match the bundle", errFormat, s.Origin, s.From, s.To)
		}
	}
	return nil
}

// isValidNonce reports whether s uses only characters of hex and base64 text, which never need escaping.
func isValidNonce(s string) bool {
	const marks = "-_.:+/="
	if s == "" || len(s) > maxNonce {
		return false
	}
	for i := range len(s) {
		c := s[i]
		if !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9') && strings.IndexByte(marks, c) < 0 {
			return false
		}
	}
	return true
}

func isHexDigest(s string) bool { return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == "" }
