package state

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// People decide on what they have seen, which may be hours old. So a command can name an object with the version that its sender
// saw, and is refused if that has moved. A version is a hash of what such a decision rests on, so that no rule has to maintain it.
// It leaves out what moves by itself, and what is secret. Apply depends on it, so hashing anything else needs a new command version.

// SincePreconditions is the version from which Apply checks a command's precondition. Until then, only its proposer can.
const SincePreconditions = 9

// ObjectKind is a kind of thing that has a version.
type ObjectKind string

// The objects of these kinds have an id.
const (
	ObjectCase     ObjectKind = "case" // by its session, whose decision by the rules counts as a decided case
	ObjectSession  ObjectKind = "session"
	ObjectCustomer ObjectKind = "customer" // by any of their subjects
	ObjectHold     ObjectKind = "hold"     // by the subject or session that it is on
	ObjectList     ObjectKind = "list"
	ObjectUser     ObjectKind = "user"
	ObjectClient   ObjectKind = "client"
	ObjectWebhook  ObjectKind = "webhook"
)

// A tenant, or the cluster, has one object of each of these kinds.
const (
	ObjectHolds       ObjectKind = "holds"
	ObjectRetention   ObjectKind = "retention"
	ObjectRules       ObjectKind = Rules
	ObjectSettings    ObjectKind = Settings
	ObjectTrust       ObjectKind = "trust"
	ObjectTariff      ObjectKind = "tariff"
	ObjectProvider    ObjectKind = "provider"
	ObjectTokenIssuer ObjectKind = "token_issuer"
	ObjectRescreening ObjectKind = "rescreening"
	ObjectBackup      ObjectKind = "backup"
	ObjectTier        ObjectKind = "tier"
)

// Object names something that has a version. One that does not exist has a version, too.
type Object struct {
	Kind ObjectKind
	ID   string
}

// versionSize is the number of bytes in a version. It guards against accidents: whoever may send the command needs no collision.
const versionSize = 12

// VersionOf returns the version of a tenant's object.
func (v *View) VersionOf(tenant string, o Object) (string, error) { return versionOf(v, tenant, o) }

// ObjectsOfKind returns a tenant's lists, users, clients or webhooks, and nothing for another kind.
func (v *View) ObjectsOfKind(tenant string, kind ObjectKind) (all []Object) {
	t, isListed := map[ObjectKind]table.Table{
		ObjectList:    table.Lists,
		ObjectUser:    table.Users,
		ObjectClient:  table.Clients,
		ObjectWebhook: table.Webhooks,
	}[kind]
	if !isListed {
		return nil
	}
	prefix := table.TenantPrefix(tenant)
	v.Scan(t, prefix, nil, func(k, _ []byte) bool {
		all = append(all, Object{kind, string(k[len(prefix):])})
		return true
	})
	return all
}

// checkPrecondition refuses a command whose object has changed since its sender saw it.
func (a *applier) checkPrecondition() error {
	if err := a.answerWithVersion(); err != nil {
		return err
	}
	if a.Answer.Version != "" && a.Answer.Version != a.Precondition.Version {
		return rule.Refuse(Changed)
	}
	return nil
}

// answerWithVersion tells the sender of a precondition the version that the object has now, for the request's next command.
func (a *applier) answerWithVersion() (err error) {
	if p := a.Precondition; p != nil && a.IsVersionActive(SincePreconditions) {
		a.Answer.Version, err = versionOf(a, p.Tenant, Object{ObjectKind(p.Kind), p.Id})
	}
	return err
}

func versionOf(r db.Scanner, tenant string, o Object) (string, error) {
	d := newDigest(r, tenant, o)
	if !d.addObject(o) {
		return "", rule.Refuse(Malformed)
	}
	return d.version(), d.err
}

// digest collects what makes up a version, and the errors in reading it.
type digest struct {
	r      db.Scanner
	tenant string
	sum    hash.Hash
	err    error
}

func newDigest(r db.Scanner, tenant string, o Object) *digest {
	d := &digest{r: r, tenant: tenant, sum: sha256.New()}
	d.add(tenant, o.Kind, o.ID)
	return d
}

func (d *digest) version() string { return hex.EncodeToString(d.sum.Sum(nil)[:versionSize]) }

// add adds strings, numbers, booleans and slices of them.
func (d *digest) add(values ...any) {
	for _, value := range values {
		d.sum.Write(fmt.Appendf(nil, "%#v,", value))
	}
}

// addMessage adds all of a message, which may be nil.
func (d *digest) addMessage(m proto.Message) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	d.note(err)
	d.add(string(b))
}

// addProposals adds the open proposals of some kinds about an object.
func (d *digest) addProposals(object string, kinds ...ProposalKind) {
	if rule.IsLegacy(d.r, sinceProposalTable) { // they are in the object's row
		return
	}
	for _, kind := range kinds {
		if key := findProposalKey(d.r, d.tenant, kind, object); key != nil {
			d.add(string(d.r.Get(table.Proposals, key)))
		}
	}
}

