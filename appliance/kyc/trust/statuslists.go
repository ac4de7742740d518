package trust

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"strconv"
	"strings"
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

// Status lists are an index, which every node keeps in memory, and a file for each, which is read when a credential names it. Until an
// upgrade from 0.7.0 is finalised, the index holds the tokens itself.

const (
	// keepStale is how long a status list that is no longer pushed raises its alarm. Issuers give up a list when its credentials
	// have expired.
	keepStale = 7 * 24 * time.Hour
	// maxInIndex limits the tokens that an index holds itself. It leaves room for the other fields of MaxFiles items.
	maxInIndex = maxStored - MaxFiles<<10

	statusPrefix   = "status"
	finaliseAdvice = "finalise the upgrade first"
)

func (s *Service) hasStatusFiles() bool {
	has, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.SupportsStatusFiles(), nil })
	return has && err == nil
}

// PushStatusLists stores every list that can be used, and then returns a problem that names the others. It takes one person, because
// an anchor in the trust store must have signed each, and none can go back in time. A list that is stored already changes nothing.
func (s *Service) PushStatusLists(ctx context.Context, c access.Caller, files []File) (*Status, error) {
	if len(files) == 0 {
		return nil, problem.New(problem.BadValue, "send at least one status list").WithField("file")
	}
	for {
		refused, err := s.pushOnce(ctx, c, files)
		if r, ok := errors.AsType[proposal.RefusalError](err); ok && r.Refusal == state.SearchAgain && ctx.Err() == nil {
			continue // another push has come first
		}
		if err != nil {
			return nil, err
		}
		if len(refused) > 0 {
			return nil, summarise(refused, len(files))
		}
		return s.Status(ctx, c)
	}
}

// summarise returns one problem for the refused files of a push.
func summarise(refused []*problem.Problem, sent int) *problem.Problem {
	if sent == 1 {
		return refused[0]
	}
	var details, advice []string
	for _, p := range refused {
		details = append(details, p.Detail)
		if !slices.Contains(advice, p.Advice()) {
			advice = append(advice, p.Advice())
		}
	}
	return problem.New(problem.NotACertificate, "%d of %d status lists are stored; refused: %s", sent-len(refused), sent, joinFirst(details, "; ")).
		WithField("file").WithAdvice(strings.Join(advice, "; "))
}

