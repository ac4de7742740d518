package console

import (
	"gatehouse/appliance/api"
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
		Form:               newForm(),
		GoLive:             *list,
		Others:             problemViews(health.OtherProblems(list), health.MayAcknowledge(v.who, platform)),
		MayScreenElsewhere: v.mayOpen("setScreeningElsewhere"),
	}
	for _, item := range list.Items {
		row := ui.GoLiveItem{GoLiveItem: item, Link: v.linkToFix(item)}
		if item.Condition != nil {
			p.Conditions = append(p.Conditions, row)
		} else {
			p.Advice = append(p.Advice, row)
		}
	}
	p.ScreensElsewhere, err = v.Screening.ScreensElsewhere(v.who.Tenant)
	return p, err
}

// linkToFix returns the link to the form that settles an item. What is done on a server, or by another role, leads to the manual.
func (v *requestContext) linkToFix(item api.GoLiveItem) ui.Link {
	form, found := map[string]struct{ operation, text string }{
		health.BackupCondition:         {"openBackupSetup", "Set up the backup"},
		health.AdministratorsCondition: {"openStaff", "Invite an administrator"},
		health.RetentionCondition:      {"openRetention", "Set the periods"},
		health.ScreeningCondition:      {"openLists", "Import a list"},
		"nodes":                        {"openCluster", "See the nodes"},
		"restore":                      {"openBackups", "See the backups"},
		"models":                       {"openModels", "See the models"},
		"consent":                      {"openSettings", "Enter the text"},
	}[item.Name]
	if !found || !v.mayOpen(form.operation) {
		return ui.Link{Text: "Read how", Address: "/manual/operations/go-live.html"}
	}
	return ui.Link{Text: form.text, Address: v.pages[form.operation].Path}
}

func (v *requestContext) setScreeningElsewhere() error {
	if err := v.Screening.SetElsewhere(v.ctx(), v.who, v.r.PostForm.Get("enabled") == "true", v.idem); err != nil {
		return err
	}
	return v.redirect(v.pages["openGoLive"].Path, "done", "counts")
}
