package console

import (
	"slices"
	"strconv"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/backup"
	"gatehouse/ui"
)

const (
	tierPath  = backupsPath + "/tier"
	tierTitle = "Storage tier"
	// suggestedTierDays leaves the pictures on the nodes for the month in which most of them are looked at again.
	suggestedTierDays = "30"
)

// tierPage describes the storage tier. As in the API, a tenant that does not run the cluster learns only whether there is one.
func (v *requestContext) tierPage() (*ui.StorageTier, error) {
	platform, err := v.isPlatformTenant()
	if err != nil {
		return nil, err
	}
	s, err := v.Tier.Status()
	if platform {
		s, err = v.Tier.Check(v.ctx())
	}
	p := &ui.StorageTier{Enabled: s.Enabled, Platform: platform, MayChange: v.mayOpen("enableTier"), Days: suggestedTierDays}
	if err != nil || !platform {
		return p, err
	}
	p.Problem, p.AfterDays, p.Scrubbed, p.Repaired = s.Problem, s.AfterDays, s.Scrubbed, s.Repaired
	if p.Status = (ui.Status{Text: "Working", Tone: "good", Icon: "check"}); s.Problem != "" {
		p.Status = ui.Status{Text: "Needs attention", Tone: "bad", Icon: "warning"}
	}
	for _, t := range slices.Backward(s.Targets) {
		p.Targets = append(p.Targets, ui.TierTarget{Address: t.Address, Size: formatSize(uint64(t.Bytes)), Current: t.Current, ReadOnly: t.Detached,
			Pictures: t.Pictures, Deletions: t.Deletions})
		if t.Current {
			p.Target, p.Days = t.Address, strconv.Itoa(s.AfterDays)
		}
	}
	return p, nil
}

func (v *requestContext) enableTier() error {
	days, err := strconv.Atoi(v.typed("after_days"))
	if err != nil {
		return problem.New(problem.BadValue, "enter the days as a whole number").WithField("after_days")
	}
	unasked, err := v.Tier.Enable(v.ctx(), v.who, backup.Location{
		Address:    v.typed("target"),
		Access:     backup.Credentials{Key: v.typed("access_key"), Secret: v.typed("secret_key")},
		Authority:  v.typed("authority"),
		AllowTLS12: v.typed("tls12") != "",
	}, days)
	if len(unasked) > 0 {
		return v.leadTo(tierPath, "tier-unchecked", err)
	}
	return v.leadTo(tierPath, "tier-changed", err)
}

func (v *requestContext) disableTier() error {
	if address := v.typed("forget"); address != "" {
		return v.back("tier-changed", v.Tier.Forget(v.ctx(), v.who, address))
	}
	return v.back("tier-changed", v.Tier.Disable(v.ctx(), v.who))
}
