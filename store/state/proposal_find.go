package state

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// Each kind of proposal is stored in the row that it would change. The functions here find them for ProposalKind.Spec.

func policyProposalKind(policy string) ProposalKind {
	if policy == Rules {
		return ProposedRules
	}
	return ProposedSettings
}

func pendingRules(r db.Scanner, tenant string) ([]Pending, error) {
	return pendingPolicy(r, tenant, Rules)
}

func pendingSettings(r db.Scanner, tenant string) ([]Pending, error) {
	return pendingPolicy(r, tenant, Settings)
}

func pendingPolicy(r db.Scanner, tenant, policy string) ([]Pending, error) {
	status, err := db.LoadOptional[command.Standing](r, table.PolicyStatuses, table.Key(tenant, policy))
	waiting := status.GetWaiting()
	if err != nil || waiting == nil {
		return nil, err
	}

	return []Pending{{
		Kind:      policyProposalKind(policy),
		Proposal:  waiting,
		Home:      tenant,
		Object:    strconv.FormatUint(waiting.Change, 10),
		Row:       status,
		auditType: policy,
		auditID:   strconv.FormatUint(waiting.Number, 10),
		drop: func(a *applier) error {
			if unpublished := FindUnpublished(status, waiting.Change); unpublished != nil {
				unpublished.Lapsed = true
			}
			status.Waiting = nil
			return a.savePolicyStatus(policy, status)
		},
	}}, nil
}

func pendingRetention(r db.Scanner, tenant string) ([]Pending, error) {
	row, err := LoadRetention(r, tenant)
	if err != nil || row.Next == nil || row.ApprovedBy != nil {
		return nil, err
	}

	return []Pending{{
		Kind:      ProposedRetention,
		Proposal:  &command.Proposal{By: row.ProposedBy, AtNs: row.ProposedNs},
		Home:      tenant,
		Row:       row,
		args:      PeriodFlags(row.Next),
		auditType: "retention",
		auditID:   tenant,
		drop: func(a *applier) error {
			clearProposal(row)
			return a.Store(table.Retentions, table.Key(tenant), row)
		},
	}}, nil
}

func pendingTrust(r db.Scanner, tenant string) ([]Pending, error) {
	row, err := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
	version := row.GetTrustWaiting()
	if version == nil {
		return nil, err
	}

	return []Pending{{
		Kind:      ProposedTrust,
		Proposal:  &command.Proposal{By: version.By, AtNs: version.AtNs},
		Home:      tenant,
		Object:    version.Id,
		Row:       row,
		auditType: "trust",
		auditID:   version.Id,
		drop: func(a *applier) error {
			a.DeleteTrustVersion(version)
			row.TrustWaiting = nil
			return a.Store(table.Tenants, table.Key(tenant), row)
		},
	}}, nil
}

func pendingLists(r db.Scanner, tenant string) (all []Pending, err error) {
	r.Scan(table.Lists, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var list *command.List
		list, err = db.Load[command.List](r, table.Lists, k)
		if err != nil {
			return false
		}

		add := func(kind ProposalKind, proposal *command.Proposal, version string, drop func(*applier) error) {
			all = append(all, Pending{
				Kind:      kind,
				Proposal:  proposal,
				Home:      tenant,
				Object:    list.Name,
				Row:       list,
				args:      list.Name + " " + version,
				auditType: "list",
				auditID:   version,
				drop:      drop,
			})
		}
		if version := list.Waiting; version.GetSecond() {
			add(ProposedListVersion, &command.Proposal{By: version.ImportedBy, AtNs: version.ImportedNs}, version.Id, func(a *applier) error {
				a.DeleteListVersion(version)
				list.Waiting = nil
				return a.SaveList(list)
			})
		}
		if list.Undo != nil {
			add(ProposedListUndo, list.Undo, list.Active.GetId(), func(a *applier) error {
				list.Undo = nil
				return a.SaveList(list)
			})
		}
		return true
	})
	return all, err
}

