package reporting

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// drillPeriod reaches back to the previous surveillance audit, which is held once a year.
const drillPeriod = 366 * 24 * time.Hour

// Installation holds the sources of the evidence for an audit.
type Installation struct {
	Policies *policy.Manager
	Staff    *staff.Service
	Backup   *archiver.Archiver
	Keys     *keyrotation.Rotator
	// NodeSettings returns this node's settings that bear on security. They must hold no secret.
	NodeSettings func() map[string]string
	// SBOM lists the program's components in CycloneDX format. It may be empty.
	SBOM []byte
}

// ISO27001 returns the evidence for an audit of the caller's tenant.
func (s *Service) ISO27001(ctx context.Context, c access.Caller, f Format) (*File, error) {
	return s.produce(ctx, "iso27001-evidence-"+formatDay(s.Store.Now()), f, func() (report, error) { return s.collectISO(ctx, c, f) })
}

func (s *Service) collectISO(ctx context.Context, c access.Caller, f Format) (*ISO, error) {
	head, err := s.newHead(c, isoFormat)
	if err != nil {
		return nil, err
	}
	r := &ISO{Head: head, Controls: map[string][]string{}, SBOM: s.SBOM}
	for _, part := range isoParts() {
		r.Controls[part.member] = part.controls
	}
	if err := s.Store.State.View(func(v *state.View) (err error) { r.Platform, err = v.IsPlatformTenant(c.Tenant); return err }); err != nil {
		return nil, err
	}
	for _, add := range []func(context.Context, access.Caller, *ISO) error{s.addSettings, s.addVersions, s.addUsers, s.addClients, s.addKeys, s.addBackups} {
		if err := add(ctx, c, r); err != nil {
			return nil, err
		}
	}
	e := proposal.Event(c, audit.AccessReport, "tenant", c.Tenant)
	e.Facts = map[string]string{"report": "iso27001", "format": string(f)}
	if err := s.Store.Record(ctx, c, e); err != nil {
		return nil, err
	}
	own := auditlog.Query{Action: e.Action, Object: c.Tenant, Actor: c.Client}
	r.AuditLog, err = s.trail(ctx, c.Tenant, []auditlog.Query{own}, func(l *audit.Leaf) bool { return l.ID == e.Id })
	return r, err
}

func (s *Service) addSettings(_ context.Context, c access.Caller, r *ISO) (err error) {
	if r.Settings.Tenant, err = s.tenantSettings(c.Tenant); err != nil {
		return err
	}
	if r.Platform {
		r.Settings.Node = s.NodeSettings()
	}
	r.Settings.Retention = map[string]uint32{}
	return s.Store.State.View(func(v *state.View) error {
		retention, err := v.Retention(c.Tenant)
		if p := retention.GetPeriods(); p != nil {
			r.Settings.Retention = map[string]uint32{"pictures": p.Pictures, "templates": p.Templates, "results": p.Results}
			if p.Recordings != 0 {
				r.Settings.Retention["recordings"] = p.Recordings
			}
		}
		return err
	})
}

// tenantSettings returns the settings in force by their dotted names. It takes only sections that are known to be
// harmless: the address of a webhook or a connector can hold a token.
func (s *Service) tenantSettings(tenant string) (map[string]string, error) {
	p, err := s.Policies.Active(tenant)
	if err != nil {
		return nil, err
	}
	all, err := s.Policies.SettingDefaults()
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(p.Settings)
	if err != nil {
		return nil, err
	}
	var sections map[string]any
	if err := json.Unmarshal(b, &sections); err != nil {
		return nil, err
	}
	harmless := []string{"thresholds", "documents", "require_chip", "minimum_age", "minimum_presence", "review", "screening", "changes", "four_eyes"}
	maps.DeleteFunc(all, func(name, _ string) bool {
		section, _, _ := strings.Cut(name, ".")
		return !slices.Contains(harmless, section)
	})
	for _, name := range harmless {
		flatten(all, name, sections[name])
	}
	all["connectors"] = strconv.Itoa(len(p.Settings.Connectors))
	return all, nil
}

// flatten adds the values below a name to all, which holds the defaults.
func flatten(all map[string]string, name string, value any) {
	switch v := value.(type) {
	case map[string]any:
		if len(v) > 0 {
			delete(all, name)
		}
		for key, one := range v {
			flatten(all, name+"."+key, one)
		}
	case nil: // the default stands
	default:
		if v == 0.0 && all[name] != "" && name != "minimum_age" { // only there is 0 a value; elsewhere it selects the default
			return
		}
		b, _ := json.Marshal(v) // it has just been decoded
		all[name] = string(b)
	}
}

func (s *Service) addVersions(ctx context.Context, c access.Caller, r *ISO) error {
	for _, kind := range []string{state.Rules, state.Settings} {
		d, err := s.Policies.Get(ctx, c, kind, nil)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(d.Earlier, func(v policy.Version) bool { return v.Number == d.Number }) {
			d.Earlier = append(d.Earlier, d.Version)
		}
		for _, v := range d.Earlier {
			r.Settings.Versions = append(r.Settings.Versions, Version{kind, v.Number, v.Number == d.Number, s.actor(c, v.By), v.At.UTC()})
		}
	}
	return nil
}

