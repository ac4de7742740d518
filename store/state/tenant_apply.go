package state

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/roster"
	"gatehouse/store/state/table"
)

// PlatformAdmin is the cluster administrator's role. The last client that has it cannot be revoked.
const PlatformAdmin = "platform_admin"

// Kinds of credential.
const (
	byKey         = "key"
	ByCertificate = "certificate"
)

// BootstrapCluster writes the first rows of a cluster.
func (a *applier) BootstrapCluster(p *command.Found) error {
	if a.Get(table.Meta, table.MetaFound) != nil {
		return rule.Refuse(Exists)
	}
	if _, err := audit.Origin(p.Cluster, audit.System, 1); err != nil {
		return fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	if p.Version > command.Version {
		return fmt.Errorf("%w: version %d of the commands is not supported (this release supports up to %d)", command.ErrUnknown, p.Version, command.Version)
	}
	a.Put(table.Meta, table.MetaSetup, p.SetupCode)
	a.Put(table.Meta, table.MetaEpoch, binary.BigEndian.AppendUint64(nil, 1))
	a.Put(table.Meta, table.MetaVersion, binary.BigEndian.AppendUint64(nil, max(1, uint64(p.Version))))
	a.Answer.Id = p.Cluster
	if !rule.IsLegacy(a, sinceChecksums) {
		a.afterFlush = a.BeginWithChecksums
	}
	if p.Pack != nil && !rule.IsLegacy(a, sinceModels) {
		if err := a.saveModels(&command.Models{Active: p.Pack}); err != nil {
			return err
		}
	}
	if ca := p.ApiAuthority; ca != nil && !rule.IsLegacy(a, sinceClusterTrust) {
		p.ApiAuthority = nil // a key rotation could not reseal it in this row
		if err := roster.BootstrapAPIAuthority(&a.Context, ca); err != nil {
			return err
		}
	}
	return a.Store(table.Meta, table.MetaFound, p)
}

func (a *applier) setUpCluster(p *command.Setup) error {
	want := a.Get(table.Meta, table.MetaSetup)
	if want == nil {
		return rule.Refuse(SetUpAlready)
	}
	if len(want) != 32 || string(want) != string(p.SetupCode) {
		return rule.Refuse(WrongSetupCode)
	}
	if p.Tenant.GetTest() != "" { // the first tenant administers the cluster
		return rule.Refuse(Malformed)
	}
	if err := a.createTenant(p.Tenant, p.Admin); err != nil {
		return err
	}
	a.Del(table.Meta, table.MetaSetup)
	a.Answer.Id = p.Admin.GetId()
	return nil
}

func (a *applier) renewSetupCode(p *command.RenewCode) error {
	if a.Get(table.Meta, table.MetaSetup) == nil {
		return rule.Refuse(SetUpAlready)
	}
	if len(p.SetupCode) != sha256.Size {
		return rule.Refuse(Malformed)
	}
	a.Put(table.Meta, table.MetaSetup, p.SetupCode)
	return nil
}

func (a *applier) addTenant(p *command.CreateTenant) error { return a.createTenant(p.Tenant, p.Admin) }

// createTenant creates a tenant and its first client.
func (a *applier) createTenant(t *command.Tenant, admin *command.Client) error {
	if _, err := audit.Origin(t.GetId(), t.GetId(), 1); err != nil || !IsValidTestKind(t.GetTest()) || t.HsmKey != nil { // the id must also be a valid log name
		return rule.Refuse(Malformed)
	}
	if t.Id == audit.System || a.Get(table.Tenants, table.Key(t.Id)) != nil || rule.IsImporting(a, t.Id) {
		return rule.Refuse(Exists)
	}
	if !rule.IsLegacy(a, sinceRecords) {
		t.CreatedVersion = uint32(db.MetaUint64(a, table.MetaVersion))
	}
	if err := a.Store(table.Tenants, table.Key(t.Id), t); err != nil {
		return err
	}
	if !rule.IsLegacy(a, sinceFindings) { // it has no earlier sessions
		a.Put(table.Meta, table.FilingKey(t.Id), nil)
	}
	if !rule.IsLegacy(a, sinceRecords) {
		a.Put(table.Meta, table.RecordingKey(t.Id), nil)
	}
	if hasStatuses(a) {
		a.Put(table.Meta, table.StatusesKey(t.Id), nil)
	}
	if err := a.CreateClient(t.Id, admin); err != nil {
		return err
	}
	a.Answer.Id = t.Id
	return nil
}

func (a *applier) addClient(p *command.CreateClient) error {
	if err := a.CreateClient(a.Tenant, p.Client); err != nil || p.Client.EmergencySecretNs == 0 {
		return err
	}
	return a.noteEmergency()
}

// CreateClient creates a client, which must belong to the given tenant.
func (a *applier) CreateClient(tenant string, c *command.Client) error {
	if c.GetTenant() != tenant || !rule.IsValidName(c.GetId()) || !rule.IsHashOrEmpty(c.Key) || !rule.IsHashOrEmpty(c.Certificate) ||
		!isValidBranch(c.Branch, c.OwnBranch) {
		return rule.Refuse(Malformed)
	}
	if a.Get(table.Tenants, table.Key(tenant)) == nil {
		return rule.Refuse(NoTenant)
	}
	k := table.Key(c.Tenant, c.Id)
	if a.Get(table.Clients, k) != nil {
		return rule.Refuse(Exists)
	}
	for kind, hash := range map[string][]byte{byKey: c.Key, ByCertificate: c.Certificate} {
		if len(hash) > 0 && a.Get(table.Credentials, table.Key(kind, string(hash))) != nil {
			return rule.Refuse(Exists)
		}
	}
	a.IndexKeys(c)
	if len(c.Certificate) > 0 {
		a.Put(table.Credentials, table.Key(ByCertificate, string(c.Certificate)), k)
	}
	if by := a.actorAsIssuer(c.Roles...); by != nil { // a restore has no actor, and keeps the recorded issuer
		c.Issuer = by
	}
	a.Answer.Id = c.Id
	return a.Store(table.Clients, k, c)
}

func (a *applier) revokeClient(p *command.RevokeClient) error {
	return a.keepTenantAdmin(func() error { return a.markRevoked(p) })
}

func (a *applier) markRevoked(p *command.RevokeClient) error {
	c, err := db.Load[command.Client](a, table.Clients, table.Key(a.Tenant, p.Client))
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoClient)
	}
	if err != nil {
		return err
	}
	if c.RevokedNs != 0 {
		a.Answer.Id, a.Events = c.Id, nil // no change, so no audit event
		return nil
	}
	if slices.Contains(c.Roles, PlatformAdmin) {
		left := 0
		a.Scan(table.Clients, nil, nil, func(k, v []byte) bool {
			other, e := db.Load[command.Client](a, table.Clients, k)
			if e != nil {
				err = e
				return false
			}
			if other.RevokedNs == 0 && other.Id != c.Id && slices.Contains(other.Roles, PlatformAdmin) {
				left++
			}
			return left == 0
		})
		if err != nil {
			return err
		}
		if left == 0 {
			return rule.Refuse(LastAdministrator)
		}
	}
	c.RevokedNs = max(a.ProposedAtNs, 1)
	a.UnindexKeys(c)
	if len(c.Certificate) > 0 {
		a.Del(table.Credentials, table.Key(ByCertificate, string(c.Certificate)))
	}
	a.Answer.Id = c.Id
	if err := a.Store(table.Clients, table.Key(c.Tenant, c.Id), c); err != nil {
		return err
	}
	return a.dropLapsedProposals()
}

