package state

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

const (
	// MaxLists of a tenant: there are a dozen publishers, and every node has all in memory.
	MaxLists = 50
	// maxListFiles of one version: that of the US Treasury has four.
	maxListFiles = 8
	// maxListName bytes.
	maxListName = 64
)

// listNamed says whether a list may be called so: the name stands in addresses and commands.
func listNamed(name string) bool {
	return name != "" && len(name) <= maxListName && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// importList keeps a new version beside the one in force. The same entries as in that one
// confirm it.
func (a *apply) importList(p *command.ImportList) error {
	if _, err := a.tenant(); err != nil {
		return err
	}
	v, u := p.Version, p.Subject
	if !listNamed(p.List) || !named(v.GetId()) || v.Entries == 0 || len(v.Sum) == 0 || len(v.Files) == 0 || len(v.Files) > maxListFiles {
		return refuse(Malformed)
	}
	if !named(u.GetId()) || u.Tenant != a.Tenant || len(u.Key) == 0 || len(u.Reference)+len(u.Sealed) > 0 || u.ErasedNs != 0 || u.Blocked != "" {
		return refuse(Malformed)
	}
	if a.get(subjects, key(a.Tenant, u.Id)) != nil {
		return refuse(Exists)
	}
	if !a.lasts(u) {
		return refuse(KeyEnded)
	}
	for _, f := range v.Files {
		if !named(f.Blob) {
			return refuse(Malformed)
		}
		if a.get(blobs, key(f.Blob)) != nil {
			return refuse(Exists)
		}
	}
	l, err := a.listFor(p.List)
	if err != nil {
		return err
	}
	if l.Active.GetId() != p.Against { // another one was activated since
		return refuse(ListChanged)
	}
	v.ImportedBy, v.ImportedNs, v.CheckedNs = a.Actor, a.ProposedAtNs, a.ProposedAtNs
	v.ActivatedBy, v.ActivatedNs = nil, 0
	a.forgetList(l.Waiting)
	l.Waiting = nil
	if in := l.Active; in != nil && bytes.Equal(in.Sum, v.Sum) {
		in.CheckedNs, in.PublishedNs = a.ProposedAtNs, max(in.PublishedNs, v.PublishedNs)
		for _, f := range v.Files {
			a.answer.Blobs = append(a.answer.Blobs, f.Blob)
		}
		a.answer.Id = in.Id
		return a.saveList(l)
	}
	v.Second = loses(l.Active, v) || l.Active != nil && (v.Removed*10 > l.Active.Entries || v.PublishedNs > 0 && v.PublishedNs < l.Active.PublishedNs)
	v.Subject, u.List = u.Id, l.Name
	l.Waiting = v
	for _, f := range v.Files {
		a.put(blobs, key(f.Blob), key(a.Tenant, l.Name))
		a.answer.Named = append(a.answer.Named, f.Blob)
	}
	a.answer.Id = v.Id
	if err := a.store(subjects, key(a.Tenant, u.Id), u); err != nil {
		return err
	}
	return a.saveList(l)
}

// listFor a version: the one of that name, or a new one.
func (a *apply) listFor(name string) (*command.List, error) {
	l, err := load[command.List](a, lists, key(a.Tenant, name))
	if !errors.Is(err, ErrNotFound) {
		return l, err
	}
	n := 0
	a.scan(lists, under(a.Tenant), nil, func(_, _ []byte) bool { n++; return true })
	if n >= MaxLists {
		return nil, refuse(TooManyLists)
	}
	s, err := a.standing(Settings)
	if err != nil {
		return nil, err
	}
	p, err := a.settings(s.Number)
	return &command.List{Tenant: a.Tenant, Name: name, Without: slices.Contains(p.GetWithout(), name)}, err
}

// loses says whether more than a tenth of the entries or names would be in force no more, or a
// published list become the bank's own: then two people must want it. A download that was cut off
// looks so, and who hides somebody.
func loses(in, next *command.ListVersion) bool {
	return in != nil && (next.GetEntries()*10 < in.Entries*9 || next.Names*10 < in.Names*9 || ownList(next) && !ownList(in))
}

// list of the command's tenant.
func (a *apply) list(name string) (*command.List, error) {
	l, err := load[command.List](a, lists, key(a.Tenant, name))
	if errors.Is(err, ErrNotFound) {
		return nil, refuse(NoList)
	}
	return l, err
}

func (a *apply) saveList(l *command.List) error {
	return a.store(lists, key(a.Tenant, l.Name), l)
}

// forgetList removes the files of a version with their key; none: nothing.
func (a *apply) forgetList(v *command.ListVersion) {
	if v != nil {
		a.del(subjects, key(a.Tenant, v.Subject))
	}
	for _, f := range v.GetFiles() {
		a.del(blobs, key(f.Blob))
		a.answer.Blobs = append(a.answer.Blobs, f.Blob)
	}
}

func (a *apply) activateList(p *command.ActivateList) error {
	l, err := a.list(p.List)
	if err != nil {
		return err
	}
	v := l.Waiting
	switch {
	case l.Active.GetId() == p.Version && p.Version != "":
		a.answer.Id, a.Events = p.Version, nil // nothing happens
		return nil
	case v == nil || v.Id != p.Version:
		return refuse(ListChanged)
	case v.Second && v.ImportedBy.GetId() == a.Actor.GetId():
		return refuse(SecondPerson)
	}
	a.forgetList(l.Before)
	l.Before, l.Active, l.Waiting = l.Active, v, nil
	return a.inForce(l)
}

// inForce is a version from now on.
func (a *apply) inForce(l *command.List) error {
	if l.Active != nil {
		l.Active.ActivatedBy, l.Active.ActivatedNs = a.Actor, a.ProposedAtNs
		a.answer.Id = l.Active.Id
	}
	a.repeat(l)
	return a.saveList(l)
}

// repeat the comparison of everybody with what is new. Where the last time did not come to
// its end, nobody knows what that is, and all of the list is.
func (a *apply) repeat(l *command.List) {
	r := &command.Repeat{StartedNs: a.ProposedAtNs}
	if Applies(l) {
		r.Version = l.Active.Id
	}
	if before := l.Repeat; before.GetFinishedNs() != 0 {
		r.Against = before.Version
	}
	l.Repeat = r
}

// Applies says whether names are compared with a list. No tenant can leave out one of
// sanctions.
func Applies(l *command.List) bool {
	return l.Active != nil && !(l.Without && ownList(l.Active))
}

// Own says whether all versions of a list are the bank's own: none is of sanctions.
func Own(l *command.List) bool {
	return !slices.ContainsFunc(versions(l), func(v *command.ListVersion) bool { return !ownList(v) })
}

func ownList(v *command.ListVersion) bool { return v.Format == "own" }

// chooseLists that are left out from now on. Those that come back are as new ones. As for
// undoList, nobody alone takes a list out of force that they have put there.
func (a *apply) chooseLists(without []string, alone *command.Actor) (err error) {
	var changed []*command.List
	a.scan(lists, under(a.Tenant), nil, func(k, v []byte) bool {
		l := &command.List{}
		if err = proto.Unmarshal(v, l); err != nil {
			err = corrupt(lists, k, err)
			return false
		}
		if is := slices.Contains(without, l.Name); is != l.Without {
			changed = append(changed, l)
		}
		return true
	})
	for _, l := range changed {
		applied := Applies(l)
		if l.Without = !l.Without; Applies(l) != applied {
			a.repeat(l)
		}
		if applied && l.Without && alone != nil && l.Active.ActivatedBy.GetId() == alone.Id {
			return refuse(SecondPerson)
		}
		err = errors.Join(err, a.saveList(l))
	}
	return err
}

// undoList puts the version back that was in force before; undone again, it is as it was.
func (a *apply) undoList(p *command.UndoList) error {
	l, err := a.list(p.List)
	switch {
	case err != nil:
		return err
	case l.Active == nil || l.Active.Id != p.Version:
		return refuse(ListChanged)
	case loses(l.Active, l.Before) && l.Active.ActivatedBy.GetId() == a.Actor.GetId():
		return refuse(SecondPerson)
	}
	a.answer.Id = l.Active.Id
	l.Active, l.Before = l.Before, l.Active
	return a.inForce(l)
}

// removeList that is not in force.
func (a *apply) removeList(p *command.RemoveList) error {
	l, err := a.list(p.List)
	if err != nil {
		return err
	}
	if l.Active != nil {
		return refuse(ListInForce)
	}
	a.forgetList(l.Waiting)
	a.forgetList(l.Before)
	a.del(lists, key(a.Tenant, l.Name))
	a.answer.Id = l.Name
	return nil
}

// judgeHit keeps what a person says of somebody who is like an entry.
func (a *apply) judgeHit(p *command.JudgeHit) error {
	u, err := load[command.Subject](a, subjects, key(a.Tenant, p.Subject))
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && !Person(u):
		return refuse(NoSubject)
	case err != nil:
		return err
	case u.ErasedNs != 0:
		return refuse(SubjectErased)
	case !listNamed(p.List) || !named(p.Entry) || !hashed(p.Judgement.GetSum()) || len(p.Judgement.GetSum()) == 0:
		return refuse(Malformed)
	}
	j := p.Judgement
	j.By, j.AtNs = a.Actor, a.ProposedAtNs
	a.answer.Id = u.Id
	return a.store(judgements, key(a.Tenant, u.Id, p.List, p.Entry), j)
}

func (a *apply) forgetJudgements(tenant, subject string) {
	var all [][]byte
	a.scan(judgements, append(key(tenant, subject), 0), nil, func(k, _ []byte) bool {
		all = append(all, bytes.Clone(k))
		return true
	})
	for _, k := range all {
		a.del(judgements, k)
	}
}

// Person says whether a subject is one, and not only the owner of a blocked face or of a list.
func Person(u *command.Subject) bool { return u.GetBlocked() == "" && u.GetList() == "" }
