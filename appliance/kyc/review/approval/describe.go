package approval

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// describeHeld returns what a held command would do, so that nobody approves it unseen. It names customers only by their ids.
func (s *Service) describeHeld(p state.Pending) []string {
	payload, err := command.PayloadOf(p.Held)
	if err != nil { // the kind holds no command
		return nil
	}

	switch held := payload.(type) {
	case *command.CreateClient:
		return describeClient(held.Client)
	case *command.RotateClientKey:
		return s.describeStoredClient(p.Home, held.Client)
	case *command.SetBranch:
		return s.describeStoredClient(p.Home, held.Client)
	case *command.SaveUser:
		return []string{"user: " + s.UserName(held.User), "change: " + userChange(p.Held.Events[0]), "roles: " + strings.Join(held.User.Roles, ", ")}
	case *command.SetProvider:
		facts := []string{"issuer: " + held.Provider.Issuer, "client: " + held.Provider.Client}
		return append(facts, describeTrust(held.Provider.Claim, held.Provider.Groups, held.Provider.Authority)...)
	case *command.SetTokenIssuer:
		keys := cmp.Or(held.Issuer.KeysUrl, fingerprint(held.Issuer.Keys))
		facts := []string{"issuer: " + held.Issuer.Issuer, "audience: " + held.Issuer.Audience, "keys: " + keys}
		return append(facts, describeTrust(held.Issuer.Claim, held.Issuer.Roles, held.Issuer.Authority)...)
	case *command.AddWebhook:
		return describeWebhook(held.Webhook.Url, held.Webhook.Types, held.Webhook.Kinds, held.Webhook.WithReference)
	case *command.ChangeWebhook:
		return append([]string{"webhook: " + held.Webhook}, describeWebhook(held.Url, held.Types, held.Kinds, held.WithReference)...)
	case *command.RemoveWebhook:
		return s.describeStoredWebhook(p.Home, held.Webhook)
	case *command.EndMonitoring:
		return []string{"person: " + p.Held.Events[0].Subject, "effect: a change of the lists no longer raises an alert about them"}
	case *command.SealPolicy:
		return []string{"effect: a node with a key file may join, and the others may get one"}
	case *command.Permit:
		if held.TenantKey != nil {
			return s.describeTenantKey(held.TenantKey)
		}
		return describeSlot(held.Slot)
	case *command.SetBackup:
		return []string{"backup: " + p.Object}
	case *command.SetHold:
		return []string{"hold on: " + held.Hold.Object, "new end: " + day(held.Hold.UntilNs)}
	case *command.ClearHold:
		return []string{"hold on: " + held.Object}
	case *command.EraseSubject:
		return []string{"person: " + held.Subject, "reason: " + held.Reason}
	case *command.SetRelationship:
		return []string{"person: " + held.Subject, "end of the relationship: " + day(held.SinceNs)}
	case *command.UnlinkSubject:
		return []string{"record: " + held.Subject}
	case *command.Attach:
		return []string{"session: " + held.Session, "file: " + held.Remove}
	case *command.Unblock:
		return []string{"blocklist entry: " + held.Blocked, "reason: " + p.Held.Events[0].Reason}
	}
	return nil
}

func describeClient(c *command.Client) []string {
	facts := []string{"client: " + c.Name, "roles: " + strings.Join(c.Roles, ", ")}
	if c.MayVouch {
		facts = append(facts, "right: it vouches that its selfies were taken before staff")
	}
	if c.Branch != "" {
		facts = append(facts, "branch: "+c.Branch)
	}
	return facts
}

func (s *Service) describeStoredClient(tenant, client string) []string {
	row, err := state.Read(s.store.State, func(v *state.View) (*command.Client, error) { return v.Client(tenant, client) })
	if err != nil { // the approval reports it
		return []string{"client: " + client}
	}

	facts := append(describeClient(row), "id: "+client)
	if n := len(row.RotatedBy); n > 0 {
		facts = append(facts, fmt.Sprintf("key: %s got a new one on %s", row.RotatedBy[n-1].Id, day(row.RotatedBy[n-1].AtNs)))
	}
	return facts
}

func (s *Service) describeStoredWebhook(tenant, webhook string) []string {
	facts := []string{"webhook: " + webhook}
	row, err := state.Read(s.store.State, func(v *state.View) (*command.Webhook, error) { return v.Webhook(tenant, webhook) })
	if err != nil { // the approval reports it
		return facts
	}
	return append(facts, describeWebhook(row.Url, row.Types, row.Kinds, row.WithReference)...)
}

func (s *Service) describeTenantKey(plan *command.TenantKeyPlan) []string {
	name := plan.Tenant
	if row, err := state.Read(s.store.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(plan.Tenant) }); err == nil {
		name = row.Name + " (" + row.Id + ")"
	}
	return []string{"tenant: " + name, "next key: " + cmp.Or(plan.HsmKey, "none"), "effect: withdrawing its current key no longer locks it"}
}

func describeSlot(plan *command.SlotPlan) []string {
	unseals := "unseals: " + cmp.Or(plan.Node, "every node")
	switch keys.SlotKind(plan.Kind) {
	case keys.Shamir:
		return []string{
			fmt.Sprintf("slot: %d shares, of which %d are needed", plan.Shares, plan.Threshold),
			unseals,
			"secret: the proposer sees all shares, and enough of them give emergency access; watch them being handed out",
		}
	case keys.File:
		return []string{"slot: a key file at " + plan.Path, unseals}
	case keys.HSM:
		return []string{"slot: " + cmp.Or(plan.HsmKey, "a new key") + " in the HSM", unseals}
	}
	return []string{"slot: a passphrase that the proposer chooses", unseals}
}

func userChange(e *command.Event) string {
	switch audit.Action(e.Action) {
	case audit.UserCreate:
		return "an invitation, whose link the proposer has"
	case audit.UserReset:
		return "a reset, whose link the proposer has"
	}
	return "new roles, for an account whose link an administrator may have used"
}

// describeTrust says who gets which role from an issuer, and whom the node trusts to be that issuer.
func describeTrust(claim string, groups []*command.Group, authority string) (facts []string) {
	for _, group := range groups {
		facts = append(facts, fmt.Sprintf("role %s: for %q in the claim %s", group.Role, group.Name, claim))
	}
	if authority != "" {
		facts = append(facts, "CA: "+fingerprint(authority))
	}
	return facts
}

func describeWebhook(url string, events, kinds []string, withReference bool) []string {
	facts := []string{
		"address: " + url,
		"events: " + cmp.Or(strings.Join(events, ", "), "the default ones"),
		"kinds of session: " + cmp.Or(strings.Join(kinds, ", "), "the default ones"),
	}
	if withReference {
		facts = append(facts, "personal data: each event has the customer's reference")
	}
	return facts
}

func fingerprint(text string) string { return fmt.Sprintf("SHA-256 %x", sha256.Sum256([]byte(text))) }

func day(ns int64) string { return time.Unix(0, ns).UTC().Format(time.DateOnly) }
