package imports

import (
	"slices"

	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// applyRetention leaves out what the tenant's retention would delete at once of somebody who is not on file.
func (a *attempt) applyRetention(v *state.View) error {
	r, err := v.Retention(a.caller.Tenant)
	periods := r.GetPeriods()
	if r.GetFromNs() != 0 { // others are approved, and apply within a day
		periods = r.Next
	}
	if err != nil || periods == nil || a.row.endedNs() == 0 {
		return err
	}

	switch dates, now := state.DatesAfter(a.row.endedNs(), periods), a.store.Now().UnixNano(); {
	case dates.ResultsNs <= now:
		a.out.Result, a.out.Notes = Expired, append(a.out.Notes, "the person is past their retention, and is not imported")
	case max(dates.PicturesNs, dates.TemplatesNs) <= now && len(a.row.Pictures) > 0:
		a.areExpired, a.out.Notes = true, append(a.out.Notes, "the pictures are past their retention, and are left out")
	}
	return nil
}

// noteStatus says if somebody who is on file stays a customer, although the row has another status.
func (a *attempt) noteStatus(v *state.View) error {
	if a.row.Status == "" {
		return nil
	}
	p, err := standing.Of(v, a.caller.Tenant, a.found.Subject())
	if err != nil {
		return err
	}

	isVerified := slices.ContainsFunc(p.Sessions, func(x *command.Session) bool { return state.IsOnFile(x) && state.VerifiesPerson(x) })
	switch record := a.found.Record(); {
	case p.Status == state.StatusEnded || p.HasEnded:
	case isVerified:
		a.out.Notes = append(a.out.Notes, "the person was verified here, and stays a customer; 'gatehouse subject relationship' ends that")
	case a.row.isApplication() && a.row.Status != state.ImportedFraud && record != nil && record.MonitoringEndedNs == 0:
		a.out.Notes = append(a.out.Notes, "an earlier file has made this person a customer, and they stay one; undo that import, or end their monitoring")
	}
	return nil
}
