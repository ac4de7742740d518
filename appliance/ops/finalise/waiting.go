package finalise

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// ProposalPrefix begins the id of a proposal to finalise.
	ProposalPrefix = "finalise-"
	// ApproveCommand approves such a proposal. The node compares the file's choices with the proposer's.
	ApproveCommand = "gatehouse cluster finalise FILE"

	// maxListedChoices keeps the proposal's event well within audit.MaxLeaf.
	maxListedChoices = 150

	factMayVouch  = "may_vouch_"
	factElsewhere = "screens_elsewhere_"
	factUnlisted  = "unlisted_choices"
)

// choiceFacts returns the choices as facts of an audit event, which are all that a node may store before finalising.
func choiceFacts(p *command.Finalise) map[string]string {
	facts := map[string]string{}
	unlisted := 0
	add := func(prefix, value string) {
		if len(facts) == maxListedChoices {
			unlisted++
			return
		}
		facts[fmt.Sprintf("%s%03d", prefix, len(facts))] = value
	}

	for _, t := range p.Tenants {
		if t.ScreensElsewhere {
			add(factElsewhere, t.Tenant)
		}
	}
	for _, t := range p.Tenants {
		for _, client := range t.MayVouch {
			add(factMayVouch, t.Tenant+"/"+client)
		}
	}
	if unlisted > 0 {
		facts[factUnlisted] = strconv.Itoa(unlisted)
	}
	return facts
}

// Waiting returns the proposals to finalise that await a second administrator, the oldest first. Only platform administrators see them.
func (s *Service) Waiting(ctx context.Context, c access.Caller) ([]api.PendingApproval, error) {
	hasMode, err := state.Read(s.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil || hasMode || !c.HasRole(access.PlatformAdmin) {
		return nil, err
	}
	query := auditlog.Query{Action: string(audit.ConfigPropose), After: s.Now().Add(-ProposalLife), Limit: maxProposals}
	events, err := s.AuditLog.Newest(ctx, audit.System, query)
	if err != nil {
		return nil, err
	}

	var all []api.PendingApproval
	for _, e := range events {
		isRepeated := slices.ContainsFunc(all, func(one api.PendingApproval) bool { return one.Id == e.Object.ID })
		if !strings.HasPrefix(e.Object.ID, ProposalPrefix) || isRepeated {
			continue
		}
		refusal, err := s.checkApprover(c, e.Actor.ID)
		if err != nil {
			return nil, err
		}
		if refusal != state.NoClient { // a proposal lapses with its proposer
			all = append(all, s.describeProposal(c, e, refusal))
		}
	}
	slices.Reverse(all)
	return all, nil
}

func (s *Service) describeProposal(c access.Caller, e *audit.Leaf, refusal state.Refusal) api.PendingApproval {
	isOwn := e.Actor.ID == c.Client
	var whyNot string
	if isOwn {
		whyNot = "it is yours, so another person must approve it"
	} else if refusal != "" {
		whyNot = "you cannot be the second person: your credential and the proposer's count as one person for now"
	}

	proposedAt := time.Unix(0, int64(e.TS)).UTC()
	return api.PendingApproval{
		Id:             e.Object.ID,
		Kind:           "finalise",
		Title:          "Finalise the upgrade",
		ProposedBy:     &e.Actor.ID,
		ProposedByName: new(s.clientName(c.Tenant, e.Actor.ID)),
		ProposedAt:     proposedAt,
		ExpiresAt:      new(proposedAt.Add(ProposalLife)),
		Own:            isOwn,
		MayApprove:     whyNot == "",
		WhyNot:         opt.Of(whyNot),
		Confirm:        new(s.describeChoices(e.Data)),
		Route:          "POST /v1/cluster/finalise",
		Command:        new(ApproveCommand),
	}
}

// describeChoices words the facts of choiceFacts.
func (s *Service) describeChoices(facts map[string]any) []string {
	lines := []string{fmt.Sprintf("mode: %v, for good", facts["mode"])}
	for _, name := range slices.Sorted(maps.Keys(facts)) {
		value := fmt.Sprint(facts[name])
		switch tenant, client, _ := strings.Cut(value, "/"); {
		case strings.HasPrefix(name, factElsewhere):
			lines = append(lines, "screens elsewhere: the tenant "+tenant)
		case strings.HasPrefix(name, factMayVouch):
			lines = append(lines, fmt.Sprintf("may vouch: the key %s (%s) of the tenant %s", s.clientName(tenant, client), client, tenant))
		case name == factUnlisted:
			lines = append(lines, "further choices: "+value+", which the proposer's file has")
		}
	}
	return lines
}

// clientName returns a client's name, or its id if the row cannot be read, which finalising reports.
func (s *Service) clientName(tenant, client string) string {
	row, err := state.Read(s.State, func(v *state.View) (*command.Client, error) { return v.Client(tenant, client) })
	if err != nil {
		return client
	}
	return row.Name
}
