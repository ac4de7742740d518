package state_test

import (
	"crypto/sha256"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
)

// These are the generator's administrative moves: policies, webhooks, users, keys and members.

func (g *generator) policyMove() {
	kind := oneOf(g, state.Rules, state.Settings, state.Settings)
	switch {
	case g.activeVersion(kind).Waiting != nil:
		g.step(g.asStaff(g.settlePolicy(kind, !g.oneIn(4))))
	case g.oneIn(4):
		g.step(g.asStaff(g.changePolicy(kind, &command.ChangePolicy{Undo: g.oneIn(2), Number: uint64(g.r.IntN(3))})))
	default:
		p := &command.Policy{Tenant: "ten_a", Sealed: []byte("sealed"), Sum: hash(g.name("policy")), RiskSum: oneOf(g, nil, hash("risk")), Second: g.oneIn(2),
			Without: oneOf(g, nil, []string{"own"})}
		p.CoolingOffHours, p.RefuseSameCreator = oneOf[uint32](g, 0, 48), g.oneIn(5)
		p.SecondForExactHits = g.knows(6) && g.oneIn(2)
		if g.knows(8) {
			p.PepAlerts = oneOf(g, "", state.PEPAlertsStop, state.PEPAlertsContinue)
		}
		if g.knows(7) && g.oneIn(4) {
			p.ProofsSum = p.Sum
		}
		if g.knows(6) && g.oneIn(3) {
			p.StatisticsDays = state.MaxStatisticsDays // any shorter period would contradict the recount of a long history
		}
		if g.oneIn(3) {
			p.Webhooks = &command.Webhooks{All: []*command.Webhook{decoded[command.AddWebhook](g.t, g.addWebhook(g.name("whk"))).Webhook}}
		}
		if g.oneIn(4) {
			p.Connectors = []*command.Connector{{Name: "registry", Host: "registry.test", UrlSum: hash(oneOf(g, "a", "b")), Fields: []string{"surname"}}}
		}
		g.step(g.asStaff(g.changePolicy(kind, &command.ChangePolicy{Policy: p, ChangesProofLayouts: g.knows(8) && p.ProofsSum != nil})))
	}
}

func (g *generator) tariffMove() {
	g.step(g.command(command.Type_SET_TARIFF, "ten_a", &command.SetTariff{
		Tariff: &command.Tariff{Currency: oneOf(g, "EUR", "EUR", "CHF", "euro"), ReviewHour: uint64(g.r.IntN(1e8)), StorageMonths: 60}}))
	if g.knows(7) {
		g.step(g.command(command.Type_SET_FACE_INDEX, "ten_a", &command.SetFaceIndex{Enabled: g.oneIn(2)}))
	}
	if g.knows(9) {
		g.step(g.command(command.Type_SCREEN_ELSEWHERE, "ten_a", &command.ScreenElsewhere{Enabled: g.oneIn(2)}))
	}
	if g.knows(9) && g.oneIn(8) { // seldom, because many acts take two people from then on
		g.step(g.command(command.Type_GO_LIVE, "ten_a", &command.GoLive{}))
	}
}

func (g *generator) trustMove() {
	var t *command.Tenant
	g.view(func(v *state.View) { t, _ = v.Tenant("ten_a") })
	v := &command.TrustVersion{Id: g.name("lst"), Blob: g.name("blob")}
	u := &command.Subject{Id: g.name("sub"), Tenant: "ten_a"}
	u.Key = g.subjectKey(u.Id)
	if g.knows(8) && g.oneIn(3) {
		against := oneOf(g, t.GetStatusLists().GetId(), t.GetStatusLists().GetId(), "other")
		push := &command.ProposeTrust{Version: v, Subject: u, Against: against}
		if g.knows(9) {
			owner := &command.Subject{Id: g.name("sub"), Tenant: "ten_a"}
			owner.Key = g.subjectKey(owner.Id)
			push.Files = []*command.StatusFile{{Version: &command.TrustVersion{Id: g.name("lst"), Blob: g.name("blob")}, Subject: owner}}
			if files := t.GetStatusFiles(); len(files) > 1 {
				push.Dropped = []string{files[1].Id}
			}
		}
		g.step(g.command(command.Type_PUSH_STATUS_LISTS, "ten_a", push))
		return
	}
	g.step(g.asStaff(g.command(command.Type_PROPOSE_TRUST, "ten_a", &command.ProposeTrust{Version: v, Subject: u, Against: state.NewestTrust(t).GetId()})))
	for _, who := range staff()[:g.r.IntN(3)] {
		g.step(by(who, g.command(command.Type_SETTLE_TRUST, "ten_a", &command.SettleTrust{Version: v.Id, Approve: !g.oneIn(4)})))
	}
}

