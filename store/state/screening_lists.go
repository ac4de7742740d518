package state

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// MaxLists limits a tenant's screening lists. There are about a dozen publishers, and every node keeps
	// all lists in memory.
	MaxLists = 50
	// maxListFiles limits the files of a list version. The US Treasury's list has four.
	maxListFiles = 8
	// maxListName is the maximum length of a list name, in bytes.
	maxListName = 64
)

// UndoProposed is the id in the response to an UNDO_LIST that only recorded a proposal.
const UndoProposed = "proposed"

// isValidListName reports whether name is a valid list name. Names appear in URLs and command lines.
func isValidListName(name string) bool {
	return name != "" && len(name) <= maxListName && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// importList stores a new version next to the active one. If the entries are identical, it only confirms the
// active version.
func (a *applier) importList(p *command.ImportList) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	v, u := p.Version, p.Subject
	if !isValidListName(p.List) || !rule.IsValidName(v.GetId()) || v.Entries == 0 || len(v.Sum) == 0 || len(v.Files) == 0 || len(v.Files) > maxListFiles {
		return rule.Refuse(Malformed)
	}
	if !rule.IsValidName(u.GetId()) || u.Tenant != a.Tenant || len(u.Key) == 0 || len(u.Reference)+len(u.Sealed) > 0 || u.ErasedNs != 0 || u.Blocked != "" {
		return rule.Refuse(Malformed)
	}
	if a.Get(table.Subjects, table.Key(a.Tenant, u.Id)) != nil {
		return rule.Refuse(Exists)
	}
	if !a.hasCurrentKeyEpoch(u) {
		return rule.Refuse(KeyEnded)
	}
	for _, f := range v.Files {
		if !rule.IsValidName(f.Blob) {
			return rule.Refuse(Malformed)
		}
		if a.Get(table.Blobs, table.Key(f.Blob)) != nil {
			return rule.Refuse(Exists)
		}
	}
	l, err := a.loadOrCreateList(p.List)
	if err != nil {
		return err
	}
	if l.Active.GetId() != p.Against { // another version was activated in the meantime
		return rule.Refuse(ListChanged)
	}
	v.ImportedBy, v.ImportedNs, v.CheckedNs = a.Actor, a.ProposedAtNs, a.ProposedAtNs
	v.ActivatedBy, v.ActivatedNs = nil, 0
	a.dropWaitingVersion(l)
	if in := l.Active; in != nil && bytes.Equal(in.Sum, v.Sum) {
		in.CheckedNs, in.PublishedNs = a.ProposedAtNs, max(in.PublishedNs, v.PublishedNs)
		for _, f := range v.Files {
			a.Answer.Blobs = append(a.Answer.Blobs, f.Blob)
		}
		a.Answer.Id = in.Id
		return a.SaveList(l)
	}
	v.Second = weakensList(l.Active, v) || l.Active != nil && (v.Removed*10 > l.Active.Entries || v.PublishedNs > 0 && v.PublishedNs < l.Active.PublishedNs)
	if !rule.IsLegacy(a, sinceFourEyes) && isExcessiveLoss(totalLoss(l, importLoss(l, v))) {
		v.Second = true
	}
	if !rule.IsLegacy(a, sinceListHistory) {
		a.dateContent(l, v)
	}
	v.FirstSanctions = v.FirstSanctions && t.LiveSinceNs != 0 && !t.ScreensElsewhere
	v.Second = (v.Second || v.FirstSanctions || a.losesOwnEntry(l, importLoss(l, v))) && !isFree(a, a.Tenant)
	v.Subject, u.List = u.Id, l.Name
	l.Waiting = v
	if err := a.proposeWaitingVersion(l); err != nil {
		return err
	}
	for _, f := range v.Files {
		a.Put(table.Blobs, table.Key(f.Blob), table.Key(a.Tenant, l.Name))
		a.Answer.Named = append(a.Answer.Named, f.Blob)
	}
	a.Answer.Id = v.Id
	if err := a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u); err != nil {
		return err
	}
	return a.SaveList(l)
}

