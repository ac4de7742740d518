package screening

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// The id of a list entry, and the hash of its content, lead anybody to a name. From version 9, commands and rows therefore have keyed
// hashes in their place. The state only compares them, and the sealed hits of the person's history say what they stand for.

const (
	// keyedPrefix begins the stored name of an entry that is a keyed hash.
	keyedPrefix = "keyed:"
	// keyedBytes is the length of that hash: 128 bits make a collision within a list impossible in practice.
	keyedBytes = 16
)

// entryName is a list with the id or the stored name of one of its entries.
type entryName struct{ list, entry string }

// entryNames translates between the entries of the lists and what one person's rows call them.
type entryNames struct {
	key *keys.Tenant // nil before version 9
	// used holds the names in the person's rows, and standing those that hold the person back.
	used, standing map[entryName]bool
	ids            map[string]string // by keyed name
	sums           map[string][]byte // by keyed sum
}

// entryNames returns the names of the person to whom a subject belongs. The subject need not exist yet.
func (s *Service) entryNames(tenant, subject string) (*entryNames, error) {
	n := &entryNames{
		used:     map[entryName]bool{},
		standing: map[entryName]bool{},
		ids:      map[string]string{},
		sums:     map[string][]byte{},
	}
	var isKeyed bool
	var history []*command.ScreeningRecord
	err := s.State.View(func(v *state.View) (err error) {
		if isKeyed = v.HasSafeDefaults(); !isKeyed {
			return nil
		}
		history, err = n.readRows(v, tenant, subject)
		return err
	})
	if err != nil || !isKeyed {
		return n, err
	}

	if n.key, err = s.tenantKey(tenant); err != nil {
		return nil, err
	}
	for _, r := range history {
		if _, isKnown := n.sums[string(r.Sum)]; !isKeyedName(r.Entry) || (isKnown && n.ids[r.Entry] != "") {
			continue
		}
		h, err := s.openHit(tenant, r)
		if isKeyUnavailable(err) {
			return nil, err
		}
		if sum, _ := h.sum(); err == nil && h.Entry != "" { // a damaged record must not hide the others
			n.ids[r.Entry] = h.Entry
			n.sums[string(r.Sum)] = sum
		}
	}
	return n, nil
}

// readRows notes the names that a person's rows use, and returns their history.
func (n *entryNames) readRows(v *state.View, tenant, subject string) ([]*command.ScreeningRecord, error) {
	history, err := v.ScreeningHistory(tenant, subject)
	if err != nil || len(history) == 0 {
		return nil, err
	}
	for _, r := range history {
		n.used[entryName{r.List, r.Entry}] = true
	}

	alerts, err := v.Alerts(tenant, subject)
	for _, a := range alerts.Standing {
		n.standing[entryName{a.List, a.Entry}] = true
	}
	return history, err
}

func isKeyedName(name string) bool { return strings.HasPrefix(name, keyedPrefix) }

func isKeyUnavailable(err error) bool {
	return errors.Is(err, keys.ErrSealed) || errors.Is(err, keys.ErrLocked) || errors.Is(err, keys.ErrUnknownKey)
}

// keyedName returns the keyed hash that stands for an entry, and remembers its id.
func (n *entryNames) keyedName(listName, id string) (string, error) {
	index, err := n.key.BlindIndex("list", []byte("entry\x00"+listName+"\x00"+id))
	if err != nil {
		return "", err
	}
	name := keyedPrefix + hex.EncodeToString(index[:keyedBytes])
	n.ids[name] = id
	return name, nil
}

// store returns the name and the sum with which the state is told of a hit. A person who has rows with the entry's id from before
// version 9 keeps that id, or their judgement and their new alert would not be about the same entry.
func (n *entryNames) store(h *Hit) (name string, sum []byte, err error) {
	if sum, err = h.sum(); err != nil || n.key == nil {
		return h.Entry, sum, err
	}
	if name, err = n.keyedName(h.List, h.Entry); err != nil {
		return "", nil, err
	}
	keyedSum, err := n.key.BlindIndex("list", slices.Concat([]byte("entry sum\x00"), sum))
	if err != nil {
		return "", nil, err
	}
	n.sums[string(keyedSum)] = sum

	// A link can bring both names together, and then a judgement must reach the one that stands.
	if n.used[entryName{h.List, h.Entry}] && !n.standing[entryName{h.List, name}] {
		return h.Entry, sum, nil
	}
	return name, keyedSum, nil
}

