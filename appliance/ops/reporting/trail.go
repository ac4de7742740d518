package reporting

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/audit/index"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

// Epoch ties a report to one epoch of the tenant's audit log. There are several only after a restore.
type Epoch struct {
	Epoch  int64  `json:"epoch"`
	Origin string `json:"origin"`
	Size   int64  `json:"size"`
	// Checkpoint is the signed note of the log at Size, which covers all Events.
	Checkpoint string  `json:"checkpoint"`
	Events     []Event `json:"events"`
}

// Event is the place of an event in the log. It names no actor, because a reviewer may read neither the log nor
// who has cast a secret vote.
type Event struct {
	Seq     int64        `json:"seq"`
	At      time.Time    `json:"at"`
	Action  audit.Action `json:"action"`
	Result  audit.Result `json:"result"`
	Session string       `json:"session,omitempty"`
	// Hash is the leaf's hash in the log's tree (RFC 6962), in base64.
	Hash string `json:"leaf_hash"`
}

// epochHeading names an epoch of a trail, with its cluster if the tenant was imported from there.
func epochHeading(e, last Epoch) string {
	cluster, _, _ := strings.Cut(e.Origin, "/")
	if strings.HasPrefix(last.Origin, cluster+"/") {
		return fmt.Sprintf("Epoch %d of the log", e.Epoch)
	}
	return fmt.Sprintf("Epoch %d of the log in cluster %s", e.Epoch, cluster)
}

// kycTrail returns the events behind a KYC report, and own, which records the report itself. It leaves out other
// reads, which changed nothing and would grow with every look.
func (s *Service) kycTrail(ctx context.Context, r *KYC, own *command.Event) ([]Epoch, error) {
	var queries []auditlog.Query
	for _, subject := range append([]string{r.Customer.Subject}, r.Customer.Linked...) {
		queries = append(queries, auditlog.Query{Subject: subject})
	}
	for _, entry := range r.Blocklist {
		queries = append(queries, auditlog.Query{Subject: entry.subject, Action: string(audit.BlocklistAdd)})
	}
	sessions := []string{"", r.Session} // events without a session concern the person
	if r.Session != "" && r.Sessions[0].Case != nil && r.Sessions[0].Case.DecidedWith != "" {
		sessions = append(sessions, id.WithKind(id.Session, r.Sessions[0].Case.DecidedWith))
	}
	return s.trail(ctx, r.Tenant, queries, func(l *audit.Leaf) bool {
		return l.ID == own.Id || !strings.HasPrefix(string(l.Action), "access.") && (r.Session == "" || slices.Contains(sessions, index.SessionOf(l)))
	})
}

// trail returns the events that match a query and that keep accepts, with a checkpoint for each epoch.
func (s *Service) trail(ctx context.Context, tenant string, queries []auditlog.Query, keep func(*audit.Leaf) bool) (all []Epoch, err error) {
	trails, err := s.AuditLog.Trails(ctx, tenant, queries...)
	if err != nil {
		return nil, err
	}
	for _, t := range trails {
		epoch := Epoch{Epoch: t.Epoch, Origin: t.Origin, Size: t.Size}
		for _, e := range t.Events {
			if keep(e.Leaf) {
				epoch.Events = append(epoch.Events, Event{e.Seq, timeFromNs(int64(e.TS)), e.Action, e.Result, index.SessionOf(e.Leaf), e.Hash.String()})
			}
		}
		if len(epoch.Events) == 0 {
			continue
		}
		note, err := s.AuditLog.SignTrail(t)
		if err != nil {
			return nil, err
		}
		epoch.Checkpoint = string(note)
		all = append(all, epoch)
	}
	return all, nil
}