// proposeWaitingVersion opens the proposal to activate the waiting version of l, if that takes two people.
func (a *applier) proposeWaitingVersion(l *command.List) error {
	if !l.Waiting.GetSecond() {
		return nil
	}
	return a.propose(l, listVersionProposal(l))
}

// listVersionProposal returns the proposal to activate the waiting version of l, which is its importer's.
func listVersionProposal(l *command.List) *command.OpenProposal {
	return &command.OpenProposal{
		Kind:    ProposedListVersion.Spec().Name,
		Home:    l.Tenant,
		Object:  l.Name,
		By:      l.Waiting.GetImportedBy(),
		AtNs:    l.Waiting.GetImportedNs(),
		Version: l.Waiting.GetId(),
	}
}

// dropWaitingVersion deletes the waiting version of l, if it has one, with its proposal.
func (a *applier) dropWaitingVersion(l *command.List) {
	a.endProposal(l, ProposedListVersion, l.Name)
	a.DeleteListVersion(l.Waiting)
	l.Waiting = nil
}

func (a *applier) discardListVersion(name string) error {
	l, err := a.loadList(name)
	if err != nil {
		return err
	}
	a.dropWaitingVersion(l)
	return a.SaveList(l)
}

// discardList is the rule of DISCARD_LIST. A list that never had another version goes with it.
func (a *applier) discardList(p *command.ActivateList) error {
	l, err := a.loadList(p.List)
	if err != nil {
		return err
	}
	if l.Waiting == nil || l.Waiting.Id != p.Version {
		return rule.Refuse(ListChanged)
	}
	if l.Active == nil && l.Before == nil {
		return a.removeList(&command.RemoveList{List: p.List})
	}

	a.Answer.Id = p.Version
	return a.discardListVersion(p.List)
}

// loadOrCreateList returns the list with this name, or a new one.
func (a *applier) loadOrCreateList(name string) (*command.List, error) {
	l, err := db.Load[command.List](a, table.Lists, table.Key(a.Tenant, name))
	if !errors.Is(err, ErrNotFound) {
		return l, err
	}
	n := 0
	a.Scan(table.Lists, table.TenantPrefix(a.Tenant), nil, func(_, _ []byte) bool { n++; return true })
	if n >= MaxLists {
		return nil, rule.Refuse(TooManyLists)
	}
	p, err := a.activeSettings()
	return &command.List{Tenant: a.Tenant, Name: name, Without: slices.Contains(p.GetWithout(), name)}, err
}

// weakensList reports whether next drops more than a tenth of the entries or names, or turns a published list
// into the bank's own. That needs four-eyes approval, because it may be a truncated download or an attempt to
// hide someone.
func weakensList(in, next *command.ListVersion) bool {
	return in != nil && shrinkRisks(in, next) != ListRisks{}
}

// importLoss returns how many entries l would lose if v were activated. A version that was imported before
// sinceFourEyes has only its count of removed entries.
func importLoss(l *command.List, v *command.ListVersion) *command.ListLoss {
	if v.Loss != nil {
		return v.Loss
	}
	return &command.ListLoss{Entries: v.Removed, Of: l.Active.GetEntries()}
}

// totalLoss adds a change to the entries that l has lost since its last four-eyes approval. The baseline size
// never grows, so padding a list with invented entries does not allow a larger removal. The baseline shrinks
// as entries expire.
func totalLoss(l *command.List, change *command.ListLoss) *command.ListLoss {
	if l.Lost.GetOf() == 0 {
		return change
	}
	return &command.ListLoss{Entries: l.Lost.Entries + change.Entries, Of: min(l.Lost.Of, change.Of+l.Lost.Entries)}
}

