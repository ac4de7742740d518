package state

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Before sinceProposalTable, a proposal is a field of the row that it would change. Logs of those versions must write the same
// bytes, and finalising moves the proposals into the table.

const (
	// maxLegacyDeletions limits the deletions that await approval in a tenant's row.
	maxLegacyDeletions = 200
	// legacyDismissal precedes a session's id among those deletions if its finding is to be dismissed.
	legacyDismissal = "finding/"
)

// legacyRow is a row that can hold proposals.
type legacyRow struct {
	table   table.Table
	key     []byte
	message proto.Message
}

// legacyRowOf returns the row, still empty, that holds a proposal.
func legacyRowOf(kind ProposalKind, home, object string) legacyRow {
	switch kind {
	case ProposedRules, ProposedSettings:
		return legacyRow{table.PolicyStatuses, table.Key(home, kind.Spec().Name), &command.Standing{}}
	case ProposedRetention:
		return legacyRow{table.Retentions, table.Key(home), &command.Retention{}}
	case ProposedListVersion, ProposedListUndo:
		return legacyRow{table.Lists, table.Key(home, object), &command.List{}}
	case ProposedImport, ProposedImportUndo:
		return legacyRow{table.CustomerImports, table.Key(home, object), &command.CustomerImport{}}
	case ProposedCanary, ProposedModelPromotion:
		return legacyRow{table.Meta, table.MetaModels, &command.Models{}}
	case ProposedBackup:
		return legacyRow{table.Meta, table.MetaBackupProposal, &command.BackupProposal{}}
	case ProposedTimeReset:
		return legacyRow{table.Meta, table.MetaClock, &command.Clock{}}
	case ProposedTenantDeletion, ProposedTenantExport:
		return legacyRow{table.Tenants, table.Key(object), &command.Tenant{}}
	}
	return legacyRow{table.Tenants, table.Key(home), &command.Tenant{}}
}

func (row legacyRow) load(r db.Reader) error {
	if err := proto.Unmarshal(r.Get(row.table, row.key), row.message); err != nil {
		return db.CorruptRowError(row.table, row.key, err)
	}
	return nil
}

// legacyProposalsIn returns the proposals that a row holds. A Standing does not know its kind, so the caller gives that.
func legacyProposalsIn(row proto.Message, home string, policy ProposalKind) (all []*command.OpenProposal) {
	add := func(kind ProposalKind, object string, by *command.Actor, atNs int64) *command.OpenProposal {
		open := &command.OpenProposal{Kind: kind.Spec().Name, Home: home, Object: object, By: by, AtNs: atNs}
		all = append(all, open)
		return open
	}

	switch row := row.(type) {
	case *command.Standing:
		if row.Waiting != nil {
			all = append(all, policyProposal(home, policy, row.Waiting))
		}
	case *command.Retention:
		if row.Next != nil && row.ApprovedBy == nil {
			open := add(ProposedRetention, "", row.ProposedBy, row.ProposedNs)
			open.Periods = row.Next
			open.Undo = row.Undo
		}
	case *command.List:
		if row.Waiting.GetSecond() {
			all = append(all, listVersionProposal(row))
		}
		if row.Undo != nil {
			add(ProposedListUndo, row.Name, row.Undo.By, row.Undo.AtNs).Version = row.Active.GetId()
		}
	case *command.CustomerImport:
		if row.State == ImportProposed {
			add(ProposedImport, row.Id, row.Proposal.GetBy(), row.Proposal.GetAtNs())
		} else if row.State == ImportApproved && row.Undo != nil {
			add(ProposedImportUndo, row.Id, row.Undo.By, row.Undo.AtNs)
		}
	case *command.Models:
		if step := row.Proposal; step != nil {
			home = step.Tenant
			open := add(modelStepKind(step.Step), row.Other.GetName(), step.By, step.AtNs)
			open.Step = &command.ModelProposal{Step: step.Step, Percent: step.Percent, BudgetNs: step.BudgetNs}
		}
	case *command.BackupProposal:
		if row.GetId() != "" {
			home = row.Home
			open := add(ProposedBackup, row.Id, row.By, row.AtNs)
			open.Backup = &command.BackupProposal{Target: row.Target, Keys: row.Keys, Receiver: row.Receiver}
			if row.ApprovedBy != nil {
				open.Approval = &command.Proposal{By: row.ApprovedBy, AtNs: row.AtNs}
			}
		}
	case *command.Clock:
		if row.Proposal != nil {
			add(ProposedTimeReset, "", row.Proposal.By, row.Proposal.AtNs).Reset_ = row.Proposed
		}
	case *command.Tenant:
		if version := row.TrustWaiting; version != nil {
			add(ProposedTrust, version.Id, version.By, version.AtNs)
		}
		for _, deletion := range row.Deletions {
			object := strings.TrimPrefix(deletion.Object, legacyDismissal)
			add(legacyDeletionKind(deletion.Object), object, deletion.Proposal.GetBy(), deletion.Proposal.GetAtNs())
		}
		for _, r := range row.Requests {
			if r.ApprovedBy == nil {
				home = r.Home
				open := add(tenantRequestKind(r.Action), row.Id, r.By, r.AtNs)
				open.Request = &command.TenantRequest{Id: r.Id, Action: r.Action, Recipients: r.Recipients, UntilNs: r.UntilNs}
			}
		}
	}
	return all
}