func (g *generator) connectorMove() {
	name := oneOf(g, "registry", "credit")
	g.step(g.command(command.Type_CHANGE_CONNECTOR_SECRET, "ten_a",
		oneOf(g, &command.ChangeConnectorSecret{Name: name, Secret: []byte("sealed")}, &command.ChangeConnectorSecret{Name: name, Drop: true})))
}

func (g *generator) webhookMove() {
	var all []*command.Webhook
	g.view(func(v *state.View) { all, _ = v.Webhooks("ten_a") })
	if len(all) == 0 || g.oneIn(8) {
		g.step(g.addWebhook(g.name("whk")))
		return
	}
	id := oneOf(g, all...).Id
	switch g.r.IntN(6) {
	case 0:
		g.step(g.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: id}))
	case 1:
		g.step(g.command(command.Type_CHANGE_WEBHOOK, "ten_a", oneOf(g, &command.ChangeWebhook{Webhook: id, Url: "https://other.test/hook"},
			&command.ChangeWebhook{Webhook: id, Secret: []byte("sealed")}, &command.ChangeWebhook{Webhook: id, Drop: true})))
	case 2:
		g.step(g.resend(id))
	default:
		first := g.backlog(id).GetNext() - min(3, g.backlog(id).GetNext())
		g.step(g.settleNotices(id, oneOf(g, "", "timeout"), first, first+1, first+2))
	}
}

func (g *generator) userMove() {
	id, cookie := oneOf(g, "usr_1", "usr_2"), g.r.IntN(3)
	switch g.r.IntN(7) {
	case 0:
		g.step(g.save(id, func(p *command.SaveUser) { p.User.Login, p.EndLogins = hash(oneOf(g, "anna", "ben")), g.oneIn(2) }))
	case 1:
		g.step(g.command(command.Type_END_LOGINS, "ten_a", &command.EndLogins{User: id, Secret: oneOf(g, nil, cookieHash(cookie))}))
	case 2:
		g.step(g.seen(id, cookie))
	case 3:
		g.step(g.command(command.Type_SLOW_SIGNIN, "ten_a", &command.SlowSignin{Name: hash(id), UntilNs: g.now + int64(time.Minute)}))
	case 4:
		g.step(g.command(command.Type_SET_PROVIDER, "ten_a", &command.SetProvider{
			Provider: oneOf(g, nil, &command.Provider{Tenant: "ten_a", Issuer: "https://idp.test", Client: "gatehouse", CreatedNs: g.now})}))
	default:
		g.step(g.logIn(id, cookie))
	}
}

func (g *generator) keyMove() {
	switch g.r.IntN(5) {
	case 0:
		g.step(g.command(command.Type_ROTATE_KEYS, "", &command.RotateKeys{}))
	case 1:
		p := &command.Reseal{}
		g.view(func(v *state.View) {
			for _, table := range []string{"tenants", "users", "webhooks", "policies"} {
				keys, rows := v.SealedRows(table, "ten_a")
				for i, row := range rows {
					sum := sha256.Sum256(row)
					p.Rows = append(p.Rows, &command.Resealed{Table: table, Key: keys[i], Before: sum[:], Row: row})
				}
			}
		})
		g.step(g.command(command.Type_RESEAL, "", p))
	default:
		g.renewKeys()
	}
}

// renewKeys does the next step of crypto-shredding: it begins a key rotation, or finishes the running one and
// has every node wipe its disk.
func (g *generator) renewKeys() {
	var renewal *command.Renewal
	var owed []*command.Shards
	var outdated []keys.WrappedKey
	g.view(func(v *state.View) {
		renewal, _ = v.ShardRotation()
		owed, _, _ = v.ShardsToRotate()
		outdated, _, _ = v.OutdatedKeys("ten_a", "")
		for _, s := range owed {
			for i, shard := range s.Shards {
				s.Epochs[i] = v.OldShards(tenant("ten_a"), g.now+day).Epochs[shard] + 1
			}
		}
	})
	if renewal == nil {
		g.step(g.command(command.Type_RENEW_SHARDS, "", &command.RenewShards{Renewal: &command.Renewal{Shards: owed}}))
	} else {
		p := &command.RewrapSubjects{Renewal: renewal.Id, Tenant: "ten_a"}
		for _, u := range outdated {
			p.Subjects = append(p.Subjects, &command.Rewrapped{Id: u.Subject, Key: g.subjectKey(u.Subject)})
		}
		g.step(g.command(command.Type_REWRAP_SUBJECTS, "", p))
		g.step(g.endRenewal(renewal.Id))
	}
	for _, node := range append(g.present(), "nod_a") {
		g.step(g.wiped(node, uint64(len(g.log))))
	}
}