func (d *digest) note(err error) { d.err = errors.Join(d.err, err) }

// message is the pointer to a row's type.
type message[T any] interface {
	*T
	proto.Message
}

// digestRow returns a row of the digest's tenant, or nil.
func digestRow[T any, P message[T]](d *digest, t table.Table, key ...string) P {
	row, err := db.LoadOptional[T, P](d.r, t, table.Key(append([]string{d.tenant}, key...)...))
	d.note(err)
	return row
}

// digestRows returns the rows of the digest's tenant that belong to a subject or a session.
func digestRows[T any, P message[T]](d *digest, t table.Table, owner string) (all []P) {
	d.r.Scan(t, append(table.Key(d.tenant, owner), 0), nil, func(k, v []byte) bool {
		row, err := db.DecodeRow[T, P](t, k, v)
		if d.note(err); err == nil {
			all = append(all, row)
		}
		return true
	})
	return all
}

// addObject adds an object, and reports whether its kind is known.
func (d *digest) addObject(o Object) bool {
	switch o.Kind {
	case ObjectCase:
		d.addCase(o.ID)
	case ObjectSession:
		d.addSession(digestRow[command.Session](d, table.Sessions, o.ID))
	case ObjectCustomer:
		d.addCustomer(o.ID)
	case ObjectHold:
		d.addHold(o.ID)
	case ObjectHolds:
		d.addHolds(table.TenantPrefix(d.tenant))
	case ObjectList:
		l := digestRow[command.List](d, table.Lists, o.ID)
		d.add(l.GetWaiting().GetId(), l.GetActive().GetId(), l.GetBefore().GetId(), l.GetUndo().GetAtNs())
		d.addProposals(o.ID, ProposedListUndo)
	case ObjectUser: // every sign-in changes the secrets
		u := digestRow[command.User](d, table.Users, o.ID)
		d.add(u.GetRoles(), u.GetBranch(), u.GetOwnBranch(), u.GetLink(), u.GetDisabledNs(), u.GetDeletedNs())
	case ObjectClient:
		c := digestRow[command.Client](d, table.Clients, o.ID)
		d.add(c.GetRoles(), c.GetRotatedNs(), c.GetRevokedNs(), c.GetBranch(), c.GetOwnBranch(), c.GetMinApiVersion(), c.GetMayVouch())
	case ObjectWebhook:
		w := digestRow[command.Webhook](d, table.Webhooks, o.ID)
		d.add(w.GetUrl(), w.GetTypes(), w.GetKinds(), w.GetOff(), w.GetWithReference())
		for _, s := range w.GetSecrets() {
			d.add(s.CreatedNs)
		}
	default:
		return d.addConfiguration(o.Kind)
	}
	return true
}

// addConfiguration adds an object of which there is only one, and reports whether its kind is known.
func (d *digest) addConfiguration(kind ObjectKind) bool {
	switch kind {
	case ObjectRetention:
		r := digestRow[command.Retention](d, table.Retentions)
		d.addMessage(r.GetPeriods())
		d.addMessage(r.GetNext())
		d.add(r.GetProposedNs(), r.GetFromNs())
		d.addProposals(anyObject, ProposedRetention)
	case ObjectRules, ObjectSettings:
		d.add(digestRow[command.Standing](d, table.PolicyStatuses, string(kind)).GetRevision())
		d.addProposals(anyObject, policyProposalKind(string(kind)))
	case ObjectTrust:
		t := digestRow[command.Tenant](d, table.Tenants)
		d.add(t.GetTrust().GetId(), t.GetTrustWaiting().GetId())
	case ObjectTariff:
		d.addMessage(digestRow[command.Tenant](d, table.Tenants).GetTariff())
	case ObjectTokenIssuer:
		d.addMessage(digestRow[command.Tenant](d, table.Tenants).GetTokenIssuer())
	case ObjectProvider:
		p := digestRow[command.Provider](d, table.Providers)
		if p != nil {
			p.Secret = nil // a new key seals it again
		}
		d.addMessage(p)
	case ObjectRescreening: // without its progress
		r, err := db.LoadOptional[command.FullRescreening](d.r, table.Meta, table.FullRescreeningKey(d.tenant))
		d.note(err)
		d.add(r.GetStartedNs(), r.GetPausedNs())
	case ObjectBackup:
		both, err := loadBackups(d.r)
		d.note(err)
		for _, b := range both {
			d.add(b.GetTarget(), b.GetKeys(), b.GetReceiver(), b.GetEnabledNs())
		}
	case ObjectTier:
		t, err := db.LoadOptional[command.Tier](d.r, table.Meta, table.MetaTier)
		d.note(err)
		d.add(t.GetRevision())
	default:
		return false
	}
	return true
}
