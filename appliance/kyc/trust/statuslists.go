package trust

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/wallet"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// keepStale is how long a status list that is no longer pushed raises its alarm. Issuers give up a list when its credentials
// have expired.
const keepStale = 7 * 24 * time.Hour

// PushStatusLists stores status lists, all or none. It takes one person, because an issuer in the trust store must have signed each,
// and none can go back in time. A list that is stored already changes nothing.
func (s *Service) PushStatusLists(ctx context.Context, c access.Caller, files []File) (*Status, error) {
	if len(files) == 0 {
		return nil, problem.New(problem.BadValue, "send at least one status list").WithField("file")
	}
	for {
		err := s.pushOnce(ctx, c, files)
		if r, ok := errors.AsType[proposal.RefusalError](err); ok && r.Refusal == state.SearchAgain && ctx.Err() == nil {
			continue // another push has come first
		}
		if err != nil {
			return nil, err
		}
		return s.Status(ctx, c)
	}
}

func (s *Service) pushOnce(ctx context.Context, c access.Caller, files []File) error {
	t, err := s.changeableTenant(ctx, c)
	if err != nil {
		return err
	}
	active, err := s.load(ctx, t, t.Trust)
	if err != nil {
		return unreadableError(err)
	}
	stored, err := s.load(ctx, t, t.StatusLists)
	switch {
	case isLost(err):
		stored = &Set{}
	case err != nil:
		return problem.New(problem.Unavailable, "this node cannot read the stored status lists now").WithCause(err)
	}

	now, issuers := s.store.Now(), active.trust.Wallets.Issuers
	e := &editor{content: content{Format: format, Items: slices.Clone(stored.Items)}, now: now}
	e.Items = slices.DeleteFunc(e.Items, func(list Item) bool { return now.After(list.Expires.Add(keepStale)) })
	for _, f := range files {
		if err := e.addStatusList(f, issuers); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	slices.SortFunc(e.Items, compareIDs)

	next := &Set{content: e.content}
	added := next.itemsNotIn(stored, now)
	if len(added) == 0 && len(next.Items) == len(stored.Items) {
		return nil
	}
	event := proposal.Event(c, audit.TrustPush, "trust", "")
	event.Facts = map[string]string{"lists": strconv.Itoa(len(added))}
	return s.submit(ctx, c, command.Type_PUSH_STATUS_LISTS, event, next, t.StatusLists.GetId())
}

// isLost reports whether no node can read a version of the status lists any more, so that new ones may take its place.
func isLost(err error) bool {
	return errors.Is(records.BlobProblem(err, ""), problem.New(problem.Damaged, ""))
}

func (e *editor) addStatusList(f File, issuers []*x509.Certificate) error {
	const maxFile = 3 * wallet.MaxStatusList // it may be saved as UTF-16
	if len(f.Data) > maxFile {
		return refuse(f.Name, "a status list has at most %d bytes", wallet.MaxStatusList).WithAdvice("send each list as a file of its own")
	}
	token := tokenIn(f.Data)
	if token == "" {
		return refuse(f.Name, "it is not a status list in JWT form").WithAdvice("fetch it with the header 'Accept: application/statuslist+jwt'")
	}
	list, err := wallet.ParseStatusList(token, issuers, e.now)
	var count int64
	if err == nil {
		count, err = list.Count()
	}
	if err != nil {
		return refuse(f.Name, "the status list cannot be used: %v", err).WithAdvice("fetch the current list, from an issuer that is in the trust store")
	}

	country := wallet.CountryOf(list.Anchor)
	item := Item{
		ID:      statusListID(country, list.URI),
		Kind:    StatusList,
		Name:    list.URI,
		Country: country,
		SHA256:  sumOf([]byte(token)),
		Issued:  list.Issued,
		Expires: list.Until,
		Count:   int(count),
		Token:   token,
	}
	i := slices.IndexFunc(e.Items, func(o Item) bool { return o.ID == item.ID })
	if i >= 0 && !item.Issued.After(e.Items[i].Issued) && item.SHA256 != e.Items[i].SHA256 {
		return refuse(f.Name, "the status list of %s is not newer than the stored one of %s", item.Issued.Format(time.RFC3339),
			e.Items[i].Issued.Format(time.RFC3339)).WithAdvice("push the current one")
	}
	return e.put(f.Name, item)
}

// statusListID includes the state, so that no issuer can replace another state's list by giving its own the same address.
func statusListID(country, uri string) string {
	sum := sumOf([]byte(uri))
	return newID("status", country, sum) + sum[12:32]
}

// findStatusList returns the token of a state's list, or "".
func (s *Set) findStatusList(country, uri string) string {
	if i, found := slices.BinarySearchFunc(s.Items, Item{ID: statusListID(country, uri)}, compareIDs); found {
		return s.Items[i].Token
	}
	return ""
}