// isExcessiveLoss reports whether a loss is more than a tenth, which needs four-eyes approval.
func isExcessiveLoss(loss *command.ListLoss) bool { return loss.Entries > loss.Of/10 }

// loadList returns a list of the command's tenant.
func (a *applier) loadList(name string) (*command.List, error) {
	l, err := db.Load[command.List](a, table.Lists, table.Key(a.Tenant, name))
	if errors.Is(err, ErrNotFound) {
		return nil, rule.Refuse(NoList)
	}
	return l, err
}

// SaveList stores a list of the command's tenant.
func (a *applier) SaveList(l *command.List) error {
	return a.Store(table.Lists, table.Key(a.Tenant, l.Name), l)
}

// DeleteListVersion deletes the files and the key of a version. v may be nil.
func (a *applier) DeleteListVersion(v *command.ListVersion) {
	if v != nil {
		a.Del(table.Subjects, table.Key(a.Tenant, v.Subject))
	}
	for _, f := range v.GetFiles() {
		a.Del(table.Blobs, table.Key(f.Blob))
		a.Answer.Blobs = append(a.Answer.Blobs, f.Blob)
	}
}

func (a *applier) activateList(p *command.ActivateList) error {
	l, err := a.loadList(p.List)
	if err != nil {
		return err
	}
	v := l.Waiting
	switch {
	case l.Active.GetId() == p.Version && p.Version != "":
		a.Answer.Id, a.Events = p.Version, nil // no change, so no audit event
		return nil
	case v == nil || v.Id != p.Version:
		return rule.Refuse(ListChanged)
	case v.Second || a.losesOwnEntry(l, importLoss(l, v)):
		if err := a.approveList(ProposedListVersion, l, proposalOf(listVersionProposal(l))); err != nil {
			return err
		}
	case !rule.IsLegacy(a, sinceFourEyes):
		l.Lost = totalLoss(l, importLoss(l, v))
	}
	if !rule.IsLegacy(a, sinceListHistory) {
		rememberContent(l, l.Before)
	}
	a.endProposal(l, ProposedListVersion, l.Name)
	a.DeleteListVersion(l.Before)
	l.Before, l.Active, l.Waiting = l.Active, v, nil
	return a.finishActivation(l)
}

// approveList records the actor as the second approver of a change to l. The loss count restarts at the
// approved version.
func (a *applier) approveList(kind ProposalKind, l *command.List, p *command.Proposal) error {
	if err := a.requireFourEyes(kind, p); err != nil {
		return err
	}
	if !rule.IsLegacy(a, sinceFourEyes) {
		l.Lost = nil
		rule.AddFact(a.Events[0], "proposed_by", p.By.GetId())
	}
	return nil
}

// finishActivation records who activated the current version of l, starts rescreening, and saves the list.
func (a *applier) finishActivation(l *command.List) error {
	a.endProposal(l, ProposedListUndo, l.Name)
	if l.Active != nil {
		l.Active.ActivatedBy, l.Active.ActivatedNs = a.Actor, a.ProposedAtNs
		a.Answer.Id = l.Active.Id
	}
	a.StartRescreening(l)
	return a.SaveList(l)
}

// ListApplies reports whether names are screened against a list. A tenant cannot exclude a sanctions list.
func ListApplies(l *command.List) bool {
	return l.Active != nil && !(l.Without && isOwnVersion(l.Active))
}

// IsOwnList reports whether all versions of a list are the bank's own, rather than sanctions lists.
func IsOwnList(l *command.List) bool {
	return !slices.ContainsFunc(ListVersions(l), func(v *command.ListVersion) bool { return !isOwnVersion(v) })
}

func isOwnVersion(v *command.ListVersion) bool { return v.Format == "own" }

// disablesList reports whether excluding these lists would stop one from applying.
func (a *applier) disablesList(without []string) (bool, error) {
	for _, name := range without {
		l, err := db.Load[command.List](a, table.Lists, table.Key(a.Tenant, name))
		switch {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return false, err
		case ListApplies(l) && isOwnVersion(l.Active):
			return true, nil
		}
	}
	return false, nil
}