func deletionKind(object string) ProposalKind {
	if strings.HasPrefix(object, dismissalPrefix) {
		return ProposedDismissal
	}
	if strings.HasPrefix(object, string(id.User)) {
		return ProposedUserDeletion
	}
	return ProposedDetachment
}

func pendingDeletions(r db.Scanner, tenant string) (all []Pending, err error) {
	row, err := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
	for _, deletion := range row.GetDeletions() {
		if deletionKind(deletion.Object) == ProposedDismissal {
			continue
		}

		p := Pending{
			Kind:      deletionKind(deletion.Object),
			Proposal:  deletion.Proposal,
			Home:      tenant,
			Object:    deletion.Object,
			Row:       row,
			auditType: "deletion",
			auditID:   deletion.Object,
			drop:      func(a *applier) error { return a.dropDeletion(deletion.Object) },
		}
		if p.Kind == ProposedDetachment {
			p.Session = deletion.Object
		}
		all = append(all, p)
	}
	return all, err
}

func pendingDismissals(r db.Scanner, tenant string) (all []Pending, _ error) {
	row, err := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
	if err != nil {
		return nil, err
	}

	for _, deletion := range row.Deletions {
		session, isDismissal := strings.CutPrefix(deletion.Object, dismissalPrefix)
		if !isDismissal {
			continue
		}
		s, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(tenant, session))
		if err != nil {
			return nil, err
		}

		all = append(all, Pending{
			Kind:     ProposedDismissal,
			Proposal: deletion.Proposal,
			Home:     tenant,
			Object:   session,
			Session:  session,
			Row:      s,
			isOver: func(int64) (bool, error) { // an appeal, a detachment or an erasure may have come first
				f, err := db.LoadOptional[command.Finding](r, table.Findings, table.Key(tenant, s.GetSubject(), session))
				return !hasFirstDismissal(f), err
			},
			auditType: "finding",
			auditID:   session,
			drop:      func(a *applier) error { return a.dropDeletion(deletion.Object) },
		})
	}
	return all, nil
}

func pendingCustomerImports(r db.Scanner, tenant string) (all []Pending, err error) {
	stored, err := LoadCustomerImports(r, tenant)
	for _, row := range stored {
		proposal := AwaitedProposal(row)
		if proposal == nil {
			continue
		}

		kind := ProposedImportUndo
		if row.State == ImportProposed {
			kind = ProposedImport
		}
		all = append(all, Pending{
			Kind:      kind,
			Proposal:  proposal,
			Home:      tenant,
			Object:    row.Id,
			Row:       row,
			auditType: "import",
			auditID:   row.Id,
			drop:      func(a *applier) error { return a.dropImportProposal(row) },
		})
	}
	return all, err
}

func modelStepKind(step string) ProposalKind {
	if step == StepCanary {
		return ProposedCanary
	}
	return ProposedModelPromotion
}

func pendingModelStep(r db.Scanner, _ string) ([]Pending, error) {
	row, err := db.LoadOptional[command.Models](r, table.Meta, table.MetaModels)
	step := row.GetProposal()
	if step == nil {
		return nil, err
	}

	args := fmt.Sprintf("--percent %d", step.Percent)
	if step.BudgetNs != 0 {
		args += " --p95 " + time.Duration(step.BudgetNs).String()
	}
	return []Pending{{
		Kind:      modelStepKind(step.Step),
		Proposal:  &command.Proposal{By: step.By, AtNs: step.AtNs},
		Home:      step.Tenant,
		Object:    row.Other.GetName(),
		Row:       row,
		args:      args,
		isOver:    func(int64) (bool, error) { return hasAdministratorLeft(r, step.Tenant, step.By) },
		auditType: "models",
		auditID:   step.Step,
		drop: func(a *applier) error {
			row.Proposal = nil
			return a.Store(table.Meta, table.MetaModels, row)
		},
	}}, nil
}

