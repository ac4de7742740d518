// Package trust implements the auditor's side of audit logs: pinned keys (Policy), the state of earlier
// verifications (AuditorState), cosigning (Witness) and proof that a log has forked (Evidence).
//
// It must never take a key from the data that it verifies: only pinned keys are trusted. Everything except
// reading and writing AuditorState is a pure function.
package trust

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// Policy holds what an auditor pins: log keys, witness keys, and the quorum of witnesses that must cosign. It
// uses the syntax of a C2SP tlog-policy but, unlike that, allows one key for many logs: a cluster signs all
// its logs with one key, and every signed text names its log. For key rotation, an extra kind of line limits
// the tree sizes at which a key is valid:
//
//	valid KEYNAME+HASH FROM TO
type Policy struct {
	logs  []*logKey
	rules []*rule // witnesses and groups, in the order of the file
	// quorum is nil if no cosignature is required.
	quorum *rule
}

// logKey is a log's key, valid for tree sizes in [from, to).
type logKey struct {
	publicKey
	url      string
	from, to int64
}

// noLimit is the value of logKey.to for a key without an upper size limit.
const noLimit = math.MaxInt64

// rule is either a witness with a key, or a group of which at least need members must cosign.
type rule struct {
	name    string
	key     *publicKey
	url     string
	need    int
	members []*rule
}

// Logs returns the origins of the pinned logs, in file order.
func (p *Policy) Logs() []string {
	var origins []string
	for _, k := range p.logs {
		if !slices.Contains(origins, k.name) {
			origins = append(origins, k.name)
		}
	}
	return origins
}

// Verifiers returns the pinned keys of the log origin that are valid at size.
func (p *Policy) Verifiers(origin string, size int64) note.Verifiers {
	var all []note.Verifier
	for _, k := range p.logs {
		if k.name == origin && k.isValidAt(size) {
			all = append(all, k.publicKey)
		}
	}
	return note.VerifierList(all...)
}

// String returns the policy in the syntax that ParsePolicy accepts.
func (p *Policy) String() string {
	var b strings.Builder
	for _, k := range p.logs {
		fmt.Fprintln(&b, withURL("log "+k.vkey(), k.url))
	}
	for _, k := range p.logs {
		if k.from > 0 || k.to != noLimit {
			fmt.Fprintf(&b, "valid %s %s\n", k.id(), k.formatRange())
		}
	}
	for _, r := range p.rules {
		if r.key != nil {
			fmt.Fprintln(&b, withURL("witness "+r.name+" "+r.key.vkey(), r.url))
			continue
		}
		fmt.Fprintf(&b, "group %s %d", r.name, r.need)
		for _, m := range r.members {
			b.WriteString(" " + m.name)
		}
		b.WriteByte('\n')
	}
	quorum := "none"
	if p.quorum != nil {
		quorum = p.quorum.name
	}
	fmt.Fprintf(&b, "quorum %s\n", quorum)
	return b.String()
}

func withURL(line, url string) string {
	return strings.TrimRight(line+" "+url, " ")
}

// formatRange formats the key's size range as in a "valid" line.
func (k *logKey) formatRange() string {
	from, to := "-", "-"
	if k.from > 0 {
		from = strconv.FormatInt(k.from, 10)
	}
	if k.to != noLimit {
		to = strconv.FormatInt(k.to, 10)
	}
	return from + " " + to
}

func (k *logKey) isValidAt(size int64) bool { return k.from <= size && size < k.to }

// isSatisfied reports whether enough of the rule's witnesses have cosigned.
func (r *rule) isSatisfied(cosigned map[*rule]bool) bool {
	if r.key != nil {
		return cosigned[r]
	}
	n := 0
	for _, m := range r.members {
		if m.isSatisfied(cosigned) {
			n++
		}
	}
	return n >= r.need
}

// String describes what the rule requires.
func (r *rule) String() string {
	if r.key != nil {
		return r.name
	}
	names := make([]string, len(r.members))
	for i, m := range r.members {
		names[i] = m.name
	}
	return fmt.Sprintf("%s: %d of %s", r.name, r.need, strings.Join(names, ", "))
}