func (s *Service) pushOnce(ctx context.Context, c access.Caller, files []File) (refused []*problem.Problem, err error) {
	t, err := s.changeableTenant(ctx, c)
	if err != nil {
		return nil, err
	}
	active, err := s.load(ctx, t, t.Trust)
	if err != nil {
		return nil, unreadableError(err)
	}
	stored, err := s.load(ctx, t, t.StatusLists)
	switch {
	case isLost(err):
		stored = &Set{}
	case err != nil:
		return nil, problem.New(problem.Unavailable, "this node cannot read the stored status lists now").WithCause(err)
	}

	index := &statusIndex{
		items:    slices.Clone(stored.Items),
		now:      s.store.Now(),
		hasFiles: s.hasStatusFiles(),
		isLost: func(list Item) bool {
			_, err := s.readToken(ctx, t, list)
			return isLost(err)
		},
	}
	index.items = slices.DeleteFunc(index.items, func(list Item) bool { return index.now.After(list.Expires.Add(keepStale)) })
	for _, f := range files {
		list, p := parseStatusList(f, active.trust.Wallets.StatusSigners(), index.now)
		if p == nil {
			p = index.put(f.Name, list)
		}
		if p != nil {
			refused = append(refused, p)
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	if index.added == 0 && len(index.items) == len(stored.Items) {
		return refused, nil
	}
	return refused, s.submitIndex(ctx, c, t, index)
}

// submitIndex moves the tokens of an index into files, and proposes both.
func (s *Service) submitIndex(ctx context.Context, c access.Caller, t *command.Tenant, index *statusIndex) error {
	push := &command.ProposeTrust{Against: t.StatusLists.GetId()}
	named := map[string]bool{}
	for _, list := range index.items {
		if list.File != "" {
			named[list.File] = true
		}
	}
	for _, v := range t.StatusFiles {
		if !named[v.Id] {
			push.Dropped = append(push.Dropped, v.Id)
		}
	}

	for i, list := range index.items {
		if list.File != "" || !index.hasFiles || len(named)+len(push.Files) == state.MaxStatusLists { // 0.7.0 has allowed more
			continue
		}
		file, _, err := s.write(ctx, c.Tenant, &Set{content: content{Format: format, Items: []Item{list}}})
		if err != nil {
			return err
		}
		push.Files = append(push.Files, file)
		index.items[i].File = file.Version.Id
		index.items[i].Token = ""
	}

	event := proposal.Event(c, audit.TrustPush, "trust", "")
	event.Facts = map[string]string{"lists": strconv.Itoa(index.added)}
	return s.submit(ctx, c, command.Type_PUSH_STATUS_LISTS, event, &Set{content: content{Format: format, Items: index.items}}, push)
}

// statusIndex is a copy of the index that a push changes.
type statusIndex struct {
	items    []Item // by id
	added    int
	now      time.Time
	hasFiles bool
	isLost   func(Item) bool // no node has its file
}

// put adds a list, or replaces an older one with its address.
func (x *statusIndex) put(file string, list Item) *problem.Problem {
	i, found := slices.BinarySearchFunc(x.items, list, compareIDs)
	isSame := found && list.SHA256 == x.items[i].SHA256
	switch {
	case isSame && !x.isLost(x.items[i]):
		return nil
	case found && !isSame && !list.Issued.After(x.items[i].Issued):
		return refuse(file, "the status list of %s is not newer than the stored one of %s", list.Issued.Format(time.RFC3339),
			x.items[i].Issued.Format(time.RFC3339)).WithAdvice("push the current one")
	case !x.hasFiles && x.sizeWith(list) > maxInIndex:
		return refuse(file, "during an upgrade, all status lists together have at most %d MB", maxInIndex>>20).WithAdvice(finaliseAdvice)
	case found:
		x.items[i] = list
	case len(x.items) >= state.MaxStatusLists && !x.dropStale():
		return refuse(file, "the tenant has %d current status lists, which is the limit", len(x.items)).
			WithAdvice("push only the lists that your customers' credentials name; any other makes room when it expires")
	default:
		i, _ = slices.BinarySearchFunc(x.items, list, compareIDs)
		x.items = slices.Insert(x.items, i, list)
	}
	x.added++
	return nil
}

// sizeWith returns the size of all tokens after list is put.
func (x *statusIndex) sizeWith(list Item) int {
	size := len(list.Token)
	for _, other := range x.items {
		if other.ID != list.ID {
			size += len(other.Token)
		}
	}
	return size
}

// dropStale drops one stale list, and reports whether there was any.
func (x *statusIndex) dropStale() bool {
	i := slices.IndexFunc(x.items, func(list Item) bool { return !x.now.Before(list.Expires) })
	if i >= 0 {
		x.items = slices.Delete(x.items, i, i+1)
	}
	return i >= 0
}

// isLost reports whether no node can read a version of the status lists any more, so that new ones may take its place.
func isLost(err error) bool {
	return errors.Is(records.BlobProblem(err, ""), problem.New(problem.Damaged, ""))
}

func parseStatusList(f File, anchors []*x509.Certificate, now time.Time) (Item, *problem.Problem) {
	const maxFile = 3 * wallet.MaxStatusList // it may be saved as UTF-16
	if len(f.Data) > maxFile {
		return Item{}, refuse(f.Name, "a status list has at most %d bytes", wallet.MaxStatusList).WithAdvice("send each list as a file of its own")
	}
	token := tokenIn(f.Data)
	if token == "" {
		return Item{}, refuse(f.Name, "it is not a status list in JWT form").WithAdvice("fetch it with the header 'Accept: application/statuslist+jwt'")
	}
	list, err := wallet.ParseStatusList(token, anchors, now)
	var count int64
	if err == nil {
		count, err = list.Count()
	}
	if err != nil {
		return Item{}, refuse(f.Name, "the status list cannot be used: %v", err).
			WithAdvice("fetch the current list; import an anchor that signs only status lists with --wallet status")
	}

	country := wallet.CountryOf(list.Anchor)
	return Item{
		ID:      statusListID(country, list.URI),
		Kind:    StatusList,
		Name:    list.URI,
		Country: clean(country),
		SHA256:  sumOf([]byte(token)),
		Issued:  list.Issued,
		Expires: list.Until,
		Count:   int(count),
		Token:   token,
	}, nil
}

// statusListID includes the state, so that no issuer can replace another state's list by giving its own the same address.
func statusListID(country, uri string) string {
	sum := sumOf([]byte(uri))
	return newID(statusPrefix, country, sum) + sum[12:32]
}

// statusList returns the index's entry for a state's list, or a zero one.
func (s *Set) statusList(country, uri string) Item {
	if i, found := slices.BinarySearchFunc(s.Items, Item{ID: statusListID(country, uri)}, compareIDs); found {
		return s.Items[i]
	}
	return Item{}
}

// findStatusList returns the token of a state's list, or "". It tries again if a push has replaced the list meanwhile.
func (s *Service) findStatusList(ctx context.Context, tenant, country, uri string) (token string, err error) {
	for tried := ""; ; {
		t, unread := s.tenant(tenant)
		if unread != nil {
			return "", unread
		}
		if err != nil && t.StatusLists.GetId() == tried {
			return "", err
		}
		tried = t.StatusLists.GetId()

		var index *Set
		if index, err = s.load(ctx, t, t.StatusLists); err == nil {
			token, err = s.readToken(ctx, t, index.statusList(country, uri))
		}
		if err == nil {
			return token, nil
		}
	}
}

func (s *Service) readToken(ctx context.Context, t *command.Tenant, list Item) (string, error) {
	if list.File == "" {
		return list.Token, nil
	}
	errLost := problem.New(problem.Damaged, "the file of %s is lost", list.ID).WithAdvice("push the list again")
	i := slices.IndexFunc(t.StatusFiles, func(v *command.TrustVersion) bool { return v.Id == list.File })
	if i < 0 {
		return "", errLost
	}
	file, err := s.read(ctx, t.Id, t.StatusFiles[i])
	if err != nil {
		return "", err
	}
	if len(file.Items) != 1 {
		return "", errLost
	}
	return file.Items[0].Token, nil
}