func pendingBackup(r db.Scanner, _ string) ([]Pending, error) {
	row, err := db.LoadOptional[command.BackupProposal](r, table.Meta, table.MetaBackupProposal)
	if row == nil {
		return nil, err
	}

	return []Pending{{
		Kind:      ProposedBackup,
		Proposal:  &command.Proposal{By: row.By, AtNs: row.AtNs},
		Home:      row.Home,
		Object:    row.Id,
		Row:       row,
		isOver:    func(int64) (bool, error) { return row.ApprovedBy != nil, nil }, // it still lapses if it is not used
		auditType: "backup",
		auditID:   row.Id,
		drop: func(a *applier) error {
			a.Del(table.Meta, table.MetaBackupProposal)
			return nil
		},
	}}, nil
}

func tenantRequestKind(action string) ProposalKind {
	if action == ActionDelete {
		return ProposedTenantDeletion
	}
	return ProposedTenantExport
}

func pendingTenantRequests(r db.Scanner, _ string) (all []Pending, _ error) {
	for _, tenant := range liveTenantIDs(r) {
		row, err := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
		if err != nil {
			return nil, err
		}

		for _, request := range row.Requests {
			all = append(all, Pending{
				Kind:     tenantRequestKind(request.Action),
				Proposal: &command.Proposal{By: request.By, AtNs: request.AtNs},
				Home:     request.Home,
				Object:   tenant,
				Row:      &command.Tenant{Id: tenant, Name: row.Name, Requests: []*command.TenantRequest{request}},
				args:     tenant + " " + request.Id,
				isOver: func(nowNs int64) (bool, error) {
					open, err := openTenantRequests(r, row, nowNs)
					return request.ApprovedBy != nil || !slices.Contains(open, request), err
				},
			})
		}
	}
	return all, nil
}

// pendingTimeReset dates the proposal by the servers' clocks, because the cluster's time is wrong. The proposer's tenant
// is not stored; like approvesReset, it takes the second person's.
func pendingTimeReset(r db.Scanner, tenant string) ([]Pending, error) {
	clock, err := loadClock(r)
	if err != nil || clock.Proposal == nil {
		return nil, err
	}

	return []Pending{{
		Kind:     ProposedTimeReset,
		Proposal: clock.Proposal,
		Home:     tenant,
		Row:      clock,
		SinceNs:  clock.Proposed.GetToNs(),
		drop: func(a *applier) error {
			clock.Proposal, clock.Proposed = nil, nil
			return a.Store(table.Meta, table.MetaClock, clock)
		},
		isOver: func(nowNs int64) (bool, error) {
			if nowNs < clock.Proposal.AtNs { // the state's time stands still, so lapseOf sees no age
				return nowNs-clock.Proposed.GetToNs() >= int64(ProposedTimeReset.Spec().TTL), nil
			}
			lastTick, _ := loadTicks(r)
			clocksAgreeAgain := clock.Unconfirmed == nil && lastTick > clock.Proposal.AtNs
			return clocksAgreeAgain, nil
		},
	}}, nil
}

func pendingInCase(kind ProposalKind, c *command.Case, proposal *command.Proposal) Pending {
	return Pending{
		Kind:     kind,
		Proposal: proposal,
		Home:     c.Tenant,
		Object:   CaseID(c.Session),
		Session:  c.Session,
	}
}

func pendingVote(_ db.Scanner, c *command.Case) ([]Pending, error) {
	for _, vote := range slices.Backward(Votes(c)) {
		if vote.Secret { // its time could give the voter away
			p := pendingInCase(ProposedDecision, c, &command.Proposal{By: vote.By, AtNs: c.OpenedNs})
			p.Secret = true
			p.votes = votesAsProposals(c)
			return []Pending{p}, nil
		}
		if IsFirstApproval(vote) {
			p := pendingInCase(ProposedAcceptance, c, &command.Proposal{By: vote.By, AtNs: vote.AtNs})
			p.votes = votesAsProposals(c)
			return []Pending{p}, nil
		}
	}
	return nil, nil
}

func pendingReversals(r db.Scanner, c *command.Case) (all []Pending, err error) {
	judged, err := loadJudgements(r, c.Tenant, LinkedSubjects(r, c.Tenant, c.Subject))
	for _, judgement := range judged {
		if judgement.Reversal != nil {
			all = append(all, pendingInCase(ProposedReversal, c, judgement.Reversal))
		}
	}
	return all, err
}