func (g *generator) clusterMove() {
	switch g.r.IntN(10) {
	case 0:
		g.step(g.cosign("ten_a", 1+uint64(g.r.IntN(3)), g.name("witness")))
	case 1:
		p := &command.SetBackup{Second: g.r.IntN(2) == 0, Disable: g.r.IntN(3) == 0}
		if place := oneOf(g, "/a", "/b", "/c"); !p.Disable {
			p.Backup = &command.Backup{Target: place + "/data", Keys: place + "/keys", Key: []byte("sealed"), Receiver: []byte("public"), EnabledNs: start}
		}
		g.step(g.command(command.Type_SET_BACKUP, "", p))
	case 2:
		if g.step(g.authority("certificate", "sealed key")); g.version() >= 3 {
			g.step(g.rotate("certificate", step{next: "next"}))
		}
	case 5:
		g.step(g.removeMember(oneOf(g, append(g.present(), "nod_none")...)))
	case 3, 4:
		invitation, m := "", member(g.name("nod"))
		if m.Commands = uint32(g.version()); len(g.present()) > 0 {
			invitation = g.name("inv")
			if g.version() >= 5 && len(g.present())%2 == 0 {
				g.step(g.inviteInference(invitation, ""))
			} else {
				g.step(g.invite(invitation, time.Hour, ""))
			}
		}
		g.step(g.join(invitation, m))
	default:
		g.step(g.members.step(g.world, g.r))
		g.step(g.change(&command.ChangeMember{Node: oneOf(g, append(g.present(), "nod_none")...), Location: g.someLocation()}))
	}
}

func (g *generator) newEpoch() {
	var epoch uint64
	g.view(func(v *state.View) { epoch = v.Epoch() })
	g.step(g.startEpoch(epoch + 1))
}

func (g *generator) tenantMove() {
	switch g.r.IntN(4) {
	case 0:
		g.step(g.quota(&command.Quota{PerMinute: oneOf[uint64](g, 0, 20), Reserved: uint64(g.r.IntN(100))}))
	case 1:
		g.step(g.command(command.Type_RECORD, oneOf(g, "", "ten_a", "ten_b"), nil))
	case 2:
		g.newEpoch()
	default:
		id := g.name("cli")
		g.step(g.asStaff(g.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", id)})))
		g.step(g.setBranch(oneOf(g, id, "cli_admin"), oneOf(g, "", "Harbour", tally.BranchStaff)))
		for range g.r.IntN(4) {
			g.step(g.asStaff(g.command(command.Type_ROTATE_CLIENT_KEY, "ten_a",
				&command.RotateClientKey{Client: id, Key: oneOf(g, hash(g.name("key")), hash(g.name("key")), nil), OverlapNs: oneOf[int64](g, 0, day)})))
		}
		g.step(g.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: id}))
	}
}

// authorityMove proposes and approves changes of the backup, limits a client, and lets proposers leave.
func (g *generator) authorityMove() {
	if !g.knows(6) {
		return
	}
	switch g.r.IntN(11) {
	case 3:
		next := g.name("certificate")
		g.step(g.command(command.Type_SET_API_AUTHORITY, "", &command.SetAPIAuthority{Next: &command.Authority{Certificate: []byte(next), Key: []byte("key")}}))
		g.step(g.command(command.Type_SET_API_AUTHORITY, "", &command.SetAPIAuthority{Activate: hash(next)}))
	case 4:
		g.step(g.command(command.Type_SET_SEAL_POLICY, "", &command.SealPolicy{RequireHsm: g.oneIn(2)}))
		if g.knows(state.SinceAcknowledgements) {
			g.step(g.command(command.Type_ACKNOWLEDGE_ALARM, "", &command.AcknowledgeAlarm{Home: "ten_a", Occurrences: []string{g.name("event")}}))
		}
	case 5:
		c := client("ten_a", g.name("cli"))
		c.EmergencySecretNs = 1
		g.step(g.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: c}))
	case 0:
		limits := &command.SetBranch{Client: "cli_r2", Branch: oneOf(g, "", "Harbour"), OwnBranch: new(g.oneIn(2))}
		limits.MayVouch = new(!*limits.OwnBranch)
		g.step(g.command(command.Type_SET_BRANCH, "ten_a", limits))
	case 1:
		g.step(g.save("usr_1", func(p *command.SaveUser) { p.User.Roles = []string{oneOf(g, "reviewer", state.TenantAdmin)} }))
	case 2:
		leaver := g.name("cli")
		g.step(g.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", leaver)}))
		p := &command.Policy{Tenant: "ten_a", Sealed: []byte("sealed"), Sum: hash(leaver)}
		g.step(by(leaver, g.changePolicy(state.Rules, &command.ChangePolicy{Policy: p})))
		g.step(g.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: leaver}))
	default:
		place := oneOf(g, "/a", "/b", "/c")
		p := &command.BackupProposal{Id: g.name("req"), Home: "ten_a", Target: place + "/data", Keys: place + "/keys"}
		g.step(g.command(command.Type_PERMIT_BACKUP, "", &command.PermitBackup{Proposal: p}))
		g.step(g.asStaff(g.command(command.Type_PERMIT_BACKUP, "", &command.PermitBackup{Id: p.Id, Approve: !g.oneIn(4)})))
	}
}