func legacyDeletionKind(object string) ProposalKind {
	switch {
	case strings.HasPrefix(object, legacyDismissal):
		return ProposedDismissal
	case strings.HasPrefix(object, string(id.User)):
		return ProposedUserDeletion
	}
	return ProposedDetachment
}

func legacyDeletionObject(kind ProposalKind, object string) string {
	if kind == ProposedDismissal {
		return legacyDismissal + object
	}
	return object
}

func isDeletionKind(kind ProposalKind) bool {
	return kind == ProposedDetachment || kind == ProposedUserDeletion || kind == ProposedDismissal
}

func findLegacyProposal(row proto.Message, home string, kind ProposalKind, object string) *command.OpenProposal {
	if isDeletionKind(kind) { // they were told apart by their objects alone
		name := legacyDeletionObject(kind, object)
		kind = legacyDeletionKind(name)
		object = strings.TrimPrefix(name, legacyDismissal)
	}
	for _, open := range legacyProposalsIn(row, home, kind) {
		if kindOf(open) == kind && (object == anyObject || open.Object == object) {
			return open
		}
	}
	return nil
}

func addLegacyProposal(row proto.Message, open *command.OpenProposal) error {
	kind := kindOf(open)
	if !isDeletionKind(kind) {
		showProposal(row, open)
		return nil
	}

	t := row.(*command.Tenant)
	if len(t.Deletions) >= maxLegacyDeletions {
		return rule.Refuse(TooManyProposals)
	}
	t.Deletions = append(t.Deletions, &command.Deletion{Object: legacyDeletionObject(kind, open.Object), Proposal: proposalOf(open)})
	return nil
}

// clearLegacyProposal removes a proposal from its row, but not a draft.
func clearLegacyProposal(row proto.Message, kind ProposalKind, object string) {
	switch row := row.(type) {
	case *command.Standing:
		row.Waiting = nil
	case *command.Retention:
		clearNextPeriods(row)
	case *command.List:
		if kind == ProposedListUndo {
			row.Undo = nil
		}
	case *command.CustomerImport:
		row.Undo = nil
	case *command.Models:
		row.Proposal = nil
	case *command.Clock:
		row.Proposal = nil
		row.Proposed = nil
	case *command.Tenant:
		row.Deletions = slices.DeleteFunc(row.Deletions, func(d *command.Deletion) bool {
			return isDeletionKind(kind) && d.Object == legacyDeletionObject(kind, object)
		})
		row.Requests = slices.DeleteFunc(row.Requests, func(r *command.TenantRequest) bool {
			return r.ApprovedBy == nil && tenantRequestKind(r.Action) == kind
		})
	}
}

// removeLegacyProposal rewrites a proposal's row without it.
func (a *applier) removeLegacyProposal(open *command.OpenProposal) error {
	kind := kindOf(open)
	row := legacyRowOf(kind, open.Home, open.Object)
	if kind == ProposedBackup {
		a.Del(row.table, row.key)
		return nil
	}

	if err := row.load(a); err != nil {
		return err
	}
	clearLegacyProposal(row.message, kind, open.Object)
	return a.Store(row.table, row.key, row.message)
}

// legacyProposalsOfTenant returns the proposals in a tenant's rows, in the order in which their lapses are logged.
func legacyProposalsOfTenant(r db.Scanner, tenant string) (all []*command.OpenProposal, err error) {
	read := func(kind ProposalKind, object string) []*command.OpenProposal {
		row := legacyRowOf(kind, tenant, object)
		err = cmp.Or(err, row.load(r))
		return legacyProposalsIn(row.message, tenant, kind)
	}
	readEach := func(t table.Table, kind ProposalKind) (found []*command.OpenProposal) {
		r.Scan(t, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
			found = append(found, read(kind, table.SplitKey(k, 2)[1])...)
			return err == nil
		})
		return found
	}
	inTenantRow := read(ProposedTrust, "")

	all = slices.Concat(
		read(ProposedRules, ""),
		read(ProposedSettings, ""),
		read(ProposedRetention, ""),
		onlyKinds(inTenantRow, ProposedTrust),
		readEach(table.Lists, ProposedListVersion),
		onlyKinds(inTenantRow, ProposedDetachment, ProposedUserDeletion),
		readEach(table.CustomerImports, ProposedImport),
		onlyKinds(inTenantRow, ProposedDismissal),
	)
	return all, err
}