// id returns the id for a stored name, or that name if the id is not known.
func (n *entryNames) id(name string) string { return cmp.Or(n.ids[name], name) }

// open returns a judgement with the id and the sum that the list has.
func (n *entryNames) open(j state.Judged) state.Judged {
	j.Entry = n.id(j.Entry)
	if sum, isKnown := n.sums[string(j.Sum)]; isKnown {
		j.Judgement = proto.CloneOf(j.Judgement)
		j.Sum = sum
	}
	return j
}

// find returns the entry with a stored name, or nil. If the history does not have its id, as after an unlinking, it hashes the whole
// list, because a true match must never pass for delisted.
func (n *entryNames) find(snap *snapshot, listName, name string) (*list.Entry, error) {
	for _, l := range snap.lists {
		for i := 0; l.ID == listName && i < len(l.Entries) && n.key != nil && isKeyedName(n.id(name)); i++ {
			for _, id := range append([]string{l.Entries[i].ID}, l.Entries[i].FormerIDs...) {
				if _, err := n.keyedName(listName, id); err != nil {
					return nil, err
				}
			}
		}
	}
	return snap.entry(listName, n.id(name)), nil
}

// EntryID returns the id of the entry that a person's rows, such as an alert, call name.
func (s *Service) EntryID(tenant, subject, name string) (string, error) {
	if !isKeyedName(name) {
		return name, nil
	}
	names, err := s.entryNames(tenant, subject)
	if err != nil {
		return "", err
	}
	return names.id(name), nil
}

// Aliases returns the entries of some subjects' histories on which true matches are stored under the other name: the id, if the
// subject's rows have a keyed hash, and the reverse. There are none unless the tenant had alerts before version 9. A subject may be empty.
func (s *Service) Aliases(tenant string, subjects ...string) (all []*command.EntryAlias, err error) {
	for _, subject := range subjects {
		if subject == "" {
			continue
		}
		names, err := s.entryNames(tenant, subject)
		if err != nil {
			return nil, err
		}
		for own := range names.used {
			alias := &command.EntryAlias{List: own.list, Entry: own.entry, Other: names.id(own.entry)}
			if !isKeyedName(own.entry) {
				if alias.Other, err = names.keyedName(own.list, own.entry); err != nil {
					return nil, err
				}
			}
			all = append(all, alias)
		}
	}

	slices.SortFunc(all, func(a, b *command.EntryAlias) int {
		return cmp.Or(cmp.Compare(a.List, b.List), cmp.Compare(a.Entry, b.Entry))
	})
	return state.Read(s.State, func(v *state.View) ([]*command.EntryAlias, error) {
		return slices.DeleteFunc(all, func(a *command.EntryAlias) bool {
			return a.Other == a.Entry || !v.HasTrueMatch(tenant, a.List, a.Other)
		}), nil
	})
}

// openRaised returns a raised hit with the id and the sum that the list had.
func (s *Service) openRaised(tenant string, h *command.Raised) (*command.Raised, error) {
	if !isKeyedName(h.Entry) {
		return h, nil
	}
	row, err := state.Read(s.State, func(v *state.View) (*command.Session, error) { return v.Session(tenant, h.Session) })
	if err != nil {
		return nil, err
	}
	u, err := s.subjectKey(tenant, row.Subject)
	if err != nil {
		return nil, err
	}

	b, err := u.Open(raisedPlace(h), h.Sealed)
	if err != nil {
		return nil, err
	}
	var hit Hit
	if err := json.Unmarshal(b, &hit); err != nil {
		return nil, err
	}
	opened := proto.CloneOf(h)
	opened.Entry = hit.Entry
	opened.Sum, err = hit.sum()
	return opened, err
}

// isRaised reports whether one of a session's raised hits is about the entry of h, as that entry is now.
func (n *entryNames) isRaised(known []*command.Raised, h *Hit) (bool, error) {
	name, sum, err := n.store(h)
	return slices.ContainsFunc(known, func(k *command.Raised) bool {
		isSame := k.Entry == name && string(k.Sum) == string(sum)
		isSameByID := k.Entry == h.Entry && hex.EncodeToString(k.Sum) == h.Sum // raised before there were histories
		return k.List == h.List && (isSame || isSameByID)
	}), err
}
