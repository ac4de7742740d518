package console

import (
	"cmp"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/ops/health"
	"gatehouse/ui"
)

const goLiveTitle = "Go-live check"

func (v *requestContext) goLivePage() (*ui.GoLive, error) {
	list, err := v.GoLive.Check(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	platform, err := v.isPlatformTenant()
	if err != nil {
		return nil, err
	}

	p := &ui.GoLive{
		GoLive:             *list,
		Others:             problemViews(health.OtherProblems(list), health.MayAcknowledge(v.who, platform)),
		MayScreenElsewhere: v.mayOpen("setScreeningElsewhere"),
	}
	for _, item := range list.Items {
		row := v.goLiveRow(item)
		if item.Condition != nil {
			p.Conditions = append(p.Conditions, row)
		} else {
			p.Advice = append(p.Advice, row)
		}
	}
	p.ScreensElsewhere, err = v.Screening.ScreensElsewhere(v.who.Tenant)
	return p, err
}

// remedy says where an item of the check is settled.
type remedy struct {
	operation, text string // of the console's form, if it has one
	manual          string // the section for whoever has no form
}

func remedyOf(item api.GoLiveItem) remedy {
	fix := opt.Value(item.Fix)
	switch {
	case strings.Contains(fix, "emergency-access"): // nobody is left to approve an invitation
		return remedy{manual: "runbook.html#an-administrators-credential-is-lost"}
	case strings.Contains(fix, "backup enable"):
		return remedy{"openBackupSetup", "Set up the backup", "operations/backup.html#set-it-up"}
	case strings.Contains(fix, "cluster invite"):
		return remedy{manual: "operations/install.html#two-more-servers"}
	}

	return map[string]remedy{
		health.ModeCondition:           {manual: "operations/go-live.html#trial-or-live"},
		health.KeyCondition:            {manual: "operations/keys.html#keep-the-key-file-elsewhere"},
		health.BackupCondition:         {"openBackups", "See the backups", "operations/backup.html#check-it"},
		health.AdministratorsCondition: {"openStaff", "Invite an administrator", "operations/users.html#invite-a-person"},
		health.RetentionCondition:      {"openRetention", "Set the periods", "compliance/retention.html"},
		health.ScreeningCondition:      {"openLists", "Import a list", "compliance/lists.html"},
		"nodes":                        {"openCluster", "See the nodes", "operations/install.html#two-more-servers"},
		"certificate":                  {manual: "operations/configure.html#trust-the-nodes"},
		"unseal_secrets":               {manual: "operations/keys.html#shares-for-all-nodes"},
		"restore":                      {"openBackups", "See the backups", "operations/backup.html#check-it"},
		"monitoring":                   {manual: "operations/monitoring.html#watch-it-with-prometheus"},
		"models":                       {"openModels", "See the models", "operations/models.html"},
		"consent":                      {"openSettings", "Enter the text", "integrate/capture.html#make-the-page-yours"},
	}[item.Name]
}

// goLiveRow leads to the form that settles an item. What is done on a server, or by another role, leads to its section of the manual.
func (v *requestContext) goLiveRow(item api.GoLiveItem) ui.GoLiveItem {
	row := ui.GoLiveItem{GoLiveItem: item, IsCommand: strings.HasPrefix(opt.Value(item.Fix), "gatehouse ")}
	how := remedyOf(item)
	row.Link = ui.Link{Text: "Read how", Address: "/manual/" + cmp.Or(how.manual, "operations/go-live.html")}
	row.HasForm = how.operation != "" && v.mayOpen(how.operation)
	if row.HasForm {
		row.Link = ui.Link{Text: how.text, Address: v.pages[how.operation].Path}
	}
	return row
}

func (v *requestContext) setScreeningElsewhere() error {
	return v.back("counts", v.Screening.SetElsewhere(v.ctx(), v.who, v.r.PostForm.Get("enabled") == "true", v.idem))
}