// legacyProposalsOfCluster is like legacyProposalsOfTenant. A reset does not say where its proposer is from, so the caller does.
func legacyProposalsOfCluster(r db.Scanner, homeOfReset string) (all []*command.OpenProposal, _ error) {
	rows := []legacyRow{legacyRowOf(ProposedCanary, "", ""), legacyRowOf(ProposedBackup, "", ""), legacyRowOf(ProposedTimeReset, "", "")}
	for _, tenant := range liveTenantIDs(r) {
		rows = append(rows, legacyRowOf(ProposedTenantExport, "", tenant))
	}
	for _, row := range rows {
		if err := row.load(r); err != nil {
			return nil, err
		}
		all = append(all, legacyProposalsIn(row.message, homeOfReset, 0)...)
	}
	return slices.DeleteFunc(all, func(open *command.OpenProposal) bool { return !kindOf(open).Spec().isOfCluster }), nil
}

func onlyKinds(all []*command.OpenProposal, kinds ...ProposalKind) []*command.OpenProposal {
	return slices.DeleteFunc(slices.Clone(all), func(open *command.OpenProposal) bool { return !slices.Contains(kinds, kindOf(open)) })
}

// legacyProposalsFrom returns what a tenant's people have proposed.
func legacyProposalsFrom(r db.Scanner, home string) ([]*command.OpenProposal, error) {
	own, err1 := legacyProposalsOfTenant(r, home)
	ofCluster, err2 := legacyProposalsOfCluster(r, home)
	isForeign := func(open *command.OpenProposal) bool { return open.Home != home }
	return append(own, slices.DeleteFunc(ofCluster, isForeign)...), cmp.Or(err1, err2)
}

// legacyProposalsToSweep leaves out resets and requests on tenants, which stayed until their row next changed.
func legacyProposalsToSweep(r db.Scanner) (all []*command.OpenProposal, _ error) {
	for _, tenant := range liveTenantIDs(r) {
		own, err := legacyProposalsOfTenant(r, tenant)
		if err != nil {
			return nil, err
		}
		all = append(all, own...)
	}

	for _, kind := range []ProposalKind{ProposedCanary, ProposedBackup} {
		row := legacyRowOf(kind, "", "")
		if err := row.load(r); err != nil {
			return nil, err
		}
		all = append(all, legacyProposalsIn(row.message, "", kind)...)
	}
	return all, nil
}

// dropLegacyModelStep removes the pending step of a user who may no longer propose one, so that it does not count
// again when the user is enabled again.
func (a *applier) dropLegacyModelStep(u *command.User) error {
	if isPlatformAdmin(u) {
		return nil
	}
	m, err := db.Load[command.Models](a, table.Meta, table.MetaModels)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil || m.Proposal == nil || m.Proposal.By.GetId() != u.Id {
		return err
	}
	m.Proposal = nil
	return a.Store(table.Meta, table.MetaModels, m)
}

// moveLegacyProposals moves all proposals into the table, with their ids and deadlines.
func (a *applier) moveLegacyProposals() error {
	for _, tenant := range liveTenantIDs(a) {
		if err := a.moveLegacyProposalsOf(tenant); err != nil {
			return err
		}
	}
	ofCluster, err := legacyProposalsOfCluster(a, "")
	if err != nil {
		return err
	}
	return a.moveToTable(ofCluster)
}

// moveLegacyProposalsOf does that for one tenant. It also serves one that is imported from an earlier release.
func (a *applier) moveLegacyProposalsOf(tenant string) error {
	if rule.IsLegacy(a, sinceProposalTable) {
		return nil
	}
	own, err := legacyProposalsOfTenant(a, tenant)
	if err != nil {
		return err
	}
	return a.moveToTable(own)
}

func (a *applier) moveToTable(all []*command.OpenProposal) error {
	for _, open := range all {
		if err := a.removeLegacyProposal(open); err != nil {
			return err
		}
		open.Home = cmp.Or(open.Home, a.homeOf(open.By))
		if a.Get(table.Tenants, table.Key(open.Home)) == nil || rule.IsTenantDeleted(a, open.Home) { // nobody could approve it
			continue
		}
		if err := a.Store(table.Proposals, keyOfProposal(open), open); err != nil {
			return err
		}
	}
	return nil
}
