package audit

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ErrCertificate is returned for a text that is not a valid erasure certificate.
var ErrCertificate = errors.New("invalid erasure certificate")

// Certificate states which data of an erased subject is destroyed and which is still pending. Its text is
// signed as a note with the log's keys.
type Certificate struct {
	Log     string // origin of the audit log
	Size    int64  // log size at issue; a policy uses it to select the valid keys
	Subject string // or the id of a deleted tenant
	Issued  time.Time
	Erased  time.Time     // when the rows and pictures were deleted and became unreadable
	Keys    time.Time     // when the subject's keys were destroyed; zero if pending
	Nodes   []NodeErasure // erasure time for each cluster member
	// Removed lists the disks that were retired while they held the subject's data, because their node was
	// removed or restored elsewhere. The cluster cannot know what happened to them.
	Removed []NodeErasure
	Backup  time.Time // time until which active backups may hold a copy of the keys; zero if no backup does
	// FormerBackups holds the time of retirement of each backup that was retired with a copy of the keys.
	// Such copies never expire.
	FormerBackups []time.Time
	// TierPending is set while encrypted pictures of the subject may wait to be deleted from the storage tier.
	TierPending bool
	// FormerTiers holds the time at which the cluster gave up each target of the storage tier that may still hold
	// encrypted pictures of the subject. The destruction of the keys makes them unreadable.
	FormerTiers []time.Time
	// Exports lists the exports of the tenant that may hold the subject's data and key. No erasure reaches them.
	Exports []TenantExportCopy
}

// TenantExportCopy names an export of a tenant, and the time of the data in its last download.
type TenantExportCopy struct {
	ID string
	At time.Time
}

// NodeErasure records when a subject's data was erased from a node. At is zero while the erasure is pending.
type NodeErasure struct {
	Node string
	At   time.Time
}

const (
	certificateTitle = "gatehouse erasure 1"
	pending          = "pending"
	// maxCleared limits the nodes listed: a cluster has up to seven, plus former members.
	maxCleared = 1000
)

// Complete reports whether the erasure is finished on all cluster members, in the storage tier and in all active
// backups. The operator must destroy retired disks and retired backups.
func (c *Certificate) Complete() bool {
	for _, n := range c.Nodes {
		if n.At.IsZero() {
			return false
		}
	}
	return !c.Keys.IsZero() && !c.TierPending && !c.Issued.Before(c.Backup)
}

// Text returns the text that is signed (see docs/spec/audit-bundle.md).
func (c *Certificate) Text() string {
	var w strings.Builder
	fmt.Fprintf(&w, "%s\nlog %s %d\n%s %s\nissued %s\nerased %s\nkeys %s\n", certificateTitle, c.Log, c.Size, c.kind(), c.Subject,
		formatCertificateTime(c.Issued), formatCertificateTime(c.Erased), formatCertificateTime(c.Keys))
	for _, n := range c.Nodes {
		fmt.Fprintf(&w, "node %s %s\n", n.Node, formatCertificateTime(n.At))
	}
	for _, n := range c.Removed {
		fmt.Fprintf(&w, "removed %s %s\n", n.Node, formatCertificateTime(n.At))
	}
	if !c.Backup.IsZero() {
		fmt.Fprintf(&w, "backup %s\n", formatCertificateTime(c.Backup))
	}
	for _, at := range c.FormerBackups {
		fmt.Fprintf(&w, "former-backup %s\n", formatCertificateTime(at))
	}
	if c.TierPending {
		fmt.Fprintf(&w, "tier %s\n", pending)
	}
	for _, at := range c.FormerTiers {
		fmt.Fprintf(&w, "former-tier %s\n", formatCertificateTime(at))
	}
	for _, e := range c.Exports {
		fmt.Fprintf(&w, "export %s %s\n", e.ID, formatCertificateTime(e.At))
	}
	return w.String()
}

// kind returns the name of the line that says what was erased.
func (c *Certificate) kind() string {
	if strings.HasPrefix(c.Subject, "ten_") {
		return "tenant"
	}
	return "subject"
}

func formatCertificateTime(t time.Time) string {
	if t.IsZero() {
		return pending
	}
	return t.UTC().Format(time.RFC3339)
}

// ParseCertificate parses the output of Text. It returns ErrCertificate for any other input.
func ParseCertificate(text string) (*Certificate, error) {
	c := &Certificate{}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if lines[0] != certificateTitle || len(lines) > maxCleared {
		return nil, fmt.Errorf("%w: first line is not %q", ErrCertificate, certificateTitle)
	}
	for _, one := range lines[1:] {
		name, value, _ := strings.Cut(one, " ")
		what, at, two := strings.Cut(value, " ")
		if err := c.parseField(name, value, what, at, two); err != nil {
			return nil, fmt.Errorf("%w: line %.100q: %w", ErrCertificate, one, err)
		}
	}
	if _, _, _, err := ParseOrigin(c.Log); err != nil || c.Text() != text {
		return nil, fmt.Errorf("%w: lines are not in canonical form or order", ErrCertificate)
	}
	return c, nil
}

func (c *Certificate) parseField(name, value, what, at string, two bool) (err error) {
	switch name {
	case "log":
		c.Log = what
		c.Size, err = strconv.ParseInt(at, 10, 64)
	case "subject", "tenant":
		c.Subject = value
	case "issued":
		c.Issued, err = parseCertificateTime(value)
	case "erased":
		c.Erased, err = parseCertificateTime(value)
	case "keys":
		c.Keys, err = parseCertificateTime(value)
	case "backup":
		c.Backup, err = parseCertificateTime(value)
	case "former-backup":
		var since time.Time
		since, err = parseCertificateTime(value)
		c.FormerBackups = append(c.FormerBackups, since)
	case "tier":
		c.TierPending = true
	case "former-tier":
		var since time.Time
		since, err = parseCertificateTime(value)
		c.FormerTiers = append(c.FormerTiers, since)
	case "export":
		e := TenantExportCopy{ID: what}
		e.At, err = time.Parse(time.RFC3339, at)
		c.Exports = append(c.Exports, e)
	case "node", "removed":
		n := NodeErasure{Node: what}
		if n.At, err = parseCertificateTime(at); !two {
			err = errors.New("missing timestamp")
		}
		if name == "node" {
			c.Nodes = append(c.Nodes, n)
		} else {
			c.Removed = append(c.Removed, n)
		}
	default:
		err = errors.New("unknown field")
	}
	return err
}

func parseCertificateTime(text string) (time.Time, error) {
	if text == pending {
		return time.Time{}, nil
	}
	return time.Parse(time.RFC3339, text)
}