func (a *applier) finaliseVersion(p *command.Finalise) error {
	if uint64(p.Version) < db.MetaUint64(a, table.MetaVersion) {
		return rule.Refuse(VersionUnsupported)
	}
	present, err := roster.CurrentMembers(&a.Context)
	if err != nil {
		return err
	}
	for _, m := range present {
		if m.Commands < p.Version { // that member would have to stop
			return rule.Refuse(VersionUnsupported)
		}
	}
	switch {
	case p.Version <= command.Version:
	case len(present) == 0: // a single node can refuse without diverging from anyone
		return rule.Refuse(VersionUnsupported)
	default: // the other members support the version
		return fmt.Errorf("%w: version %d of the commands is not supported (this release supports up to %d)", command.ErrUnknown, p.Version, command.Version)
	}
	if p.Version >= sinceShardRotation && rule.IsLegacy(a, sinceShardRotation) {
		a.requestRotation() // the old keys still decrypt what earlier releases left in copies
	}
	hadSafeDefaults := hasSafeDefaults(a)
	a.activateVersion(uint64(p.Version))
	if hadSafeDefaults || !hasSafeDefaults(a) { // the mode is chosen once
		return nil
	}
	if err := a.moveLegacyProposals(); err != nil {
		return err
	}
	return a.applyChoices(p)
}
