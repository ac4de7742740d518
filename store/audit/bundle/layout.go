package bundle

import (
	"fmt"
	"strings"

	"gatehouse/store/audit"
)

// Names of the members, in their order.
const (
	manifestName    = "bundle.json"
	signatureName   = "bundle.sig"
	startName       = "checkpoint-start"
	endName         = "checkpoint-end"
	consistencyName = "consistency"
	rangeName       = "range-start"

	systemStartName       = "system/checkpoint-start"
	systemEndName         = "system/checkpoint-end"
	systemConsistencyName = "system/consistency"
	anchorsName           = "system/anchors.jsonl"
	beyondName            = "system/beyond"

	keysName        = "keys.jsonl"
	erasuresName    = "erasures.jsonl"
	disclosuresName = "disclosures.jsonl"
	namesName       = "names.jsonl"
	reportName      = "report.html"
)

const (
	// maxHashes limits a proof or compact range: two hashes per bit of MaxSize.
	maxHashes = 2 * 53
	hashLine  = 45 // 32 bytes in base64, plus a newline
	maxKeys   = 1 << 20
	// maxBuffered is the maximum size of a member that is held in memory during an export. An erasure takes
	// about 150 bytes, a disclosed value 250.
	maxBuffered = 64 << 20
	// maxReport is the maximum size of the report, so that a browser can still open it.
	maxReport = 16 << 20
)

// memberSpec describes a member that a bundle must or may contain.
type memberSpec struct {
	name     string
	max      int64
	optional bool
	first    int64 // entries only: seq of the first leaf
	leaves   int64 // entries only: required number of leaves
}

// layout returns the members expected after the signature.
func (m *manifest) layout() []memberSpec {
	var all []memberSpec
	add := func(name string, max int64) { all = append(all, memberSpec{name: name, max: max}) }
	if m.From > 0 {
		add(startName, audit.MaxCheckpoint)
	}
	add(endName, audit.MaxCheckpoint)
	if m.From > 0 {
		add(consistencyName, maxHashes*hashLine)
		add(rangeName, maxHashes*hashLine)
	}
	if s := m.System; s != nil {
		if s.From > 0 {
			add(systemStartName, audit.MaxCheckpoint)
		}
		add(systemEndName, audit.MaxCheckpoint)
		if s.From > 0 {
			add(systemConsistencyName, maxHashes*hashLine)
		}
		add(anchorsName, maxAnchorLine*((m.To-m.From)/chunk+3))
		all = append(all, memberSpec{name: beyondName, max: maxHashes * hashLine, optional: true})
	}
	add(keysName, maxKeys)
	all = append(all, memberSpec{name: drawName, max: maxDraw, optional: true})
	for first := m.From; first < m.To; {
		end := min(m.To, (first/chunk+1)*chunk)
		// Entries are optional here so that missing leaves are reported later, with their numbers.
		all = append(all, memberSpec{name: entriesName(first), max: (end - first) * (audit.MaxLeaf + 1), optional: true, first: first, leaves: end - first})
		first = end
	}
	add(erasuresName, maxBuffered)
	if m.hasSample() {
		pieces := 0
		for _, f := range m.Files {
			if strings.HasPrefix(f.Name, piecePrefix) && pieces < maxPieces {
				add(pieceName(pieces), maxPiece)
				pieces++
			}
		}
	}
	return append(all, memberSpec{name: disclosuresName, max: maxBuffered, optional: true}, memberSpec{name: namesName, max: maxNames, optional: true},
		memberSpec{name: reportName, max: maxReport, optional: true})
}

func entriesName(first int64) string { return fmt.Sprintf("entries/%012d.jsonl", first) }

// matchLayout returns the memberSpec of each file in the manifest.
func (m *manifest) matchLayout() ([]memberSpec, error) {
	slots := m.layout()
	used := make([]memberSpec, 0, len(m.Files))
	for _, f := range m.Files {
		for len(slots) > 0 && slots[0].name != f.Name {
			if !slots[0].optional {
				return nil, fmt.Errorf("%w: %s is missing, or %.60q is out of order", errFormat, slots[0].name, f.Name)
			}
			slots = slots[1:]
		}
		if len(slots) == 0 {
			return nil, fmt.Errorf("%w: unexpected file %.60q", errFormat, f.Name)
		}
		if f.Size < 0 || f.Size > slots[0].max {
			return nil, fmt.Errorf("%w: %s is too large (%d bytes, limit %d)", errFormat, f.Name, f.Size, slots[0].max)
		}
		if !isHexDigest(f.SHA256) {
			return nil, fmt.Errorf("%w: malformed SHA-256 for %s", errFormat, f.Name)
		}
		used, slots = append(used, slots[0]), slots[1:]
	}
	for _, s := range slots {
		if !s.optional {
			return nil, fmt.Errorf("%w: %s is missing", errFormat, s.name)
		}
	}
	return used, nil
}