// applyListExclusions records which lists the settings exclude. A list that is included again is treated as
// new. Before sinceFourEyes, only the person who activated a list is stopped from excluding it.
func (a *applier) applyListExclusions(without []string, alone *command.Actor) (err error) {
	var changed []*command.List
	a.Scan(table.Lists, table.TenantPrefix(a.Tenant), nil, func(k, v []byte) bool {
		l := &command.List{}
		if err = proto.Unmarshal(v, l); err != nil {
			err = db.CorruptRowError(table.Lists, k, err)
			return false
		}
		if is := slices.Contains(without, l.Name); is != l.Without {
			changed = append(changed, l)
		}
		return true
	})
	for _, l := range changed {
		applied := ListApplies(l)
		if l.Without = !l.Without; ListApplies(l) != applied {
			a.StartRescreening(l)
		}
		if rule.IsLegacy(a, sinceFourEyes) && applied && l.Without && alone != nil && l.Active.ActivatedBy.GetId() == alone.Id {
			return rule.Refuse(SecondPerson)
		}
		err = errors.Join(err, a.SaveList(l))
	}
	return err
}

// undoList swaps the active version with the one before it. If that needs four eyes, the first
// request only records a proposal, and the same request from a second person carries it out.
func (a *applier) undoList(p *command.UndoList) error {
	l, err := a.loadList(p.List)
	if err != nil {
		return err
	}
	open, err := a.findProposal(l, ProposedListUndo, l.Name)
	switch {
	case err != nil:
		return err
	case l.Active == nil || l.Active.Id != p.Version, p.Loss != nil && p.Before != l.Before.GetId():
		return rule.Refuse(ListChanged)
	case rule.IsLegacy(a, sinceFourEyes):
		if weakensList(l.Active, l.Before) && l.Active.ActivatedBy.GetId() == a.Actor.GetId() {
			return rule.Refuse(SecondPerson)
		}
	case isFree(a, a.Tenant):
	case p.Loss != nil && !a.isRiskyUndo(l, p.Loss):
		l.Lost = totalLoss(l, p.Loss)
	case !a.isUndoPending(open) || open.By.GetId() == a.Actor.GetId():
		return a.proposeUndo(l)
	default:
		if err := a.approveList(ProposedListUndo, l, proposalOf(open)); err != nil {
			return err
		}
	}
	a.Answer.Id = l.Active.Id
	l.Active, l.Before = l.Before, l.Active
	if !rule.IsLegacy(a, sinceFourEyes) && l.Waiting != nil && l.Active != nil {
		l.Waiting.Second = true // its loss was measured against a version that is no longer active
		if err := a.proposeWaitingVersion(l); err != nil {
			return err
		}
	}
	return a.finishActivation(l)
}

func (a *applier) isRiskyUndo(l *command.List, loss *command.ListLoss) bool {
	return weakensList(l.Active, l.Before) || isExcessiveLoss(totalLoss(l, loss)) || undoGoesBack(l, loss) || a.losesOwnEntry(l, loss)
}

// losesOwnEntry reports whether a change takes anybody off the bank's own list, which takes two people. A publisher delists people
// all the time, so one officer can follow that.
func (a *applier) losesOwnEntry(l *command.List, loss *command.ListLoss) bool {
	return l.Active != nil && isOwnVersion(l.Active) && loss.Entries > 0 && takesTwo(a, a.Tenant)
}

// proposeUndo records or renews the actor's proposal to undo the active version of l.
func (a *applier) proposeUndo(l *command.List) error {
	open := a.newProposal(ProposedListUndo, a.Tenant, l.Name)
	open.Version = l.Active.Id
	if err := a.propose(l, open); err != nil {
		return err
	}
	a.Events[0].Action = string(audit.ConfigPropose)
	rule.AddFact(a.Events[0], "change", "undo")
	a.Answer.Id = UndoProposed
	return a.SaveList(l)
}

