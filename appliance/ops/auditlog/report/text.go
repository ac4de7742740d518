package report

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"gatehouse/store/audit"
)

// Display limits in bytes for untrusted text. They fit the longest code in a leaf, the names of a few keys,
// and the data of an erasure with 32 linked subjects.
const (
	maxText    = 128
	maxMeta    = 1024
	maxDetails = 1280
)

// sanitise makes untrusted text safe to show. It replaces unprintable and bidirectional control characters,
// and truncates long text. Changed text is followed by four bytes of its SHA-256, so that different texts do
// not look the same.
func sanitise(s string, most int) string {
	if len(s) <= most && utf8.ValidString(s) && !strings.ContainsFunc(s, isUnprintable) {
		return s
	}
	var b strings.Builder
	for _, c := range s {
		if b.Len() >= most {
			b.WriteRune('…')
			break
		}
		if isUnprintable(c) {
			c = utf8.RuneError
		}
		b.WriteRune(c)
	}
	sum := sha256.Sum256([]byte(s))
	return fmt.Sprintf("%s (%x)", b.String(), sum[:4])
}

func isUnprintable(c rune) bool { return !unicode.IsPrint(c) }

// actorLabel returns the type and ID of the event's actor.
func actorLabel(l *audit.Leaf) string { return strings.TrimSpace(l.Actor.Type + " " + l.Actor.ID) }

// objectLabel returns the type and ID of the event's object.
func objectLabel(l *audit.Leaf) string { return strings.TrimSpace(l.Object.Type + " " + l.Object.ID) }

// witnessName returns the name of the key that cosigned.
func witnessName(l *audit.Leaf) string {
	vkey, _ := l.Data["witness"].(string)
	name, _, _ := strings.Cut(vkey, "+")
	return cmp.Or(name, actorLabel(l))
}

func actionLabel(a audit.Action) string { return cmp.Or(a.Description(), sanitise(string(a), maxText)) }

// eventLabel is actionLabel, except where the action alone would mislead.
func eventLabel(l *audit.Leaf) string {
	switch {
	case isDisclosure(l):
		return "a bundle with personal data was exported for an auditor"
	case l.Action == audit.ListRollback && dataString(l, "restored_version") == "none":
		return "a screening list was undone, and no version of it is in force"
	}
	return actionLabel(l.Action)
}

// formatDetails formats an event's data, sorted by field name. It omits whole fields, so that no hash is cut.
func formatDetails(l *audit.Leaf) string {
	var all []string
	size := 0
	for _, name := range slices.Sorted(maps.Keys(l.Data)) {
		var v string
		switch d := l.Data[name].(type) {
		case map[string]any:
			v = "…"
		case []string:
			v = strings.Join(d, " ")
		default:
			v = fmt.Sprint(d)
		}
		if l.Action == audit.ListRollback && name == "version" {
			name = "undone version"
		}
		field := sanitise(name+": "+v, maxMeta)
		if size += len(field) + len("; "); size > maxDetails {
			all = append(all, "and "+pluralise(int64(len(l.Data)-len(all)), "more field", "more fields"))
			break
		}
		all = append(all, field)
	}
	return strings.Join(all, "; ")
}

// formatInt formats n with thousands separators: 1,234,567.
func formatInt(n int64) string {
	s := strconv.FormatInt(n, 10)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// pluralise formats n followed by the singular or the plural noun.
func pluralise(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return formatInt(n) + " " + many
}

func formatAuditTime(t audit.Time) string { return formatTime(time.Unix(0, int64(t))) }

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05")
}