func (s *Service) addUsers(ctx context.Context, c access.Caller, r *ISO) error {
	users, err := s.Staff.Users(ctx, c, "", math.MaxInt)
	if err != nil {
		return err
	}
	r.Accounts.Users = []Account{}
	for _, u := range users {
		a, err := s.Staff.Account(access.Caller{Tenant: c.Tenant, Client: u.Id})
		if err != nil {
			return err
		}
		r.Accounts.Users = append(r.Accounts.Users, Account{Actor: Actor{u.Id, a.Name}, Login: u.Login, Roles: nonNil(a.Roles), State: u.State,
			Methods: setKeys(map[string]bool{access.ByAuthenticator: a.Password, access.ByPasskey: len(a.Passkeys) > 0, access.ByProvider: a.Provider,
				access.ByDemo: u.Demo}),
			CreatedAt: timeFromNs(u.CreatedNs), EndedAt: timeFromNs(u.DisabledNs)})
	}
	p, err := state.Read(s.Store.State, func(v *state.View) (*command.Provider, error) { return v.Provider(c.Tenant) })
	if errors.Is(err, state.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	r.Accounts.Provider = &Provider{Name: p.Name, Issuer: p.Issuer, Groups: []string{}}
	for _, g := range p.Groups {
		r.Accounts.Provider.Groups = append(r.Accounts.Provider.Groups, g.Name+": "+g.Role)
	}
	return nil
}

func (s *Service) addClients(_ context.Context, c access.Caller, r *ISO) error {
	r.Accounts.Clients = []Account{}
	return s.Store.State.View(func(v *state.View) error {
		rows, err := v.Clients(c.Tenant, "", math.MaxInt)
		for _, row := range rows {
			a := Account{Actor: Actor{row.Id, row.Name}, Roles: []access.Role{}, State: staff.IsActive, CreatedAt: timeFromNs(row.CreatedNs),
				EndedAt: timeFromNs(row.RevokedNs), RotatedAt: timeFromNs(row.RotatedNs),
				Methods: setKeys(map[string]bool{access.ByKey: len(row.Key) > 0, access.ByCertificate: len(row.Certificate) > 0,
					access.ByToken: row.TokenSubject != ""})}
			if row.RevokedNs != 0 {
				a.State = "revoked"
			}
			for _, role := range row.Roles {
				a.Roles = append(a.Roles, access.Role(role))
			}
			r.Accounts.Clients = append(r.Accounts.Clients, a)
		}
		return err
	})
}

// setKeys returns the keys whose value is true, sorted.
func setKeys(set map[string]bool) []string {
	all := []string{}
	for key, is := range set {
		if is {
			all = append(all, key)
		}
	}
	slices.Sort(all)
	return all
}

// addKeys adds the tenant's own key and, for the platform tenant, the levels that belong to no single tenant. It
// adds no counts, which would reveal the number of tenants.
func (s *Service) addKeys(ctx context.Context, c access.Caller, r *ISO) error {
	add := func(level string, since time.Time, due bool) {
		k := Key{Level: level, Since: since.UTC(), Due: due}
		if days := int(r.CreatedAt.Sub(since).Hours() / 24); !since.IsZero() {
			k.AgeDays = &days
		}
		r.Keys = append(r.Keys, k)
	}
	t, err := state.Read(s.Store.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(c.Tenant) })
	if err != nil {
		return err
	}
	since := timeFromNs(max(t.KeyNs, t.CreatedNs))
	add("tenant", since, r.CreatedAt.Sub(since) > s.Keys.Age)
	if !r.Platform {
		return nil
	}
	levels, err := s.Keys.Levels(ctx)
	for _, l := range levels {
		if l.Name != "tenants" {
			add(l.Name, l.Since, l.Old > 0)
		}
	}
	return err
}

func (s *Service) addBackups(ctx context.Context, _ access.Caller, r *ISO) error {
	if !r.Platform {
		return nil
	}
	r.Backups = &Backups{Enabled: []Backup{}, Drills: []Drill{}}
	for i, b := range s.Backup.Status() {
		if b.Target != "" {
			r.Backups.Enabled = append(r.Backups.Enabled, Backup{Name: [...]string{"first", "second"}[i], EnabledAt: b.Enabled.UTC(), CopiedAt: b.Copied.UTC(),
				DrilledAt: b.Drilled.UTC(), LagSeconds: int64(b.Lag.Seconds()), Failing: b.Problem != ""})
		}
	}
	after := r.CreatedAt.Add(-drillPeriod)
	trails, err := s.AuditLog.Trails(ctx, audit.System, auditlog.Query{Action: string(audit.BackupDrill), After: after},
		auditlog.Query{Action: string(audit.BackupRestore), After: after})
	if err != nil {
		return fmt.Errorf("reading the restore drills: %w", err)
	}
	for _, t := range trails {
		for _, e := range t.Events {
			backup, _ := e.Data["backup"].(string)
			r.Backups.Drills = append(r.Backups.Drills, Drill{timeFromNs(int64(e.TS)), string(e.Action), backup, string(e.Result), e.Reason, t.Epoch, e.Seq})
		}
	}
	slices.Reverse(r.Backups.Drills)
	return nil
}