// isUndoPending reports whether the proposal of an undo, which may be nil, has not expired.
func (a *applier) isUndoPending(open *command.OpenProposal) bool {
	ttl := ProposedListUndo.Spec().TTL
	if rule.IsLegacy(a, sinceProposalLife) {
		ttl = ProposedListUndo.Spec().earlyTTL
	}
	return open != nil && a.MonotonicTime()-open.AtNs < int64(ttl)
}

// ListUndoProposalID returns the id of the proposal to undo the active version of l, as a View has returned it.
func ListUndoProposalID(l *command.List) string {
	name := ProposedListUndo.Spec().Name
	return proposalID(&command.OpenProposal{Kind: name, Home: l.Tenant, Object: l.Name, AtNs: l.Undo.GetAtNs(), Version: l.Active.GetId()})
}

// PendingUndo returns the undo proposal of l that awaits a second approver at time ns, or nil.
func PendingUndo(l *command.List, ns int64) *command.Proposal {
	if l.Undo == nil || ns-l.Undo.AtNs >= int64(ProposedListUndo.Spec().TTL) {
		return nil
	}
	return l.Undo
}

// removeList deletes a list that has no active version.
func (a *applier) removeList(p *command.RemoveList) error {
	l, err := a.loadList(p.List)
	if err != nil {
		return err
	}
	if l.Active != nil {
		return rule.Refuse(ListInForce)
	}
	a.dropWaitingVersion(l)
	a.DeleteListVersion(l.Before)
	a.Del(table.Lists, table.Key(a.Tenant, l.Name))
	a.Answer.Id = l.Name
	return nil
}

// IsPerson reports whether a subject is a person, rather than the owner of a blocked face or a list.
func IsPerson(u *command.Subject) bool { return u.GetBlocked() == "" && u.GetList() == "" }

// ListRisks are the causes for which a change of a list's active version needs four eyes.
type ListRisks struct {
	Entries, Names bool              // their number falls by more than a tenth
	Own            bool              // a published list becomes the bank's own
	Older          bool              // the content is older
	OwnEntries     uint64            // that the bank's own list would lose
	Lost           *command.ListLoss // since the last approval; nil unless that is more than a tenth
}

// ListVersionProposalID returns the id of the proposal to activate the waiting version of l.
func ListVersionProposalID(l *command.List) string {
	return proposalID(listVersionProposal(l))
}

// ActivationRisks returns the risks of activating the waiting version of l. Both it and the active one must exist.
func ActivationRisks(l *command.List) ListRisks {
	v := l.Waiting
	r := listRisks(l, v, importLoss(l, v))
	r.Older = v.Older || v.PublishedNs > 0 && v.PublishedNs < l.Active.PublishedNs
	return r
}

// UndoRisks returns the risks of an undo with the given loss. l must have an active and a previous version.
func UndoRisks(l *command.List, loss *command.ListLoss) ListRisks {
	r := listRisks(l, l.Before, loss)
	r.Older = undoGoesBack(l, loss)
	return r
}

func listRisks(l *command.List, next *command.ListVersion, loss *command.ListLoss) ListRisks {
	r := shrinkRisks(l.Active, next)
	if isOwnVersion(l.Active) {
		r.OwnEntries = uint64(loss.Entries)
	}
	if total := totalLoss(l, loss); isExcessiveLoss(total) {
		r.Lost = total
	}
	return r
}

func shrinkRisks(in, next *command.ListVersion) ListRisks {
	return ListRisks{Entries: next.GetEntries()*10 < in.Entries*9, Names: next.GetNames()*10 < in.Names*9,
		Own: next != nil && isOwnVersion(next) && !isOwnVersion(in)}
}
